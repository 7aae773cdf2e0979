/**
 * Redaction is synchronous, and anyone who edits a note or gets a line logged chooses its input. So no pattern may take more than
 * linear time. The patterns are collected from the source, and the time is this process's CPU time, which a busy machine doesn't add to.
 */
import { readdirSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { parseAst } from 'rolldown/parseAst';
import { expect, test, vi } from 'vitest';
import { logSamples } from '../../test/support/log-samples.ts';

const here = (name: string): URL => new URL(name, import.meta.url);
const MODULES = readdirSync(here('.')).filter((name) => /(?<!\.test)\.ts$/.test(name));

const SEED = Number(process.env['GROWTH_SEED'] ?? 40);
/** Inputs for each pattern. To search for longer, raise it with GROWTH_RUNS, and vitest's --testTimeout with it. */
const RUNS = Number(process.env['GROWTH_RUNS'] ?? 100);

const SAMPLES = [
  ...readFileSync(here('corpus/tuned.txt'), 'utf8')
    .replace(/[⟪⟫]/g, '')
    .split(/\n{2,}/),
  ...logSamples(here('corpus/logs-tuned.txt'), SEED).map(({ line }) => line.slice(0, 300)),
];

function literalsIn(name: string): RegExp[] {
  const found: RegExp[] = [];
  JSON.stringify(parseAst(readFileSync(here(name), 'utf8'), { lang: 'ts' }), (key, node) => {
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
  for (const name of MODULES) await import(/* @vite-ignore */ `${here(name).pathname}?again`);
  (await import('./own-secrets.ts')).ownSecretPatterns(['0a1b2c3d-1111-4222-8333-444455556666']);
  vi.unstubAllGlobals();
  return built;
}

const BUILT = await builtPatterns();
const PATTERNS = [...new Map([...BUILT, ...MODULES.flatMap(literalsIn)].map((pattern) => [String(pattern), pattern])).values()];

/** An input is `start`, then `unit` many times, then `end`. */
interface Shape {
  readonly start: string;
  readonly unit: string;
  readonly end: string;
}

const CHARACTERS = [...' \t\naAfxZ01_-.,:;=/\\"\'`*%@&?#|<>([{)]}+$!'];

/** Repeats a piece of some text that the pattern matches, or of the words in the pattern itself. */
function shapesFor(texts: readonly string[]): fc.Arbitrary<Shape> {
  const character = fc.constantFrom(...CHARACTERS);
  const at = fc.noBias(fc.nat(300));
  const parts = fc.tuple(fc.constantFrom(...texts), at, fc.noBias(fc.nat(4)), character, character, fc.noBias(fc.nat(2)));
  return fc.noBias(parts).map(([text, position, kind, first, second, ending]) => {
    const cut = position % (text.length + 1);
    const start = text.slice(0, cut);
    const unit = [first, first + second, text.slice(cut, cut + 1), start, start + first][kind] || first;
    return { start, unit, end: ['', `${second}\u00a7`, `\u00a7${text.slice(cut)}`][ending] ?? '' };
  });
}

function textOf({ start, unit, end }: Shape, length: number): string {
  return start + unit.repeat(Math.ceil(length / unit.length)) + end;
}

/** In microseconds. */
function cpuTime(run: (text: string) => unknown, text: string): number {
  const before = process.cpuUsage();
  run(text);
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

/** In microseconds: below this, compiling and collecting garbage can outweigh the work. */
const MEASURABLE = 20_000;

/**
 * Four times the input takes four times as long if the growth is linear, and sixteen times if it is quadratic. The input grows only
 * while it is slow for its length, and no further than needed for a verdict.
 *
 * @param usual the microseconds for 1,000 characters that give no reason to look further
 */
function growsTooFast(run: (text: string) => unknown, shape: Shape, usual: number): boolean {
  const least = (length: number) => Math.min(...[1, 2, 3].map(() => cpuTime(run, textOf(shape, length))));
  for (const length of [125, 500, 2_000, 8_000, 32_000]) {
    const time = cpuTime(run, textOf(shape, length));
    if (length >= 2_000 && time < (usual * length) / 1_000) return false;
    if (time < MEASURABLE) continue;
    const confirmed = least(length);
    if (confirmed < MEASURABLE) continue;
    // A pattern that looks a fixed distance ahead seems quadratic until the input is longer than that.
    return confirmed > 10 * least(length / 4) && cpuTime(run, textOf(shape, 2 * length)) > 3 * confirmed;
  }
  return false;
}

function worstFor(pattern: RegExp): Shape | undefined {
  const matches = SAMPLES.flatMap((sample) => new RegExp(pattern, pattern.flags.replace(/[gy]/g, '')).exec(sample)?.[0] || []);
  const words = pattern.source.replace(/\\[A-Za-z]/g, '|').match(/[\w :=/-]{2,}/g) ?? [];
  const texts = [...new Set(matches)].slice(0, 30).concat(words.slice(0, 10), '');
  const single = CHARACTERS.map((unit) => ({ start: '', unit, end: '\u00a7\n\u00a7' }));
  const shapes = [...single, ...fc.sample(shapesFor(texts), { seed: SEED, numRuns: RUNS })];
  return shapes.find((shape) => growsTooFast((text) => text.replace(pattern, ''), shape, 300));
}

test('the patterns are found, both literal and built', () => {
  expect(BUILT.length).toBeGreaterThan(40);
  expect(PATTERNS.length - BUILT.length).toBeGreaterThan(100);
});

test.each([/[\s"']+$/, /([^&=]+)=(\w*)/g, /password.*;/g])('the search notices that %s is quadratic', (pattern) => {
  expect(worstFor(pattern)).toBeDefined();
});

test.each(PATTERNS)('pattern %# takes no more than linear time', (pattern) => {
  expect(worstFor(pattern), String(pattern)).toBeUndefined();
});

test('nor does the code around the patterns', async () => {
  const { scrubLogText } = await import('./log-text.ts');
  const { scrubCloudConfig, scrubGuestConfigText } = await import('./config-text.ts');
  const { redactPropertyString } = await import('./property-string.ts');
  const shapes = fc.sample(shapesFor(SAMPLES), { seed: SEED, numRuns: Math.ceil(RUNS / 4) });
  const slow = [scrubLogText, scrubCloudConfig, scrubGuestConfigText, redactPropertyString].flatMap((scrub) =>
    shapes.filter((shape) => growsTooFast(scrub, shape, 3_000)).map((shape) => `${scrub.name} on ${JSON.stringify(shape)}`),
  );
  expect(slow).toEqual([]);
});
