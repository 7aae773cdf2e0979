/** A sample of both sweeps, on a small cluster. The slow tests in this folder are the whole. */
import { describe, expect, test } from 'vitest';
import { TOOL_INDEX } from '../../../src/server/tool-index.ts';
import { simulated } from './scenes.ts';
import { prepareAnswers, prepareReports, sampleOf } from './sweeps.ts';

const scene = await simulated({ guests: 6, role: 'logs' });

test.each(TOOL_INDEX.map(({ name }) => name))('%s keeps its answer, and that stays true', async (tool) => {
  const { trials, endpoints } = await prepareAnswers(
    { ...scene, moreCalls: {}, calls: { [tool]: scene.calls[tool].slice(0, 2) } },
    tool,
    sampleOf(2),
  );
  expect(endpoints.size).toBeGreaterThan(0);
  for (const [name, faults] of trials) expect(await faults(), name).toEqual([]);
});

describe('the report', async () => {
  const { illnesses, falseNewsOf } = await prepareReports(scene, 'sample', sampleOf(4));
  test.each(illnesses)('has no news but %s', async (_, illness) => expect(await falseNewsOf(illness)).toEqual([]));
});
