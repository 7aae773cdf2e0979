/** What `where=` and `by=` make of values that are partial, unreadable or easily mistaken. */
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { responsesOf } from '../../support/small-cluster.ts';
import { openFleet } from './random-fleet.ts';

const MAC = 'virtio=BC:24:11:00:00:02';
const UNREADABLE = new ApiError('upstream', 'The file is damaged.');

/** Asks about a cluster whose only guest is 100. `row` replaces fields of its row in the inventory. */
async function askAbout({ row = {}, further = {}, ...guest }, args) {
  const cluster = { guests: { 100: guest } };
  const resources = responsesOf(cluster, 0)['/cluster/resources'].map((own) => (own.vmid === 100 ? { ...own, ...row } : own));
  return askSmall(cluster, 'list_guests', args, { '/cluster/resources': resources, ...further });
}

const NOT_REPORTING = { row: { status: 'unknown', name: undefined } };
const FILTERED = { config: { net0: `${MAC},bridge=vmbr0,firewall=1` } };
const guestFirewall = { '/nodes/n1/qemu/100/firewall/options': { enable: 1 } };
const ONE_VLAN_UNKNOWN = {
  config: { net0: `${MAC},bridge=shop`, net1: 'virtio=BC:24:11:00:00:03,bridge=vmbr0,tag=20' },
  further: { '/cluster/sdn/vnets': UNREADABLE },
};
const UNREAD_CONTAINER = {
  type: 'lxc',
  further: { '/nodes/n1/lxc/100/config': UNREADABLE, '/nodes/n1/lxc/100/pending': UNREADABLE },
};
const container = (config) => ({ type: 'lxc', status: 'stopped', config });

test.each([
  ['vlan=none', 'unknown', { config: { net0: `${MAC},bridge=shop` }, further: { '/cluster/sdn/vnets': UNREADABLE } }],
  ['vlan=none', 'unknown', ONE_VLAN_UNKNOWN],
  ['vlan!=none', 'unknown', ONE_VLAN_UNKNOWN],
  ['vlan=20', 'matches', ONE_VLAN_UNKNOWN],
  ['ip=none', 'fails', container({ net0: 'name=eth0,ip=10.1.2.3/24', net1: 'name=eth1,ip=dhcp' })],
  ['onboot=1', 'unknown', UNREAD_CONTAINER],
  ['bios!=ovmf', 'fails', UNREAD_CONTAINER],
  ['cpu_type=host', 'fails', UNREAD_CONTAINER],
  ['agent=none', 'fails', UNREAD_CONTAINER],
  ['kernel~6', 'fails', UNREAD_CONTAINER],
  ['unprivileged!=1', 'fails', {}],
  ['firewall=off', 'unknown', { ...FILTERED, further: { ...guestFirewall, '/cluster/firewall/options': UNREADABLE } }],
  ['clone_of=none', 'unknown', { config: { scsi0: 'lvm:vm-100-disk-0,size=8G' } }],
  ['ha=yes', 'matches', { ha: 'started' }],
  ['ha=no', 'matches', { ha: 'ignored' }],
  ['lock=yes', 'matches', { lock: 'backup' }],
  ['template=no', 'unknown', NOT_REPORTING],
  ['status=locked', 'fails', NOT_REPORTING],
  ['stopped_since>1d', 'unknown', NOT_REPORTING],
  ['uptime>1d', 'unknown', { row: { uptime: undefined } }],
  ['uptime>1d', 'fails', { status: 'stopped' }],
  ['agent=responding', 'unknown', { config: { agent: '1' } }],
  ['ip=10.9.9.9', 'unknown', container({ net0: 'name=eth0,ip=10.1.2.3/24', net1: 'name=eth1,ip=dhcp' })],
  ['ip=dhcp', 'matches', container({ net0: 'name=eth0,ip=dhcp' })],
  ['mem=0', 'fails', {}],
  ['mem>=57%', 'matches', { memory: 100, uses: 57 }],
  ['memory>0', 'matches', {}],
  ['vga=none', 'matches', { config: { vga: 'none' } }],
  ['os~windows', 'unknown', { config: { ostype: 'other' } }],
  ['os~centos', 'unknown', container({ ostype: 'centos' })],
  ['os~linux', 'matches', container({ ostype: 'centos' })],
])('%s: %s for %j', async (where, verdict, guest) => {
  const { guests, unknown = [] } = (await askAbout(guest, { where: [where] })).structured;
  expect([guests.length, unknown.length]).toEqual([Number(verdict === 'matches'), Number(verdict === 'unknown')]);
});

