import { describe, expect, test } from 'vitest';
import { guestOf } from '../../../test/support/guest-of.ts';
import { nestedPools, parsePoolMembers, parsePools, sumGuests } from './read-pools.ts';

test('pools are sorted by name, secrets in comments redacted, and invalid rows skipped', () => {
  expect(
    parsePools([{ poolid: 'prod/web' }, { comment: 'x' }, { poolid: 'lab', comment: 'token=abcdef0123456789abcdef\nline' }, 1]),
  ).toEqual([
    { pool: 'lab', comment: expect.stringContaining('[redacted]') },
    { pool: 'prod/web', comment: undefined },
  ]);
});

describe('parsePoolMembers', () => {
  const members = [
    { type: 'qemu', id: 'qemu/100', vmid: '100', node: 'a', status: 'running', name: 'web', maxcpu: 2 },
    { type: 'storage', id: 'storage/a/local', storage: 'local', node: 'a', status: 'available', maxdisk: 10, disk: 5 },
    { type: 'mystery' },
  ];

  test('members are parsed from both the new response format (a list with one pool) and the old one (the pool itself)', () => {
    const newer = parsePoolMembers([{ poolid: 'prod', comment: 'c', members }], 'prod');
    const older = parsePoolMembers({ comment: 'c', members }, 'prod');
    expect(newer).toEqual(older);
    expect(newer.guests.map((g) => g.vmid)).toEqual([100]);
    expect(newer.storages).toEqual(['local']);
  });

  test('a pool without members has no guests or storages', () => {
    expect(parsePoolMembers([], 'x')).toEqual({ pool: 'x', comment: undefined, guests: [], storages: [], networks: [] });
    expect(parsePoolMembers({ members: null }, 'x').guests).toEqual([]);
  });
});

test('only disks are counted for templates, but all assigned resources are counted for stopped guests', () => {
  const sums = sumGuests([
    guestOf({ vmid: 100, status: 'running', cpu: 0.5, maxCpu: 4, mem: 10, maxMem: 20, maxDisk: 7 }),
    guestOf({ vmid: 101, status: 'stopped', cpu: undefined, maxCpu: 2, mem: undefined, maxMem: 30, maxDisk: 1, template: false }),
    guestOf({ vmid: 102, status: 'stopped', maxCpu: 8, maxMem: 80, maxDisk: 9, template: true }),
  ]);
  expect(sums).toEqual({ guests: 3, running: 1, cpus: 6, cpusUsed: 2, memory: 50, memoryUsed: 10, disk: 17 });
});

test('usage is unknown, not zero, if there are no metrics', () => {
  expect(sumGuests([guestOf({ status: 'unknown', cpu: undefined, mem: undefined })])).toMatchObject({
    cpusUsed: undefined,
    memoryUsed: undefined,
  });
});

test("nested pool names start with the parent's name and a slash", () => {
  const pools = ['prod', 'prod/web', 'prod/web/x', 'production'].map((pool) => ({ pool, comment: undefined }));
  expect(nestedPools(pools, 'prod').map((p) => p.pool)).toEqual(['prod/web', 'prod/web/x']);
});
