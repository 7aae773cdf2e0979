import { expect, test } from 'vitest';
import { guest, replication } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { readGuestReplication } from './read-guest-replication.ts';
import { readReplicationLogs } from './read-replication-logs.ts';

test.each([
  ["command 'pvesm export' failed: exit code 1", 'cannot receive new filesystem stream: out of space'],
  ['No common base snapshot', undefined],
])('the log adds a reason only to a vague error: %s', async (error, reason) => {
  const lines = [
    'cannot receive new filesystem stream: out of space',
    "cannot open 'tank/vm-100-disk-0': dataset does not exist",
    `end replication job with error: ${error}`,
  ];
  const call = stubCall(() => lines.map((line, i) => ({ n: i + 1, t: `2026-01-10 10:00:00 100-0: ${line}` })));
  const { data } = await readReplicationLogs(call, [replication('100-0', {}, { failCount: 1, error })]);
  expect(data.get('100-0')?.reason).toBe(reason);
});

test("a guest's job shows the reason from its log", async () => {
  const job = { id: '100-0', guest: 100, fail_count: 1, error: "command 'ssh' failed: exit code 255" };
  const call = stubCall((path) => (path.endsWith('/log') ? [{ n: 1, t: 'ssh: No route to host' }] : [job]));
  const { data } = await readGuestReplication(call, guest(100), parseInventory([]));
  expect(data).toMatchObject([{ state: { error: 'ssh: No route to host' } }]);
});
