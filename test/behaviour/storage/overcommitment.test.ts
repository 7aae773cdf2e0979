/** The health check, check_capacity and list_node_disks agree on a thin pool's provisioned size. */

import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const CONTENT = '/nodes/{node}/storage/{storage}/content';

/** A pool of 100 GiB, in which the one guest has a disk of 175 GiB. Another of 25 GiB is in no configuration. */
function labWith(usedGib: number, listsDisks = false) {
  const lab = new HomeLab();
  const figures = { total: 100 * GIB, used: usedGib * GIB };
  Object.assign(lab.storages[1], { type: 'lvmthin', vgname: 'pve', thinpool: 'data', pool: undefined, ...figures });
  lab.responses['/nodes/{node}/disks/lvmthin'] = [
    { lv: 'data', vg: 'pve', lv_size: figures.total, used: figures.used, metadata_size: GIB, metadata_used: 9 },
  ];
  lab.addGuest(100, { config: { scsi0: 'tank:vm-100-disk-0,size=175G' } });
  lab.responses[CONTENT] = [175, 25].map((size, at) => ({
    ...{ volid: `tank:vm-100-disk-${at}`, content: 'images', vmid: 100, size: size * GIB },
  }));
  if (listsDisks) lab.privileges.push('VM.Config.Disk');
  return lab;
}

async function verdictsOn(lab: HomeLab) {
  const ask = async (tool: string, args: object) => (await lab.ask(tool, args, { form: 'structured' })).structured;
  const { findings = [] } = await ask('check_health', { check: 'S07' });
  const [capacity, disks] = [await ask('check_capacity', { storage: 'tank' }), await ask('list_node_disks', { node: 'pve1' })];
  const evidence = findings.find(({ severity }) => severity === 'warning')?.evidence;
  const { provisioned_bytes: exact, provisioned_at_least_bytes: atLeast } = capacity.thin_pools[0];
  return {
    exact: exact / GIB || undefined,
    atLeast: atLeast / GIB || undefined,
    warnedBy: [evidence, ...[capacity, disks].map(({ summary }) => summary.match(/overcommitted: (.*?%\))/)?.[1])],
  };
}

const byAll = (evidence?: string) => [evidence, evidence, evidence];
const FROM_CONFIGS = '84% full, with at least 175 GiB of disks in a pool of 100 GiB (175%)';

test("an auditor gets the configurations' sizes as a lower bound", async () => {
  expect(await verdictsOn(labWith(84))).toEqual({ atLeast: 175, warnedBy: byAll(FROM_CONFIGS) });
});

test('a token that lists the volumes gets their exact size', async () => {
  const warnedBy = byAll('84% full, with 200 GiB of disks in a pool of 100 GiB (200%)');
  expect(await verdictsOn(labWith(84, true))).toEqual({ exact: 200, warnedBy });
});

test('a list that fails, or is empty although the pool is not, falls back on the configurations', async () => {
  const [failing, empty] = [labWith(84, true), labWith(84, true)];
  failing.fails = ({ template }) => (template === CONTENT ? { status: 500, reason: 'lvs failed' } : undefined);
  empty.responses[CONTENT] = [];
  for (const lab of [failing, empty]) expect(await verdictsOn(lab)).toEqual({ atLeast: 175, warnedBy: byAll(FROM_CONFIGS) });
});

test('a pool with room gets the figure, and no warning', async () => {
  expect(await verdictsOn(labWith(40))).toEqual({ atLeast: 175, warnedBy: byAll(undefined) });
});
