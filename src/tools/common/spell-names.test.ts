import { afterAll, beforeAll, expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { resolveGuest } from '../../pve/inventory/resolve.ts';
import { withNamesSpelt } from './spell-names.ts';

let h: Awaited<ReturnType<typeof openHarness>>;
beforeAll(async () => {
  h = await openHarness();
});
afterAll(() => h.close());

const vmidsOf = async (args) =>
  (await h.call('list_guests', args, { form: 'structured' })).structured.guests.map(({ vmid }) => vmid);

test.each([
  'VM 101',
  'VMID 101',
  '#101',
  '101 büro',
  'vm101',
  'CT 101',
  '(VM 101)',
  '101 db-primary',
  'db-primary (VM 101)',
  'VM 101 (db-primary)',
])('vmid=%s is guest 101', async (vmid) => {
  const { viewData: whole } = await h.call('list_recent_tasks', { vmid, limit: 1 }, { withViewData: true });
  expect(whole.asked.vmid).toBe(101);
});

test('a node is taken in any case, and with stray spaces', async () => {
  const onFirst = await vmidsOf({ node: 'pve1' });
  expect(onFirst).not.toEqual([]);
  expect(await vmidsOf({ node: 'PVE1 ' })).toEqual(onFirst);
});

const RESOURCES = [
  { type: 'node', node: 'hv01', status: 'online' },
  { type: 'storage', node: 'hv01', storage: 'nas-backup' },
  { type: 'pool', pool: 'prod' },
  { type: 'pool', pool: 'Lab' },
  { type: 'pool', pool: 'lab' },
  { type: 'qemu', node: 'hv01', vmid: 502, name: 'erp-db', status: 'running' },
  { type: 'qemu', node: 'hv01', vmid: 503, name: 'vm502', status: 'running' },
];
const call = () => stubCall(() => RESOURCES);

test('storages and pools are too, unless two differ only in case', async () => {
  expect(await withNamesSpelt(call(), { storage: 'NAS-Backup', pool: 'Prod' })).toEqual({ storage: 'nas-backup', pool: 'prod' });
  expect(await withNamesSpelt(call(), { node: 'node HV01' })).toEqual({ node: 'hv01' });
  expect(await withNamesSpelt(call(), { pool: 'lab' })).toEqual({ pool: 'lab' });
  expect(await withNamesSpelt(call(), { pool: 'LAB' })).toEqual({ pool: 'LAB' });
});

test.each([
  ['502', 502],
  ['VM 502', 502],
  ['502 ERP-DB', 502],
  ['vm503', 503],
  ['vm502', 503],
])('name=%s is guest %i', async (name, vmid) => {
  expect((await resolveGuest(call(), { name })).guest.vmid).toBe(vmid);
});

test("a label with another guest's name is refused", async () => {
  await expect(resolveGuest(call(), { name: '503 erp-db' })).rejects.toMatchObject({ kind: 'not-found' });
});

test.each([
  [{ vmid: 100 }, 'mem'],
  [{ node: 'pve1' }, 'memused'],
])('for %j, series=memory is %s', async (target, series) => {
  const { isError, text } = await h.call('get_metrics', { ...target, series: ['memory'] });
  expect(isError).toBe(false);
  expect(text).toMatch(new RegExp(`^${series}\t`, 'm'));
});
