import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

function labWith(figures: object) {
  const lab = new HomeLab();
  Object.assign(lab.storages[1], { type: 'lvmthin', vgname: 'pve', thinpool: 'data', pool: undefined });
  lab.responses['/nodes/{node}/disks/lvmthin'] = [{ lv: 'data', vg: 'pve', lv_size: 600 * GIB, metadata_size: GIB, ...figures }];
  return lab;
}

const NO_USAGE = { used: 0, metadata_used: 0 };
const EMPTY = { used: 0, metadata_used: GIB / 100 };

test.each([
  ['that is not active', { lv_state: '-', ...NO_USAGE }, false, undefined],
  ['without a state or any usage', NO_USAGE, false, undefined],
  ['that is active, but has failed', { lv_state: 'a', ...NO_USAGE }, true, undefined],
  ['that is empty', { lv_state: 'a', ...EMPTY }, true, 0],
  ['that was activated only for its volumes', { lv_state: '-', ...EMPTY }, true, 0],
])('a thin pool %s', async (_, figures, active, percent) => {
  const lab = labWith(figures);
  const { structured: disks } = await lab.ask('list_node_disks', { node: 'pve1' }, { form: 'structured' });
  expect([disks.lvmthin[0].active, disks.lvmthin[0].used_pct]).toEqual([active, percent]);
  expect(disks.summary.startsWith('Thin pool pve/data on pve1 is not active')).toBe(!active);

  const { structured: capacity } = await lab.ask('check_capacity', {}, { form: 'structured' });
  expect([capacity.thin_pools[0].active, capacity.thin_pools[0].data_pct]).toEqual([active, percent]);
});
