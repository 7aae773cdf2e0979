import { describe, expect, test } from 'vitest';
import { recorded } from './scenes.ts';
import { sweepAnswers } from './sweeps.ts';

describe.each([
  ['an auditor in the office', recorded('office-audit', { hasBackupServer: true })],
  ['the barn, whose Ceph is ill', recorded('barn')],
])('%s', (_, scene) => {
  test.each(Object.keys(scene.calls))('%s keeps its answer, and that stays true', async (tool) => {
    expect((await sweepAnswers(scene, tool)).wrong).toEqual([]);
  });
});
