/** While changes are pending, the API lists the edited network. The checks must judge the one that runs. */
import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { healthyLab, logInKernel } from '../../contract/agreement/planted-faults.ts';
import { FEW_VLANS, LOST_PORT, useBridge, useVnet } from '../../support/lab-networks.ts';
import { linesOf, tableOf } from '../../support/read-answer.ts';

const STANZA = ' iface vmbr1 inet manual';
const PINNING = ['-iface eno2 inet manual', '+iface nic1 inet manual', STANZA, '-\tbridge-ports eno2', '+\tbridge-ports nic1'];

function edited(bridge, lines, { card = '', interfaces = [] } = {}) {
  const lab = healthyLab();
  useBridge(lab, bridge, card);
  lab.interfaces.push(...interfaces);
  lab.networkChanges = ['--- interfaces', '+++ interfaces.new', '@@ -9,7 +9,7 @@', ...lines].join('\n');
  return lab;
}

const pinned = () => edited({ bridge_ports: 'nic1' }, PINNING, { interfaces: [{ iface: 'nic1', type: 'eth' }] });

async function alarmsOf(lab) {
  const { viewData } = await lab.ask('check_health', { area: ['network'] });
  return rows(viewData, 'details').flatMap(({ check, severity }) => (severity === 'info' ? [] : `${check} ${severity}`));
}

const adviceOf = async (lab, check) => (await lab.ask('check_health', { check: [check] })).text;
const up = { active: 1, autostart: 1 };

test.each([
  ['a port', pinned()],
  ['a port whose stanza begins above the hunk', edited({ bridge_ports: 'nic1' }, PINNING.slice(3))],
  ['a VLAN as a port', edited({ bridge_ports: 'nic1.50' }, [STANZA, '-\tbridge-ports eno2.50', '+\tbridge-ports nic1.50'])],
  [
    "a bond's member",
    edited({ bridge_ports: 'bond0' }, ['-\tbond-slaves eno2', '+\tbond-slaves nic1'], {
      interfaces: [{ iface: 'bond0', type: 'bond', slaves: 'nic1', ...up }],
    }),
  ],
  [
    'a NIC with an address',
    edited({}, ['-iface eno3 inet static', '+iface nic1 inet static'], {
      interfaces: [{ iface: 'nic1', type: 'eth', autostart: 1, cidr: '10.5.0.1/24' }],
    }),
  ],
  [
    "a VLAN's device",
    edited({}, ['-iface eno3 inet manual', '+iface nic1 inet manual'], {
      interfaces: [{ iface: 'vlan5', type: 'vlan', 'vlan-raw-device': 'nic1', ...up }],
    }),
  ],
])('pinning %s raises no alarm, and gets no step that applies it', async (_, lab) => {
  expect(await alarmsOf(lab)).toEqual([]);
  const advice = await adviceOf(lab, 'W01');
  expect(advice).toContain('nic1');
  expect(advice).not.toContain('pvesh set');
  expect(linesOf((await lab.ask('list_node_network', {})).text, 'Note').join()).toContain('nic1');
});

test('a new port that exists gets the step', async () => {
  const interfaces = [{ iface: 'nic1', type: 'eth', exists: 1 }];
  const lab = edited({ bridge_ports: 'nic1' }, PINNING, { interfaces });
  expect(await alarmsOf(lab)).toEqual([]);
  expect(await adviceOf(lab, 'W01')).toContain('pvesh set');
});

test("a guest is shown with its bridge's present port", async () => {
  const { text } = await pinned().ask('get_guest', { vmid: 100, sections: ['network'] });
  expect(tableOf(text, 'nics')).toMatchObject([{ bridge_ports: 'eno2' }]);
});

test.each([
  ['no node has changes', healthyLab(), true],
  ['a node is offline', Object.assign(healthyLab(), { nodes: ['pve1', 'pve2', 'pve3'], offlineNodes: ['pve3'] }), true],
  ['a node has pinned names', pinned(), false],
  [
    "a node's network can't be read",
    Object.assign(healthyLab(), { fails: ({ path }) => (path.endsWith('/network') ? { status: 500, reason: 'no' } : undefined) }),
    false,
  ],
])('if %s, the step that applies SDN changes follows suit', async (_, lab, isOffered) => {
  lab.zones.push({ zone: 'fresh', type: 'simple', state: 'new' });
  const advice = await adviceOf(lab, 'W02');
  expect(advice).toContain('zone fresh');
  expect(advice.includes('pvesh set')).toBe(isOffered);
});

