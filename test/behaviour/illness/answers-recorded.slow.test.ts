import { describe, expect, test } from 'vitest';
import { recorded } from './scenes.ts';
import { prepareAnswers } from './sweeps.ts';

describe.each([
  ['an auditor in the office', recorded('office-audit', { hasBackupServer: true })],
  ['the barn, whose Ceph is ill', recorded('barn')],
])('%s', async (_, scene) => {
  for (const tool of Object.keys(scene.calls)) {
    const { trials } = await prepareAnswers(scene, tool);
    test.each(trials)('the answer is kept, and stays true: %s', async (_, faults) => expect(await faults()).toEqual([]));
  }
});
