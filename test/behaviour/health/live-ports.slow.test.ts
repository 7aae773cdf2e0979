/** The API's list of interfaces can be out of date, so the kernel's ports decide where they can be read. */
import { expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { readNetworkWithLivePorts } from '../../../src/pve/nodes/read-live-ports.ts';
import { rows } from '../../../src/view/answers.ts';
import { healthyLab } from '../../contract/agreement/planted-faults.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { LOST_PORT, useBridge } from '../../support/lab-networks.ts';
import { openWorkers } from '../../support/node-workers.ts';
import { linesOf } from '../../support/read-answer.ts';

const LIVE_PORTS = '/nodes/{node}/sdn/zones/{zone}/bridges';
const UP = { active: 1, autostart: 1 };
const STALE = 'after a repair';

/** Guest 100 is on vmbr1, in which the kernel has these ports. */
function labWith(livePorts, bridge = {}, ...interfaces) {
  const lab = healthyLab();
  useBridge(lab, bridge);
  lab.interfaces.push(...interfaces);
  const ports = [...livePorts, 'tap100i0'].map((name) => ({ name }));
  lab.responses[LIVE_PORTS] = [{ name: 'vmbr1', vlan_filtering: 0, ports }];
  return lab;
}

function failing(lab, status) {
  const reason = { 403: 'Permission check failed (/sdn/zones/localnetwork, SDN.Audit)', 501: "Method 'GET' not implemented" };
  lab.fails = ({ path }) => (path.endsWith('/bridges') ? { status, reason: reason[status] ?? 'no' } : undefined);
  return lab;
}

async function alarmsOf(lab) {
  const { text, viewData } = await lab.ask('check_health', { area: ['network'] });
  const alarms = rows(viewData, 'details').filter(({ severity }) => severity !== 'info');
  return alarms.map((alarm) => ({ ...alarm, mayBeStale: text.includes(STALE) }));
}

const downNic = { iface: 'eno3', type: 'eth', exists: 1 };
const bond = { iface: 'bond0', type: 'bond', slaves: 'eno2', ...UP };
const vlan = { iface: 'vlan20', type: 'vlan', 'vlan-raw-device': 'eno2', ...UP };
const withAltName = { iface: 'eno3', type: 'eth', active: 1, exists: 1, altnames: ['enp3s0'] };
const on = (ports) => ({ bridge_ports: ports });

test.each([
  ['a NIC that is back', labWith(['eno9'], LOST_PORT)],
  ['a bond', labWith(['bond0'], on('bond0'), bond)],
  ['a VLAN', labWith(['vlan20'], on('vlan20'), vlan)],
  ['an alternative name', labWith(['eno3'], on('enp3s0'), withAltName)],
  ['a VLAN of an alternative name', labWith(['eno3.5'], on('enp3s0.5'), withAltName)],
  ['no port', labWith([], on('none'))],
  ['a pattern or a tunnel', labWith([], on('regex veth.* vxlan5'))],
  ['a bridge that is off on purpose', labWith([], { active: 0, autostart: 0 })],
  [
    'a pending port',
    Object.assign(labWith(['eno2'], on('eno3'), downNic), {
      networkChanges: '@@ -9,7 +9,7 @@\n iface vmbr1 inet manual\n-\tbridge-ports eno2\n+\tbridge-ports eno3',
    }),
  ],
])('%s is no lost port', async (_, lab) => {
  expect((await alarmsOf(lab)).filter(({ check }) => check.startsWith('PVE-W'))).toEqual([]);
});

test.each([
  ['a NIC that has vanished', labWith([]), 'PVE-W06 critical', false],
  ['a VLAN that has vanished', labWith([], on('vlan20'), vlan), 'PVE-W06 critical', false],
  ['a NIC that both lack', labWith([], LOST_PORT), 'PVE-W06 critical', false],
  ['a NIC that is attached but down', labWith(['eno3'], on('eno3'), downNic), 'PVE-W06 critical', true],
  ['a wrong name that was never applied', labWith(['eno2'], LOST_PORT), 'PVE-W06 warning', false],
  ["a lost NIC beside SDN's link", labWith(['pr_lan']), 'PVE-W06 critical', false],
  ['a bond that is down', labWith([], on('bond0'), { ...bond, active: 0 }), 'PVE-W04 warning', true],
  ['a bridge that is down', labWith([], { active: 0 }), 'PVE-W04 warning', true],
  ['a missing NIC that nothing confirms', failing(labWith([], LOST_PORT), 501), 'PVE-W06 critical', true],
])('%s raises one alarm', async (_, lab, alarm, mayBeStale) => {
  const alarms = await alarmsOf(lab);
  expect(alarms.map((found) => [`${found.check} ${found.severity}`, found.mayBeStale])).toEqual([[alarm, mayBeStale]]);
});

test('a row of several alarms says once that they can outlast a repair', async () => {
  const lab = failing(labWith([], LOST_PORT, { iface: 'vmbr2', type: 'bridge', bridge_ports: 'eno8', ...UP }), 501);
  lab.guests[1].config.net0 = 'name=eth0,bridge=vmbr2';
  const { text } = await lab.ask('check_health');
  const row = text.split('\n').find((line) => line.includes('PVE-W06'));
  expect(row).toMatch(/eno9.*eno8/);
  expect(row.split(STALE)).toHaveLength(2);
});

test('list_node_network shows the same loss', async () => {
  const { viewData } = await labWith([]).ask('list_node_network', { node: 'pve1' });
  expect(rows(viewData, 'interfaces').filter(({ problem }) => problem)).toMatchObject([{ iface: 'vmbr1' }]);
});

test.each([403, 500, 501])('status %s is no news', async (status) => {
  const ask = async (lab) => (await lab.ask('check_health', { area: ['network'] })).text;
  expect(await ask(failing(labWith([]), status))).toBe(await ask(labWith(['eno2'])));
});

test("ports that aren't a list are no loss", async () => {
  const lab = labWith([]);
  lab.responses[LIVE_PORTS][0].ports = 'eno2';
  expect(await alarmsOf(lab)).toEqual([]);
});

test("the mail says that the list's alarm can outlast a repair", async () => {
  const checks = healthChecks.filter(({ id }) => id === 'PVE-W06');
  const changes = changesAfter(checks, await networkOf(labWith(['eno2'])))(await networkOf(failing(labWith([], LOST_PORT), 501)));
  expect(JSON.stringify(changes)).toContain(STALE);
});

test("a busy pvedaemon doesn't hold up the answer", async () => {
  const lab = labWith(['eno2']);
  lab.takes = ({ path }) => (path.endsWith('/bridges') ? 60_000 : 0);
  const { ms, text } = await lab.ask('list_node_network', { node: 'pve1' });
  expect(ms).toBeLessThan(3_000);
  expect(linesOf(text, 'Problem')).toEqual([]);
});

test('a kernel that never answers costs two of the three workers at most, in a week of daily checks', async () => {
  const lab = await openWorkers();
  lab.hang(/pve1.*localnetwork\/bridges/);
  for (let day = 0; day < 7; day += 1) {
    await lab.lose('sdn/zones/{zone}/bridges', { zone: 'localnetwork' });
    lab.skip(86_400);
  }
  expect(lab.held()).toBe(2);
});

async function networkOf(lab) {
  const { clock, runtime } = lab.start();
  const { data } = await clock.run(readNetworkWithLivePorts(createCall(runtime.session()), 'pve1'));
  await clock.run(runtime.close());
  return { networks: new Map([['pve1', data]]) };
}

function withoutSdnAudit(lab) {
  lab.privileges = [...lab.privileges.filter((name) => name !== 'SDN.Audit'), 'SDN.Use'];
  return lab;
}

function withoutBridgeInKernel(lab) {
  lab.responses[LIVE_PORTS] = [{ name: 'vmbr1', vlan_filtering: null, ports: [] }];
  return lab;
}

test.each([
  ['the kernel has it again', labWith(['eno2']), true],
  ['the request fails', failing(labWith([]), 500), false],
  ['the request is refused despite the privilege', failing(labWith([]), 403), false],
  ['the kernel has lost the whole bridge', withoutBridgeInKernel(labWith([])), false],
  ['the list is all that this node has', failing(labWith([]), 501), true],
  ['the list is all that this token has', failing(withoutSdnAudit(labWith([])), 403), true],
])('if %s, a report knows whether a lost port is back', async (_, lab, isResolved) => {
  const checks = healthChecks.filter(({ id }) => id === 'PVE-W06');
  const changes = changesAfter(checks, await networkOf(labWith([])))(await networkOf(lab));
  expect(changes.some(({ kind }) => kind === 'resolved')).toBe(isResolved);
});

test("a token that is limited to a pool learns no other guest from the kernel's ports", async () => {
  // The inventory lists only the pool's guests, but the kernel's ports are those of all.
  const lab = labWith(['tap777i0', 'veth777i1', 'fwpr777p2', 'fwln777o3']);
  lab.responses[LIVE_PORTS][0].ports.push({ name: 'renamed777', vmid: '777', index: 'net4' });
  const granted = { '/pool/team': { 'VM.Audit': 1 }, '/vms/100': { 'VM.Audit': 1 } };
  const grantedAt = (path) => (path.startsWith('/sdn') ? { 'SDN.Audit': 1 } : (granted[path] ?? {}));
  lab.responses['/access/permissions'] = ({ query: { path } }) =>
    path === undefined ? { ...granted, '/sdn': grantedAt('/sdn') } : { [path]: grantedAt(path) };
  const { networks } = await networkOf(lab);
  expect(networks.get('pve1').livePorts).toEqual(new Map([['vmbr1', []]]));
  for (const [tool, args] of [
    ['check_health', { area: ['network'] }],
    ['list_node_network', {}],
    ['get_guest_network', { vmid: 100 }],
  ]) {
    const { text, viewData, sent } = await lab.ask(tool, args);
    expect(sent.map(({ template }) => template)).toContain(LIVE_PORTS);
    expect(text + JSON.stringify(viewData)).not.toContain('777');
  }
});

test.each([
  ['check_health', { area: ['network'] }, true],
  ['check_health', { check: ['W05'] }, true],
  ['check_health', {}, false],
  ['check_health', { check: ['W01'] }, false],
])('%s %j says where a pulled cable shows: %s', async (tool, args, isSaid) => {
  const { text } = await healthyLab().ask(tool, args);
  expect(linesOf(text, 'Note').join().includes('ip -br link')).toBe(isSaid);
});