test.each([
  ['respell its line', LOST_PORT, [STANZA, '-\tbridge_ports eno9', '+\tbridge-ports eno9']],
  ['give it a stanza', LOST_PORT, ['+auto eno9', '+iface eno9 inet manual']],
  ['name it in a comment', LOST_PORT, ['+#uplink is eno9']],
  ['give another bridge a VLAN of it', LOST_PORT, ['+iface vmbr5 inet manual', '+\tbridge-ports eno9.5']],
  ['replace it', {}, [STANZA, '-\tbridge-ports eno9', '+\tbridge-ports eno2']],
  ['replace it below the top of the stanza', {}, ['-\tbridge-ports eno9', '+\tbridge-ports eno2']],
  ['add a second port', { bridge_ports: 'eno9 eno2' }, [STANZA, '-\tbridge-ports eno9', '+\tbridge-ports eno9 eno2']],
])('a port that is gone stays critical if pending changes %s', async (_, bridge, lines) => {
  expect(await alarmsOf(edited(bridge, lines))).toEqual(['PVE-W06 critical']);
});

test('a bridge that is down stays so if its stanza is only rewritten', async () => {
  const lines = ['-auto vmbr1', '-iface vmbr1 inet dhcp', '+auto vmbr1', '+iface vmbr1 inet manual'];
  expect(await alarmsOf(edited({ active: 0 }, lines))).toEqual(['PVE-W04 warning']);
});

test("a guest can't use a bridge that is only written down", async () => {
  const lab = edited({ active: 0 }, ['+auto vmbr1', '+iface vmbr1 inet manual', '+\tbridge-ports eno2']);
  expect(await alarmsOf(lab)).toEqual(['PVE-G22 warning']);
  expect(rows((await lab.ask('get_guest_network', { vmid: 100 })).viewData, 'findings')).toMatchObject([{ id: 'PVE-G22' }]);
});

test.each([
  ['30-40', '20-40', ['PVE-G39 warning']],
  ['20-40', '30-40', []],
])('VLAN 20 is judged by the running %s, and not by the pending %s', async (now, later, alarms) => {
  const lines = [`-\tbridge-vids ${now}`, `+\tbridge-vids ${later}`];
  expect(await alarmsOf(edited({ ...FEW_VLANS, bridge_vids: later }, lines, { card: ',tag=20' }))).toEqual(alarms);
});

test.each([
  [{ vnet: { state: 'deleted' } }, []],
  [{ zone: { state: 'changed', pending: { nodes: 'pve2' } } }, []],
  [{ zone: { nodes: 'pve2', state: 'changed', pending: { nodes: 'pve1,pve2' } } }, ['PVE-G22 warning']],
  [{ zone: { status: 'pending' } }, []],
  [{ bridge: LOST_PORT }, ['PVE-W06 critical']],
])('a guest on a VNet with %j raises %j', async (sdn, alarms) => {
  const lab = healthyLab();
  useVnet(lab, sdn);
  expect(await alarmsOf(lab)).toEqual(alarms);
});

test.each([
  ['error', 'warning'],
  ['pending', 'info'],
])("a zone with the status %s is a %s, which leads to its node's reloads", async (status, severity) => {
  const lab = healthyLab();
  useVnet(lab, { zone: { status } });
  const { text, viewData } = await lab.ask('check_health', { check: ['W03'] });
  expect(rows(viewData, 'details')).toMatchObject([{ severity }]);
  expect(text).toContain('list_recent_tasks node=pve1 type=srvreload');
});

test('a bond without members stays critical while its removal is pending', async () => {
  const lines = [
    '-auto bond0',
    '-iface bond0 inet manual',
    '-\tbond-slaves eno9',
    STANZA,
    '-\tbridge-ports bond0',
    '+\tbridge-ports eno2',
  ];
  expect(await alarmsOf(edited({}, lines))).toEqual(['PVE-W05 critical']);
});

test('a bridge whose removal is pending serves a migration, but not the next boot', async () => {
  const lab = edited({}, ['-auto vmbr1', '-iface vmbr1 inet manual', '-\tbridge-ports eno2']);
  lab.interfaces.pop();
  lab.nodes.push('pve2', 'pve3');
  const migration = await lab.ask('get_guest', { vmid: 100, sections: ['migration'] });
  expect(rows(migration.viewData, 'targets')[0]).toMatchObject({ live_migration: 'yes' });
  expect((await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] })).text).toMatch(/^safe: no/m);
  expect(await adviceOf(lab, 'G22')).toContain('pending');
});

test.each([
  ['W06', edited({}, [STANZA, '-\tbridge-ports eno9', '+\tbridge-ports eno2'])],
  ['G39', edited({ ...FEW_VLANS, bridge_vids: '20' }, ['-\tbridge-vids 30', '+\tbridge-vids 20'], { card: ',tag=20' })],
])('%s says that its fix is pending, and so do the answers about the guests on that bridge', async (check, lab) => {
  expect(tableOf(await adviceOf(lab, check))[0].remark).toContain('pending');
  const notesOf = async (vmid) => linesOf((await lab.ask('get_guest_network', { vmid })).text, 'Note');
  expect(await notesOf(100)).toEqual([expect.stringContaining('vmbr1')]);
  expect(await notesOf(101)).toEqual([]);
});

