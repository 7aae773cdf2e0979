import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ApiError } from '../../api/errors.ts';
import { readLevelRules } from './read-rules.ts';

test("if a guest's node is down, its error is reported even though the rules fail sooner", async () => {
  const get = async (path: string) => {
    if (path.endsWith('/rules')) throw new ApiError('upstream', 'quick');
    await setImmediate();
    throw new ApiError('node-unreachable', 'slow');
  };
  await expect(readLevelRules({ get }, { scope: 'guest', node: 'pve2', type: 'qemu', vmid: 100 })).rejects.toMatchObject({
    kind: 'node-unreachable',
  });
});
