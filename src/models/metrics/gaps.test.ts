import { expect, test } from 'vitest';
import { historyOf } from '../../../test/support/histories.ts';
import { gridOf } from '../../tools/metrics/metrics-digest.ts';
import { spanSection } from '../../tools/metrics/metrics-tables.ts';
import { findMetricsHoles } from './gaps.ts';
import { observationText } from './observation-text.ts';
import { observe } from './observe.ts';

test("a point stands for the interval before its time, and a stopped guest's size is not a measurement", () => {
  const rows = [{}, { cpu: 1 }, {}, { maxmem: 8, maxcpu: 2 }, { cpu: 1 }, {}];
  const points = rows.map((row, index) => ({ time: 60 * (index + 1), values: new Map<string, number>(Object.entries(row)) }));
  expect(findMetricsHoles(points)).toEqual([
    { kind: 'gap', from: 0, to: 60, isFirst: true },
    { kind: 'gap', from: 120, to: 240, isFirst: false },
    { kind: 'end', from: 300, to: 360, isFirst: false },
  ]);
});

test('only what was measured counts as a sample, and the time before it has no length', () => {
  const points = historyOf('day', (ago) => (ago <= 0.5 ? { cpu: 0.1 } : undefined));
  expect(JSON.stringify(spanSection(points, gridOf(points), []))).toMatch(/"30 samples/);
  expect(observe(points, 'guest').map(observationText)).toEqual([expect.stringMatching(/before 2026-11-29T23:30Z$/)]);
});
