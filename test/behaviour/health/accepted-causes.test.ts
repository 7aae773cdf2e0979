/** A degraded pool is accepted for as long as its failing hard disk, which only the full health check wakes. */
import { vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { checkOf } from '../../../src/health/run/select-checks.ts';
import { HomeLab } from '../../support/home-lab.ts';

const CAUSE = { id: 'PVE-D01', on: 'pve1 /dev/sda', fault: '' };

function labWith(disk: object) {
  const lab = new HomeLab();
  lab.disks = [{ ...lab.disks[0], type: 'hdd', rpm: 7200, wearout: 'N/A', ...disk }];
  lab.responses['/nodes/{node}/disks/list'] = ({ query }) =>
    lab.disks.map((one) => (query.skipsmart === '1' ? { ...one, health: 'UNKNOWN' } : one));
  lab.pools[0].health = 'DEGRADED';
  const mirror = vdev('mirror-0', { state: 'DEGRADED' }, vdev('/dev/sda1', { state: 'FAULTED' }), vdev('/dev/sdb1'));
  lab.responses['/nodes/{node}/disks/zfs/{name}'] = zfsPool([mirror], { name: 'tank', state: 'DEGRADED' }).detail;
  lab.health.ignore = [
    { ...CAUSE, exact: true, reason: 'ordered' },
    { id: 'PVE-D03', on: 'pve1 tank', exact: true, cause: CAUSE, reason: 'ordered' },
  ];
  return lab;
}

async function raisesPool(lab: HomeLab, tool: string, args = {}): Promise<boolean> {
  const { structured } = await lab.ask(tool, args, { form: 'structured' });
  // The overview's findings have no id.
  return structured.findings?.some(({ id, what }) => id?.endsWith('D03') ?? what === checkOf('D03').what) === true;
}

test.each([
  ['check_health', {}],
  ['get_cluster_overview', {}],
  ['list_storage', {}],
  ['get_node_status', { node: 'pve1' }],
])('%s raises the pool only if it is not accepted', async (tool, args) => {
  const lab = labWith({ health: 'FAILED' });
  expect(await raisesPool(lab, tool, args)).toBe(false);
  lab.health.ignore.shift();
  expect(await raisesPool(lab, tool, args)).toBe(true);
});

test.each([
  ['replaced', { health: 'PASSED', serial: 'B2' }],
  ['replaced under another name', { health: 'PASSED', devpath: '/dev/sdc' }],
])('the pool alarms if it stays degraded after the disk was %s', async (_, disk) => {
  expect(await raisesPool(labWith(disk), 'check_health')).toBe(true);
});

test("the pool stays accepted while the disks can't be read", async () => {
  const lab = labWith({ health: 'FAILED' });
  lab.fails = ({ path }) => (path.endsWith('/disks/list') ? { status: 500, reason: 'broken' } : undefined);
  expect(await raisesPool(lab, 'check_health')).toBe(false);
});

test("the pool stays accepted while only its own node's disks can't be read", async () => {
  const lab = labWith({ health: 'FAILED' });
  lab.nodes = ['pve1', 'pve2'];
  lab.fails = ({ path }) => (path === '/nodes/pve1/disks/list' ? { status: 500, reason: 'broken' } : undefined);
  const { findings } = (await lab.ask('check_health', {}, { form: 'structured' })).structured;
  expect(findings.filter(({ id }) => id === 'PVE-D03').flatMap(({ on }) => on)).toEqual(['pve2 tank']);
});
