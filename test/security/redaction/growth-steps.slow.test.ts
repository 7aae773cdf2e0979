/**
 * Redaction is synchronous, and anyone who edits a note or gets a line logged chooses its input. So no pattern may take more than
 * linear time. The patterns are collected from the source, and their steps are counted, not timed.
 */
import { readdirSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { parseAst } from 'rolldown/parseAst';
import { expect, test, vi } from 'vitest';
import { CountedPattern } from '../../support/pattern-steps.ts';
import { CHARACTERS, RUNS, SAMPLES, SEED, type Shape, shapesFor, textOf } from '../../support/repetitive-text.ts';

const inRedact = (name: string): URL => new URL(`../../../src/redact/${name}`, import.meta.url);
const MODULES = readdirSync(inRedact('.'), { recursive: true, encoding: 'utf8' }).filter((name) => /(?<!\.test)\.ts$/.test(name));

function literalsIn(name: string): RegExp[] {
  const found: RegExp[] = [];
  JSON.stringify(parseAst(readFileSync(inRedact(name), 'utf8'), { lang: 'ts' }), (key, node) => {
    if (key === 'regex') found.push(new RegExp(node.pattern, node.flags));
    return node;
  });
  return found;
}

/** The patterns that the modules build from strings as they are loaded. */
async function builtPatterns(): Promise<RegExp[]> {
  const built: RegExp[] = [];
  const construct = (target: RegExpConstructor, [source = '', flags]: string[]): RegExp => {
    const pattern = new target(source, flags);
    if (new Error().stack?.split('\n')[2]?.includes('/src/redact/')) built.push(pattern);
    return pattern;
  };
  vi.stubGlobal('RegExp', new Proxy(RegExp, { construct }));
  // Another test file may have loaded the modules already.
  for (const name of MODULES) await import(/* @vite-ignore */ `${inRedact(name).pathname}?again`);
  (await import('../../../src/redact/text/own-secrets.ts')).ownSecretPatterns(['0a1b2c3d-1111-4222-8333-444455556666']);
  vi.unstubAllGlobals();
  return built;
}

const BUILT = await builtPatterns();
const PATTERNS = [...new Map([...BUILT, ...MODULES.flatMap(literalsIn)].map((pattern) => [String(pattern), pattern])).values()];

/** A bounded repetition seems quadratic until the input is longer than its bound. */
const REACH = 24;

/** If the growth is linear, each further batch of repeats adds as many steps as the last. Longer batches must confirm a suspicion. */
function growsTooFast(pattern: CountedPattern, shape: Shape): boolean {
  const stepsFor = (repeats: number): number => pattern.search(textOf(shape, repeats)).steps;
  const few = Math.ceil(REACH / shape.unit.length);
  for (const batch of [few, 3 * few, 9 * few, 18 * few]) {
    const third = stepsFor(3 * batch);
    if (third === Number.POSITIVE_INFINITY) return true;
    const second = stepsFor(2 * batch);
    if (third - second <= 1.05 * Math.abs(second - stepsFor(batch))) return false;
  }
  return true;
}

function samplesFor(pattern: RegExp): readonly RegExpExecArray[] {
  const search = new RegExp(pattern, pattern.flags.replace(/[gy]/g, ''));
  return SAMPLES.map((sample) => search.exec(sample)).filter((match) => match !== null);
}

function worstFor(pattern: RegExp): Shape | undefined {
  const matches = samplesFor(pattern).flatMap(([match]) => match || []);
  const words = pattern.source.replace(/\\[A-Za-z]/g, '|').match(/[\w :=/-]{2,}/g) ?? [];
  const texts = [...new Set(matches)].slice(0, 30).concat(words.slice(0, 10), '');
  const single = CHARACTERS.map((unit) => ({ start: '', unit, end: '\u00a7\n\u00a7' }));
  const shapes = [...single, ...fc.sample(shapesFor(texts), { seed: SEED, numRuns: RUNS })];
  const counted = new CountedPattern(pattern, REACH);
  return shapes.find((shape) => growsTooFast(counted, shape));
}

test('the patterns are found, both literal and built', () => {
  expect(BUILT.length).toBeGreaterThan(40);
  expect(PATTERNS.length - BUILT.length).toBeGreaterThan(100);
});

test('the matcher that counts finds what the real one does', () => {
  for (const pattern of PATTERNS) {
    const counted = new CountedPattern(pattern);
    for (const { input } of samplesFor(pattern).slice(0, 5)) {
      const real = input.match(new RegExp(pattern)) ?? [];
      expect(counted.search(input).matches, String(pattern)).toEqual(pattern.global ? real : real.slice(0, 1));
    }
  }
});

test.each([/[\s"']+$/, /([^&=]+)=(\w*)/g, /password.*;/g, /(?<=\d\s*)\s/g])(
  'the search notices that %s grows too fast',
  (pattern) => {
    expect(worstFor(pattern)).toBeDefined();
  },
);

test.each(PATTERNS)('%s takes no more than linear time', (pattern) => {
  expect(worstFor(pattern)).toBeUndefined();
});
