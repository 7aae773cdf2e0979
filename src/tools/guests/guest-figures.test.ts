import { expect, test } from 'vitest';
import { GIB } from '../../../test/support/health-facts.ts';
import { parseGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { littleDiskTraffic, notableFigures } from './guest-figures.ts';

const liveOf = (status: object) => parseGuestStatus({ status: 'running', ...status }, 'qemu');

test.each([
  [{}, []],
  [{ pressureiosome: 45, pressurecpusome: 2 }, ['it waits for IO 45% of the time']],
  [{ ballooninfo: { actual: 4 * GIB, total_mem: GIB } }, ['it sees only 1 GiB of its 4 GiB of memory']],
  [{ ballooninfo: { actual: 64 * GIB, total_mem: 62 * GIB } }, []],
  [{ maxmem: 64 * GIB, ballooninfo: { actual: 4 * GIB, total_mem: 2.5 * GIB } }, [expect.stringContaining('ballooning')]],
  [{ ballooninfo: { actual: GIB / 2, total_mem: GIB / 4 } }, []],
] as const)('a VM with the status %j', (status, figures) => {
  expect(notableFigures({ live: liveOf(status), agent: undefined }).map(({ text }) => text)).toEqual(figures);
});

test.each([
  ['has barely used its disks', 600, 1e6, 'not responding', 1e6],
  ['has booted', 600, 3e8, 'not responding', undefined],
  ['is still in its firmware', 20, 1e6, 'not responding', undefined],
  ['was migrated, and whose agent answers', 600, 1e6, 'responding', undefined],
])('the disk traffic of a VM that %s', (_, uptime, diskread, state, shown) => {
  expect(littleDiskTraffic({ live: liveOf({ uptime, diskread, diskwrite: 0 }), agent: { state } })).toBe(shown);
});
