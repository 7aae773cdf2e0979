/** No step applies network changes that would cut off the node or a guest, and the reboot plan agrees. */
import { expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { healthyLab } from '../../contract/agreement/planted-faults.ts';
import { connect } from '../../support/lab-networks.ts';

const UP = { active: 1, autostart: 1 };
const nic = (iface) => ({ iface, type: 'eth', active: 1, exists: 1 });
const bridge = (iface, ports, more = {}) => ({ iface, type: 'bridge', bridge_ports: ports, ...UP, ...more });
const bond = (slaves) => ({ iface: 'bond0', type: 'bond', slaves, ...UP });
const OWN = { cidr: '10.0.0.11/24', gateway: '10.0.0.1' };
const vmbr0 = (ports = 'eno1', more = {}) => bridge('vmbr0', ports, { ...OWN, ...more });
const aware = (vids) => ({ bridge_vlan_aware: 1, bridge_vids: vids });
const stanza = (name, ...lines) => [` iface ${name} inet manual`, ...lines];
const ports = (from, to) => [`-\tbridge-ports ${from}`, `+\tbridge-ports ${to}`];
const vids = (from, to) => [`-\tbridge-vids ${from}`, `+\tbridge-vids ${to}`];
const removed = (name, ...lines) => [`-auto ${name}`, `-iface ${name} inet manual`, ...lines.map((line) => `-\t${line}`)];
const added = (name, ...lines) => [`+auto ${name}`, `+iface ${name} inet manual`, ...lines.map((line) => `+\t${line}`)];
const OWN_LINES = ['address 10.0.0.11/24', 'gateway 10.0.0.1'];
const DROP_OWN = OWN_LINES.map((line) => `-\t${line}`);
const NEW_ADDRESS = stanza('vmbr0', '-\taddress 10.0.0.11/24', '+\taddress 10.0.0.21/24');
const DROP_VMBR1 = removed('vmbr1', 'bridge-ports eno2');

/** A node with these edited interfaces. Guest 100 is on `card`. */
function edited(interfaces, lines, { card = 'vmbr0', ...settings } = {}) {
  const lab = Object.assign(healthyLab(), settings);
  lab.responses['/nodes/{node}/network'] = [nic('eno1'), nic('eno2'), ...interfaces];
  lab.networkChanges = ['--- interfaces', '+++ interfaces.new', '@@ -9,7 +9,7 @@', ...lines].join('\n');
  connect(lab, card);
  return lab;
}

async function adviceOn(lab, check = 'W01') {
  const { text, viewData } = await lab.ask('check_health', { check: [check], node: check === 'W01' ? 'pve1' : undefined });
  return { hasStep: text.includes('pvesh set'), evidence: rows(viewData, 'details')[0].evidence };
}

async function rebootOf(lab) {
  const { text, viewData } = await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] });
  const stayingOff = rows(viewData, 'reboot_guests').filter((guest) => guest.stays_off);
  return { isUnreachable: /^It is not safe.*unreachable/.test(text), stayingOff: stayingOff.map(({ vmid }) => vmid) };
}

const onVlan = (iface) => ({ iface, type: 'vlan', autostart: 1, ...OWN });

test.each([
  ['take the last port', 'vmbr0', edited([vmbr0('')], stanza('vmbr0', ...ports('eno1', 'none')))],
  ['take it below the top of the stanza', 'vmbr0', edited([vmbr0('')], ports('eno1', 'none'))],
  ['name a NIC that is absent', 'eno9', edited([vmbr0('eno9')], stanza('vmbr0', ...ports('eno1', 'eno9')))],
  [
    'name a NIC that has only a stanza',
    'eno9',
    edited([vmbr0('eno9'), { iface: 'eno9', type: 'eth' }], stanza('vmbr0', ...ports('eno1', 'eno9'))),
  ],
  ['name a VLAN of an absent bond', 'bond7', edited([vmbr0('bond7.5')], stanza('vmbr0', ...ports('eno1', 'bond7.5')))],
  ['empty the bond', 'bond0', edited([vmbr0('bond0'), bond('')], stanza('bond0', '-\tbond-slaves eno1', '+\tbond-slaves none'))],
  ['remove the bond', 'bond0', edited([vmbr0('bond0')], removed('bond0', 'bond-slaves eno1'))],
  ['remove its address', '10.0.0.11', edited([bridge('vmbr0', 'eno1')], stanza('vmbr0', ...DROP_OWN))],
  ['remove its autostart', 'vmbr0', edited([vmbr0('eno1', { autostart: 0 })], ['-auto vmbr0', ...stanza('vmbr0')])],
  [
    'move its address to a VLAN that the bridge filters',
    'VLAN 5',
    edited(
      [bridge('vmbr0', 'eno1', aware('10-20')), onVlan('vmbr0.5')],
      [...stanza('vmbr0', ...DROP_OWN), ...added('vmbr0.5', ...OWN_LINES)],
    ),
  ],
  [
    'change its address in a cluster',
    '10.0.0.11',
    edited([vmbr0('eno1', { cidr: '10.0.0.21/24' })], NEW_ADDRESS, { nodes: ['pve1', 'pve2', 'pve3'] }),
  ],
])('changes that %s would cut off the node', async (_, culprit, lab) => {
  expect(await adviceOn(lab)).toEqual({ hasStep: false, evidence: expect.stringContaining(culprit) });
  expect(await rebootOf(lab)).toMatchObject({ isUnreachable: true });
});

