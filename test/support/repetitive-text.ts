/** Makes long, repetitive input for the redaction, the same for each seed. */
import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { logSamples } from './log-samples.ts';

const corpus = (name: string): URL => new URL(`../corpus/${name}`, import.meta.url);

export const SEED = Number(process.env['GROWTH_SEED'] ?? 40);
/** Inputs for each pattern. To search for longer, raise it with GROWTH_RUNS, and vitest's --testTimeout with it. */
export const RUNS = Number(process.env['GROWTH_RUNS'] ?? 100);

export const SAMPLES = [
  ...readFileSync(corpus('tuned.txt'), 'utf8')
    .replace(/[⟪⟫]/g, '')
    .split(/\n{2,}/),
  ...logSamples(corpus('logs-tuned.txt'), SEED).map(({ line }) => line.slice(0, 300)),
];

/** An input is `start`, then `unit` many times, then `end`. */
export interface Shape {
  readonly start: string;
  readonly unit: string;
  readonly end: string;
}

export const CHARACTERS = [...' \t\naAfxZ01_-.,:;=/\\"\'`*%@&?#|<>([{)]}+$!'];

/** Repeats a piece of some text that the pattern matches, or of the words in the pattern itself. */
export function shapesFor(texts: readonly string[]): fc.Arbitrary<Shape> {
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

export function textOf({ start, unit, end }: Shape, repeats: number): string {
  return start + unit.repeat(repeats) + end;
}
