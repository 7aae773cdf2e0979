/** Everyday list questions, asked of the recorded office with an auditor's token. */
import { afterAll, expect, test } from 'vitest';
import { linesOf, tableOf } from '../support/read-answer.ts';
import { openOffice } from './office.ts';

const office = await openOffice();
afterAll(() => office.close());

test('one call gives the settings of all guests', async () => {
  const { text } = await office.call('list_guests', { fields: ['ip', 'cpu_type', 'agent', 'clone_of', 'startup', 'disk_size'] });
  const rows = tableOf(text);
  const having = (column: string, value: string) => rows.filter((row) => row[column] === value).map((row) => Number(row['vmid']));
  expect(rows).toHaveLength(26);
  expect(having('cpu_type', 'host')).toEqual([502, 503, 504, 560]);
  expect(having('agent', 'not set')).toEqual([540, 541]);
  expect(having('clone_of', '530')).toEqual([531, 532]);
  expect(having('ip', '10.20.10.40/24 (reported)')).toEqual([520, 564]);
  expect(rows.find(({ vmid }) => vmid === '503')).toMatchObject({
    ip: "unknown (this token can't ask agents)",
    clone_of: "unknown (lvmthin doesn't show it)",
    startup: 'order=3',
    configured_size: '120 GiB',
  });
});

test("a guest's firewall is on only if its card's flag and its own switch are", async () => {
  const rows = tableOf((await office.call('list_guests', { fields: ['firewall'] })).text);
  expect(rows.filter(({ firewall }) => firewall?.startsWith('on')).map(({ vmid }) => vmid)).toEqual(['540', '551', '552', '553']);
});

test('a stopped guest has the time of its stop, if a task shows it', async () => {
  const { text } = await office.call('list_guests', { status: 'stopped', fields: ['vmid', 'stopped_since'] });
  expect(tableOf(text).map((row) => row['stopped_since'])).toEqual(['unknown', '2026-07-17T13:26Z, 161 d ago', 'unknown']);
});

test('disks show their cache mode, controller and whether other nodes reach them; snapshots show their node', async () => {
  const disks = tableOf((await office.call('list_guests', { list: 'disks' })).text, 'disks');
  expect(disks.filter(({ vmid, key }) => key === 'scsi0' && (vmid === '503' || vmid === '511'))).toMatchObject([
    { format: 'raw', cache: 'default', controller: 'virtio-scsi-pci', shared: 'no' },
    { format: 'qcow2', cache: 'default', controller: 'virtio-scsi-single', shared: 'yes' },
  ]);
  expect(tableOf((await office.call('list_snapshots')).text).map(({ node }) => node)).toEqual(['hv01', 'hv01', 'hv02']);
});

test('the configurations tell what fills a storage, unless the caller lacks the tools for guests', async () => {
  const args = { storage: 'tank', node: 'hv02' };
  const { text } = await office.call('list_storage_content', args);
  expect(tableOf(text, 'configured_totals')).toMatchObject([{ storage: 'tank', node: 'hv02', disks: '4', size: '322 GiB' }]);
  expect(tableOf(text, 'configured_disks').map(({ vmid }) => vmid)).toEqual(['552', '562', '553', '551']);
  expect(linesOf(text, 'Next')).toContainEqual(expect.stringContaining('list_guests storage=tank node=hv02'));
  const limited = await office.call('list_storage_content', args, { form: 'structured', guestSettings: false });
  expect(limited.structured).not.toHaveProperty('configured_disks');
});

test('one call gives the network of all nodes', async () => {
  const { text } = await office.call('list_node_network', { fields: ['iface', 'addresses'] });
  expect(tableOf(text).filter(({ iface }) => iface === 'vmbr0')).toEqual([
    { node: 'hv01', iface: 'vmbr0', addresses: '10.20.0.11/24' },
    { node: 'hv02', iface: 'vmbr0', addresses: '10.20.0.12/24' },
  ]);
});