test.each([
  ['remove its bridge', [], DROP_VMBR1, 'vmbr1'],
  ['take the last port of its bridge', [bridge('vmbr1', '')], stanza('vmbr1', ...ports('eno2', 'none')), 'vmbr1'],
  ['empty its bond', [bridge('vmbr1', 'bond0'), bond('')], stanza('bond0', '-\tbond-slaves eno2'), 'vmbr1'],
  ['drop its VLAN', [bridge('vmbr1', 'eno2', aware('30'))], stanza('vmbr1', ...vids('20 30', '30')), 'vmbr1,tag=20'],
  [
    'drop one of its trunks',
    [bridge('vmbr1', 'eno2', aware('30'))],
    stanza('vmbr1', ...vids('20 30', '30')),
    'vmbr1,trunks=20;30',
  ],
])('changes that %s would cut off a guest', async (_, interfaces, lines, card) => {
  const lab = edited([vmbr0(), ...interfaces], lines, { card });
  expect(await adviceOn(lab)).toEqual({ hasStep: false, evidence: expect.stringMatching(/ 100$/) });
  expect(await rebootOf(lab)).toEqual({ isUnreachable: false, stayingOff: [100] });
});

const withVnet = () => ({
  zones: [{ zone: 'lan', type: 'vlan', bridge: 'vmbr1' }],
  vnets: [{ vnet: 'office', type: 'vnet', zone: 'lan', tag: 20 }],
});
const failConfigs = ({ path }) => (path.endsWith('/100/pending') ? { status: 500, reason: 'no' } : undefined);

test.each([
  ["remove the bridge of a guest's VNet", edited([vmbr0()], DROP_VMBR1, { card: 'office', ...withVnet() })],
  ['remove a bridge while a guest is unread', edited([vmbr0()], DROP_VMBR1, { fails: failConfigs })],
  ['empty a bridge that the token cannot see', edited([vmbr0()], stanza('vmbr1', ...ports('eno2', 'none')))],
  ['remove an address of another network', edited([vmbr0()], stanza('eno2', '-\taddress 10.5.0.11/24'))],
  ['remove the gateway', edited([vmbr0('eno1', { gateway: undefined })], stanza('vmbr0', '-\tgateway 10.0.0.1'))],
  [
    'empty a bridge with an address',
    edited([vmbr0(), bridge('vmbr1', '', { cidr: '10.5.0.11/24' })], stanza('vmbr1', ...ports('eno2', 'none'))),
  ],
])('changes that %s get no step, but leave the node reachable', async (_, lab) => {
  expect(await adviceOn(lab)).toMatchObject({ hasStep: false });
  expect(await rebootOf(lab)).toMatchObject({ isUnreachable: false });
});

test.each([
  ['remove an unused bridge', edited([vmbr0()], DROP_VMBR1)],
  ['empty an unused bridge', edited([vmbr0(), bridge('vmbr1', '')], stanza('vmbr1', ...ports('eno2', 'none')))],
  ['remove an isolated bridge with an address', edited([vmbr0()], removed('vmbr1', 'address 10.9.0.1/24', 'bridge-ports none'))],
  ['add a bridge without ports', edited([vmbr0(), bridge('vmbr1', '', { active: 0 })], added('vmbr1', 'bridge-ports none'))],
  ['take one of two ports', edited([vmbr0()], stanza('vmbr0', ...ports('eno1 eno2', 'eno1')))],
  [
    'put a new bond under the bridge',
    edited(
      [vmbr0('bond0'), { ...bond('eno1 eno2'), active: 0 }],
      [...added('bond0', 'bond-slaves eno1 eno2'), ...stanza('vmbr0', ...ports('eno1', 'bond0'))],
    ),
  ],
  [
    'drop an unused VLAN',
    edited([vmbr0('eno1', aware('30'))], stanza('vmbr0', ...vids('20 30', '30')), { card: 'vmbr0,tag=30' }),
  ],
  [
    'move the address to a VLAN',
    edited(
      [bridge('vmbr0', 'eno1', aware('2-4094')), onVlan('vmbr0.5')],
      [...stanza('vmbr0', ...DROP_OWN), ...added('vmbr0.5', ...OWN_LINES)],
    ),
  ],
  ['change the address of a single node', edited([vmbr0('eno1', { cidr: '10.0.0.21/24' })], NEW_ADDRESS)],
  ['respell the address', edited([vmbr0()], stanza('vmbr0', '-\taddress 10.0.0.11', '-\tnetmask 24', '+\taddress 10.0.0.11/24'))],
  ['remove a second address in its subnet', edited([vmbr0()], stanza('eno2', '-\taddress 10.0.0.12/24'))],
  ['leave a bond of another file alone', edited([vmbr0('bond7')], stanza('vmbr0', '+\tmtu 9000'))],
])('changes that %s keep their step', async (_, lab) => {
  expect(await adviceOn(lab)).toMatchObject({ hasStep: true });
  expect(await rebootOf(lab)).toEqual({ isUnreachable: false, stayingOff: [] });
});

