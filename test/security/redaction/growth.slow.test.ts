/**
 * growth-steps.slow.test.ts counts the steps of each pattern. The code around the patterns has no steps to count, so this compares CPU times,
 * to which waiting for a busy machine doesn't add.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { scrubCloudConfig, scrubGuestConfigText } from '../../../src/redact/fields/config-text.ts';
import { redactPropertyString } from '../../../src/redact/fields/property-string.ts';
import { scrubLogText } from '../../../src/redact/text/log-text.ts';
import { RUNS, SAMPLES, SEED, type Shape, shapesFor, textOf } from '../../support/repetitive-text.ts';

type Scrub = (text: string) => unknown;

/** In microseconds. */
function cpuTime(scrub: Scrub, shape: Shape, length: number): number {
  const text = textOf(shape, Math.ceil(length / shape.unit.length));
  const before = process.cpuUsage();
  scrub(text);
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

/** Longer than any distance that the code looks ahead. */
const SHORT = 5_000;
/** In microseconds: below this, compiling and collecting garbage can outweigh the work. */
const MEASURABLE = 5_000;

/** Sixteen times the input takes 16 times as long if the growth is linear, and 256 times if it is quadratic. Noise only adds time. */
function growsTooFast(scrub: Scrub, shape: Shape): boolean {
  const tries = [1, 2, 3];
  if (tries.some(() => cpuTime(scrub, shape, SHORT) < MEASURABLE)) return false;
  const short = Math.min(...tries.map(() => cpuTime(scrub, shape, SHORT)));
  return tries.every(() => cpuTime(scrub, shape, 16 * SHORT) > 64 * short);
}

const SHAPES = fc.sample(shapesFor(SAMPLES), { seed: SEED, numRuns: Math.ceil(RUNS / 4) });

test.each(Object.entries({ scrubLogText, scrubCloudConfig, scrubGuestConfigText, redactPropertyString }))(
  '%s takes no more than linear time',
  (_, scrub) => {
    expect(SHAPES.find((shape) => growsTooFast(scrub, shape))).toBeUndefined();
  },
  300_000,
);
