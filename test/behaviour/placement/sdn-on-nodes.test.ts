/** The SDN configuration reaches a node only when it is applied, or when a boot commits the changes that wait. */

import { expect, test } from 'vitest';
import { parseRelease } from '../../../src/api/release.ts';
import { failoverChecks } from '../../../src/health/ha/failover.ts';
import { describeZoneStatus } from '../../../src/models/dependencies/vnet-text.ts';
import { planReboot } from '../../../src/models/placement/reboot.ts';
import { mayLackVnet } from '../../../src/models/placement/reboot-effects.ts';
import { describeReboot } from '../../../src/tools/nodes/reboot-headline.ts';
import { rows } from '../../../src/view/answers.ts';
import { healthyLab } from '../../contract/agreement/planted-faults.ts';
import { factsOf } from '../../support/health-facts.ts';
import { useVnet } from '../../support/lab-networks.ts';
import { modelFrom, reviewFrom } from '../../support/small-cluster.ts';

function onVnet({ n2 = 'available', n3 = 'available', zone = {}, vnet = {}, guest = {} }) {
  return {
    nodes: { n1: {}, n2: { zoneStatus: n2 }, n3: { zoneStatus: n3 } },
    zones: [{ zone: 'lan', type: 'vlan', bridge: 'vmbr0', ...zone }],
    vnets: [{ vnet: 'office', zone: 'lan', tag: 20, ...vnet }],
    guests: { 100: { config: { onboot: 1, net0: 'virtio=BC:24:11:00:00:01,bridge=office' }, ...guest } },
  };
}

function reboot(cluster, { policy = 'conditional', release = '9.2.1' } = {}) {
  return planReboot({ model: modelFrom(cluster, { release: parseRelease(release) }), node: 'n1', policy, findings: [] });
}

const UNDER_HA = { ha: 'started' };

test.each([
  ['available', 'available', 'yes', 0],
  ['pending', 'available', 'risky', 0],
  ['pending', 'error', 'risky', 1],
  ['error', 'pending', 'risky', 1],
])('with the zone %s and %s on the other nodes, a recovery is %s, with %i warnings', (n2, n3, verdict, warnings) => {
  const placement = reviewFrom(onVnet({ n2, n3, guest: UNDER_HA }));
  expect(placement.recoveries).toMatchObject([{ verdict }]);
  expect(failoverChecks.find(({ id }) => id === 'PVE-H15').judge(factsOf({ placement }))).toHaveLength(warnings);
});

test("a reboot plan avoids a node that hasn't loaded the zone", () => {
  expect(reboot(onVnet({ n2: 'pending' })).steps).toMatchObject([{ action: 'migrate live', to: 'n3' }]);
});

test.each([
  ['conditional', 'migrate live', 'yes'],
  ['migrate', 'HA moves it', 'unknown'],
  ['failover', 'HA restarts it elsewhere', 'unknown'],
])('with the policy %s and only such nodes, the plan keeps the move and its risk', (policy, action, verdict) => {
  const plan = reboot(onVnet({ n2: 'pending', n3: 'pending', guest: UNDER_HA }), { policy });
  expect(plan).toMatchObject({ verdict, steps: [{ action, obstacles: [{ what: 'SDN' }] }] });
  expect(Object.values(describeReboot({ ...plan, tasks: [] })).join()).toContain('SDN');
});

test('another risk beside that one still rules the move out', () => {
  const target = { zoneStatus: 'pending', vmbr0: { active: 0 } };
  const cluster = { ...onVnet({}), nodes: { n1: {}, n2: target, n3: target } };
  expect(reboot(cluster).steps).toMatchObject([{ action: 'shut down' }]);
  expect(reboot(cluster).steps.map(mayLackVnet)).toEqual([false]);
});

const CONTAINER = { type: 'lxc', config: { onboot: 1, net0: 'name=eth0,bridge=office' } };
const PREFERS_N1 = { rule: 'home', type: 'node-affinity', resources: 'vm:100', nodes: 'n1:2,n2:1,n3:1' };

test.each([
  ['migrate offline', CONTAINER, []],
  ['maintenance mode', UNDER_HA, [PREFERS_N1]],
])('the step "%s" keeps that risk too', (action, guest, rules) => {
  const { steps } = reboot({ ...onVnet({ n2: 'pending', n3: 'pending', guest }), rules });
  expect(steps).toMatchObject([{ action }]);
  expect(steps.map(mayLackVnet)).toEqual([true]);
});

test("a reboot plan says if the node itself hasn't loaded a zone", async () => {
  const lab = healthyLab();
  useVnet(lab, { zone: { status: 'pending' } });
  const { viewData } = await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] });
  expect(rows(viewData, 'reboot_findings')).toMatchObject([{ id: 'PVE-W03' }]);
});

test("a zone's status is that on the guest's own node", () => {
  const { inventory } = modelFrom(onVnet({ n2: 'error' })).facts;
  const statuses = ['n1', 'n2'].map((node) => describeZoneStatus({ id: 'lan', nodes: [] }, node, inventory));
  expect(statuses).toEqual(['available', 'error']);
});

test('a migration goes by the applied zone', () => {
  const zone = { nodes: 'n1', state: 'changed', pending: { nodes: 'n1,n2,n3' } };
  expect(reboot(onVnet({ zone })).steps).toMatchObject([{ action: 'shut down' }]);
});

test.each([
  [{ vnet: { state: 'deleted' } }, '8.4.7', false],
  [{ vnet: { state: 'deleted' } }, '8.4.6', true],
  [{ vnet: { state: 'new' } }, '9.0.3', true],
  [{ vnet: { state: 'new' } }, '8.3.1', false],
  [{ zone: { state: 'changed', pending: { nodes: 'n2' } } }, '9.0.3', false],
])('with %j on %s, the guest starts at boot: %s', (sdn, release, starts) => {
  expect(reboot(onVnet(sdn), { release }).verdict).toBe(starts ? 'yes' : 'no');
  expect(reboot(onVnet({ ...sdn, guest: { status: 'stopped' } }), { release }).steps).toHaveLength(Number(starts));
});

test.each([
  ['9.2.11', ['PVE-W02']],
  ['8.4.6', []],
])('on %s, waiting SDN changes add %j to a reboot plan', async (version, ids) => {
  const lab = healthyLab();
  useVnet(lab, { vnet: { state: 'changed', pending: { tag: 30 } } });
  lab.responses['/version'] = { version };
  const { viewData } = await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] });
  expect(rows(viewData, 'reboot_findings').map(({ id }) => id)).toEqual(ids);
});
