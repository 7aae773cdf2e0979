import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { DAY, detail, details, guest, NOW } from '../../../test/support/health-facts.ts';

function findingFor(id: string, type: string, state?: string) {
  const snapshots = { snapshots: [{ name: 'a', time: NOW - 40 * DAY, state }], parentOfCurrent: 'a' };
  return findingsOf(id, { snapshots: details(detail(guest(100, { type }), {}, { snapshots })), running: [] })[0];
}

test('advice to delete a snapshot says what that does to a VM on qcow2', () => {
  const unfinished = findingFor('G13', 'qemu', 'delete');
  for (const advice of [findingFor('G12', 'qemu').remark, unfinished.remark, unfinished.change.risk])
    expect(advice).toMatch(/qcow2.*freeze/);
  expect(findingFor('G13', 'lxc', 'delete').change.risk).not.toContain('qcow2');
});
