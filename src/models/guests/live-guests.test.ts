import { describe, expect, it } from 'vitest';
import { parseGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { withLiveGuests } from './live-guests.ts';

const COPY = { type: 'qemu', vmid: 100, node: 'pve1', status: 'running', cpu: 0.5, mem: 240, memhost: 240, uptime: 1000 };
const ANSWERED = { status: 'running', qmpstatus: 'running', 'running-qemu': '10.0.2', mem: 45, memhost: 240, uptime: 1010 };

function laidOver(copy: object, live: object, readAt = 0) {
  const inventory = parseInventory([
    { type: 'node', node: 'pve1', status: 'online' },
    { ...COPY, ...copy },
  ]);
  const { guests, nodes } = withLiveGuests(inventory, new Map([[100, parseGuestStatus(live, 'qemu', readAt)]]));
  return { ...guests[0], reportedAgo: nodes[0]?.reportedAgo };
}

describe('the live status of a guest', () => {
  it('decides its memory, lock and uptime, and leaves the CPU usage to a current copy', () => {
    const expected = { mem: 45, lock: undefined, uptime: 1010, cpu: 0.5, reportedAgo: undefined };
    expect(laidOver({ lock: 'backup' }, { ...ANSWERED, cpu: 0 })).toMatchObject(expected);
  });

  it.each([
    ['running', { ...ANSWERED, qmpstatus: 'io-error' }, 'io-error'],
    ['running', { status: 'stopped', qmpstatus: 'stopped' }, 'stopped'],
    ['paused', ANSWERED, 'running'],
    ['paused', { status: 'running', qmpstatus: 'running' }, 'paused'],
    ['running', {}, 'running'],
  ])('turns %s with %j into %s', (status, live, expected) => {
    expect(laidOver({ status }, live).status).toBe(expected);
  });

  it("doesn't take the time between the two reads for the copy's age", () => {
    expect(laidOver({}, { ...ANSWERED, uptime: 1035 }, 18)).toMatchObject({ reportedAgo: undefined, cpu: 0.5 });
  });

  it('shows by the uptime that the copy is stale', () => {
    expect(laidOver({}, { ...ANSWERED, uptime: 1180 })).toMatchObject({ reportedAgo: 180, cpu: undefined, uptime: 1180 });
  });
});
