import { expect, test } from 'vitest';
import { guest, task } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { ApiError } from '../../api/errors.ts';
import { parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readStartFacts } from './read-start-facts.ts';

test("reports it if the log of the failed start can't be read", async () => {
  const vm = guest(100, { status: 'stopped' });
  const inventory = { guests: [vm], nodes: [], storages: [], pools: [], networks: [], readAt: 0, clockAhead: 0 };
  const start = task('qmstart', { id: '100', state: 'failed', status: 'start failed: QEMU exited with code 1' });
  const call = stubCall((path) => {
    if (path.endsWith('/log')) throw new ApiError('timeout', 'no answer');
    return [];
  });
  const { data, problems } = await readStartFacts(call, vm, inventory, parseGuestConfig({}, 'qemu'), [start]);
  expect(data.failure?.why).toBe(start.status);
  expect(problems).toMatchObject([{ kind: 'timeout', where: { node: start.node } }]);
});

test('reports the running VMs that time left unchecked for its PCI device', async () => {
  const vm = guest(100, { status: 'stopped' });
  const guests = [vm, guest(101), guest(102)];
  const inventory = { guests, nodes: [], storages: [], pools: [], networks: [], readAt: 0, clockAhead: 0 };
  let left = 5_000;
  const call = stubCall((path, { vmid }) => {
    if (vmid !== 102) return path.endsWith('/config') ? {} : [];
    left = 0;
    return new ApiError('timeout', 'no answer');
  });
  const config = parseGuestConfig({ hostpci0: '0000:01:00.0' }, 'qemu');
  const { why } = summed(await readStartFacts({ ...call, remaining: () => left }, vm, inventory, config, []));
  expect(why).toContainEqual(expect.stringContaining('1 of 2 guests'));
});
