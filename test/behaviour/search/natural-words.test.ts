/** Questions in an owner's own words find what they mean. */

import { describe, expect, test } from 'vitest';
import { HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf, tableOf } from '../../support/read-answer.ts';

test.each([
  ['snapshots=0', ['100']],
  ['snapshots=no', ['100']],
  ['snapshots=1', ['101']],
  ['snapshots=3', ['102']],
  ['snapshots=yes', ['101', '102']],
  ['snapshots!=0', ['101', '102']],
  ['snapshots~1', ['102']],
  ['iso=yes', ['101']],
  ['iso=no', ['100', '102']],
])('where=%s finds %j', async (condition, vmids) => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { ide2: 'none,media=cdrom' } });
  lab.addGuest(101, { config: { ide2: 'local:iso/debian.iso,media=cdrom', parent: 'clean' }, snapshots: ['clean'] });
  lab.addGuest(102, { config: { parent: 'v3' }, snapshots: ['v1', 'v2', 'v3'] });
  lab.responses['/nodes/{node}/qemu/{vmid}/snapshot'] = (job) =>
    (lab.guestOf(job).snapshots ?? []).map((name) => ({ name, snaptime: NOW - 60 }));
  const { text } = await lab.ask('list_guests', { where: [condition] });
  expect(tableOf(text).map(({ vmid }) => vmid)).toEqual(vmids);
  expect(linesOf(text, 'Note').filter((note) => note.includes('values'))).toEqual([]);
});

test.each(['snapshots=0', 'iso=no'])("a guest whose settings can't be read doesn't meet %s", async (condition) => {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.fails = ({ path }) => (path.includes('/qemu/') ? { status: 500, reason: 'failed' } : undefined);
  const { structured } = await lab.ask('list_guests', { where: [condition] }, { form: 'structured' });
  expect(structured).toMatchObject({ guests: [], unknown: [expect.anything()] });
});

test('a part of a name offers the names that contain it, and chooses none', async () => {
  const lab = new HomeLab();
  for (const [at, name] of ['adguard', 'Zigbee2mqtt', 'old-zigbee-bridge'].entries()) lab.addGuest(100 + at, { row: { name } });
  const { text, isError } = await lab.ask('get_guest_config', { vmid: 'zigbee' });
  expect(isError).toBe(true);
  expect(['adguard', 'Zigbee2mqtt', 'old-zigbee-bridge'].map((name) => text.includes(name))).toEqual([false, true, true]);
});

describe('a search for VLAN 20', () => {
  const VLAN = { iface: 'bond0.20', type: 'vlan' };
  const bridge = (port: string) => ({ iface: 'vmbr20', type: 'bridge', bridge_ports: port });
  const OPEN_VSWITCH = [
    { iface: 'vlan20', type: 'OVSIntPort', ovs_bridge: 'vmbr20', ovs_tag: 20 },
    { iface: 'vmbr20', type: 'OVSBridge', ovs_ports: 'vlan20' },
  ];

  test.each([
    ['over its interface', [VLAN, bridge('bond0.20')], [], ['100']],
    ['over a port without an entry of its own', [bridge('bond0.20')], [], ['100']],
    ['over a named interface', [{ iface: 'iot', type: 'vlan', 'vlan-id': '20' }, bridge('iot')], [], ['100']],
    [
      'over a tagged port that is no VLAN interface',
      [{ iface: 'bond0.20', type: 'OVSIntPort', ovs_tag: 20 }, bridge('bond0.20')],
      [],
      [],
    ],
    ['over another VLAN', [VLAN, bridge('bond0.200')], [], []],
    ['that is on it only on another node', [bridge('eno2')], [VLAN, bridge('bond0.20')], []],
    ['of Open vSwitch, with a tagged port', OPEN_VSWITCH, [], []],
  ])('and a guest on a bridge %s', async (_, onItsNode, onOtherNode, vmids) => {
    const lab = new HomeLab();
    lab.nodes = ['pve1', 'pve2'];
    lab.addGuest(100, { config: { net0: 'virtio=BC:24:11:00:00:64,bridge=vmbr20' } });
    lab.addGuest(101);
    lab.responses['/nodes/{node}/network'] = ({ node }) => (node === 'pve1' ? onItsNode : onOtherNode);
    const hits = tableOf((await lab.ask('search_inventory', { query: 'vlan 20' })).text);
    expect(hits.filter(({ kind }) => kind === 'guest').map(({ id }) => id)).toEqual(vmids);
  });
});