test('an agent that responds, or fails to, is also enabled', async () => {
  const { plans, ask } = await openFleet('agents', { guests: 8 });
  const enabled = plans.filter(({ isVm, agent }) => isVm && agent !== 'off');
  expect(enabled.some(({ isRunning }) => isRunning)).toBe(true);
  expect((await ask({ where: ['agent=enabled'] })).guests).toMatchObject(enabled.map(({ vmid }) => ({ vmid })));
});

test('a date that can mean two days is refused', async () => {
  expect((await askAbout({}, { where: ['created>01/02/2026'] })).errorKind).toBe('bad-argument');
});

test('a guest counts once in a group, whatever the case of its tags', async () => {
  const { groups } = (await askAbout({ row: { tags: 'Prod;prod' } }, { by: 'tags' })).structured;
  expect(groups).toMatchObject([{ guests: 1, cpus: 1 }]);
});

test("a setting that isn't set has another group than its value none", async () => {
  const { structured } = await askSmall({ guests: { 100: {}, 101: { config: { vga: 'none' } } } }, 'list_guests', { by: 'vga' });
  expect(structured.groups.map(({ value }) => value)).toEqual(['none', 'not set']);
});

test('a total that is unknown for all guests is blank, not zero', async () => {
  const { groups } = (await askAbout(NOT_REPORTING, { by: 'node' })).structured;
  expect([groups[0].incomplete, groups[0].running]).toEqual([1, undefined]);
});

test("what couldn't be read about a guest that is ruled out is no problem", async () => {
  const further = { '/nodes/n1/qemu/100/snapshot': UNREADABLE };
  const ask = async (firewall) => (await askAbout({ further }, { where: ['snapshots=none', `firewall=${firewall}`] })).structured;
  expect([(await ask('on')).coverage, (await ask('off')).coverage]).toEqual(['complete', 'partial']);
});

test.each([
  [{ where: ['net_in>1G'], by: 'node' }, [expect.stringContaining('Counters')]],
  [{ where: ['name=none'] }, undefined],
  [{ where: ['cpus>0'], query: 'g*' }, [expect.stringContaining('literal text')]],
])('the notes of %j', async (args, notes) => {
  expect((await askAbout({}, args)).structured.notes).toEqual(notes);
});

test('a condition on a counter says since when it counts', async () => {
  expect((await askAbout({}, { where: ['net_in>1G'] })).structured.summary).toContain('Counters');
});

test('a query= that finds a guest is answered, even if it looks like a condition', async () => {
  expect((await askAbout({ row: { name: 'cpu=host' } }, { query: 'cpu=host' })).structured.guests).toHaveLength(1);
});

test('a later page keeps the whole count if the inventory decides', async () => {
  const { ask } = await openFleet('pages', { guests: 4 });
  const { cursor } = await ask({ where: ['cpus>0'], limit: 2 });
  expect((await ask({ cursor })).summary).toMatch(/^4 of 4 guests/);
});

test('a token that sees no guests is told so, not that none match', async () => {
  const { lab, ask } = await openFleet('hidden', { guests: 2 });
  const { roles } = lab.demo.world;
  for (const role of Object.keys(roles)) roles[role] = roles[role].filter((privilege) => privilege !== 'VM.Audit');
  const { summary, hidden } = await ask({ where: ['cpus>0'] });
  expect(summary).not.toContain('match');
  expect(JSON.stringify(hidden)).toContain('VM.Audit');
});