test('G22 says that a new VNet only waits to be applied', async () => {
  const lab = healthyLab();
  useVnet(lab, { vnet: { state: 'new' } });
  expect(tableOf(await adviceOf(lab, 'G22'))[0].remark).toContain('pending');
});

test('a bridge that is up exists, even if only the pending changes define it', async () => {
  expect(await alarmsOf(edited({}, ['+auto vmbr1', '+iface vmbr1 inet manual']))).toEqual([]);
});

test("a guest's journal has the lines about its bridge's present port", async () => {
  const lab = pinned();
  logInKernel(lab, 'igb 0000:03:00.0 eno2: NIC Link is Down');
  const { viewData } = await lab.ask('get_guest', { vmid: 100 });
  expect(JSON.stringify(rows(viewData, 'journal'))).toContain('eno2');
});

test('pinned names get no step either if the token sees no bridge', async () => {
  const lab = pinned();
  lab.interfaces = lab.interfaces.filter(({ type }) => type !== 'bridge');
  lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
  const advice = await adviceOf(lab, 'W01');
  expect(advice).toContain('nic1');
  expect(advice).not.toContain('pvesh set');
});

test("a missing NIC of a hidden bridge doesn't withhold the step, unless the changes add it", async () => {
  const lab = edited({}, [STANZA, ' \tbridge-ports eno9', '+\tmtu 9000']);
  lab.interfaces = lab.interfaces.filter(({ type }) => type !== 'bridge');
  lab.privileges = lab.privileges.filter((name) => name !== 'SDN.Audit');
  expect(await adviceOf(lab, 'W01')).toContain('pvesh set');
});

test('a port of Open vSwitch that is gone stays critical while its replacement is pending', async () => {
  const lines = [
    '-auto eno9',
    '-iface eno9 inet manual',
    '-\tovs_type OVSPort',
    STANZA,
    '-\tovs_ports eno9',
    '+\tovs_ports eno2',
  ];
  const lab = edited({ type: 'OVSBridge', bridge_ports: undefined, ovs_ports: 'eno2' }, lines);
  expect(await alarmsOf(lab)).toEqual(['PVE-W06 critical']);
});

/** vmbr1 on vlan20, whose NIC the pending changes replace. */
function withVlanMoved(from, to, vlan, stanza = [' iface vlan20 inet manual']) {
  const lines = [...stanza, `-\tvlan-raw-device ${from}`, `+\tvlan-raw-device ${to}`];
  const interfaces = [{ iface: 'vlan20', type: 'vlan', 'vlan-raw-device': to, autostart: 1, ...vlan }];
  return edited({ bridge_ports: 'vlan20' }, lines, { interfaces });
}

test.each([
  ['in', undefined],
  ['above', []],
])(
  "a VLAN's NIC that is gone stays critical while its replacement is pending, with the stanza %s the hunk",
  async (_, stanza) => {
    expect(await alarmsOf(withVlanMoved('eno9', 'eno2', {}, stanza))).toEqual(['PVE-W06 critical']);
  },
);

test("a VLAN's new NIC that doesn't exist raises no alarm, and gets no step", async () => {
  const lab = withVlanMoved('eno2', 'eno9', { active: 1 });
  expect(await alarmsOf(lab)).toEqual([]);
  expect(await adviceOf(lab, 'W01')).not.toContain('pvesh set');
});

test.each([
  ['only written down', 0, 'no'],
  ['up already', 1, 'yes'],
])("if the target's new bridge is %s, the verdict on a migration follows suit", async (_, active, verdict) => {
  const lab = edited({ active, bridge_ports: undefined }, ['+auto vmbr1', '+iface vmbr1 inet manual', '+\tbridge-ports none']);
  lab.nodes.push('pve2', 'pve3');
  const { viewData } = await lab.ask('get_guest', { vmid: 100, sections: ['migration'] });
  expect(rows(viewData, 'targets')[0]).toMatchObject({ live_migration: verdict });
});

test.each([
  ['is pending', withVlanMoved('eno9', 'eno2', {}), /pending/],
  ['is not', withVlanMoved('eno9', 'eno9', {}), /vlan20/],
])("if the fix of a VLAN's lost NIC %s, the remark follows suit", async (_, lab, remark) => {
  expect(tableOf(await adviceOf(lab, 'W06'))[0].remark).toMatch(remark);
});

test.each([
  ['eno9', ['PVE-W06 critical']],
  ['eno2', []],
])('a VLAN on %s, whose removal is pending, raises %j', async (device, alarms) => {
  const vlan = ['-auto vlan20', '-iface vlan20 inet manual', `-\tvlan-raw-device ${device}`];
  const lines = [...vlan, STANZA, '-\tbridge-ports vlan20', '+\tbridge-ports eno2.20'];
  expect(await alarmsOf(edited({ bridge_ports: 'eno2.20' }, lines))).toEqual(alarms);
});