const emptied = (card) => edited([vmbr0(), bridge('vmbr1', '')], stanza('vmbr1', ...ports('eno2', 'none')), { card });
const failVnets = ({ path }) => (path.startsWith('/cluster/sdn/') ? { status: 500, reason: 'no' } : undefined);

function withGuest(lab, own, config = {}) {
  Object.assign(lab.guests[0], own);
  Object.assign(lab.guests[0].config, config);
  return lab;
}

test.each([
  ['a disconnected card on an emptied bridge', emptied('vmbr1,link_down=1'), true],
  ['a disconnected card on a removed bridge', edited([vmbr0()], DROP_VMBR1, { card: 'vmbr1,link_down=1' }), false],
  ['a guest that is off for good', withGuest(emptied('vmbr1'), { status: 'stopped', uptime: 0 }, { onboot: 0 }), true],
  ["unread VNets, which may be on the node's emptied bridge", Object.assign(emptied('office'), { fails: failVnets }), false],
  [
    'a VLAN dropped from a bridge without ports',
    edited([vmbr0(), bridge('vmbr1', '', aware('30'))], stanza('vmbr1', ...vids('20 30', '30')), { card: 'vmbr1,tag=20' }),
    true,
  ],
])('the step weighs %s', async (_, lab, hasStep) => {
  expect(await adviceOn(lab)).toMatchObject({ hasStep });
});

test("a guest is cut off only by its own node's changes", async () => {
  const lab = Object.assign(emptied('vmbr1'), { nodes: ['pve1', 'pve2', 'pve3'] });
  const { text } = await lab.ask('check_health', { check: ['W01'] });
  expect(text.match(/(?<=pvesh set \/nodes\/)\w+/g)).toEqual(['pve2', 'pve3']);
});

/** The file was edited by hand, without a reload: vmbr0 still runs on eno1. */
function runningOnEno1(lab) {
  lab.responses['/nodes/{node}/sdn/zones/{zone}/bridges'] = [{ name: 'vmbr0', vlan_filtering: 0, ports: [{ name: 'eno1' }] }];
  return lab;
}

test.each([
  ['leave it', edited([vmbr0('eno9')], stanza('vmbr0', '+#a comment')), true],
  ['correct it', edited([vmbr0()], stanza('vmbr0', ...ports('eno9', 'eno1'))), false],
])("changes that find a wrong port in the file and %s are judged by the kernel's ports", async (_, lab, isCutOff) => {
  expect(await adviceOn(runningOnEno1(lab))).toMatchObject({ hasStep: !isCutOff });
  expect(await rebootOf(lab)).toMatchObject({ isUnreachable: isCutOff });
});

test("doesn't claim a harm that depends on guests that weren't read", async () => {
  const { viewData } = await edited([vmbr0()], DROP_VMBR1, { fails: failConfigs }).ask('check_health', { check: ['W01'] });
  expect(viewData.summary).toContain('may cut off');
});

test('pinned names exist after the reboot', async () => {
  const lines = ['-iface eno1 inet manual', '+iface nic0 inet manual', ...stanza('vmbr0', ...ports('eno1', 'nic0'))];
  const lab = edited([vmbr0('nic0'), { iface: 'nic0', type: 'eth' }], lines);
  expect(await rebootOf(lab)).toEqual({ isUnreachable: false, stayingOff: [] });
});

test("the step that applies SDN changes is withheld too, because it applies the node's", async () => {
  const zones = [{ zone: 'fresh', type: 'simple', state: 'new' }];
  expect(await adviceOn(edited([vmbr0()], DROP_VMBR1, { card: 'vmbr1', zones }), 'W02')).toMatchObject({ hasStep: false });
  expect(await adviceOn(edited([vmbr0()], DROP_VMBR1, { zones }), 'W02')).toMatchObject({ hasStep: true });
});
