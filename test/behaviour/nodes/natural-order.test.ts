/** pve2 comes before pve10, except where we predict what Proxmox VE does. */

import { expect, test } from 'vitest';
import { compareNatural } from '../../../src/answer/sort-key.ts';
import { narrowToBundleNode } from '../../../src/models/placement/ha-rules.ts';
import { distributeGuests } from '../../../src/models/placement/spread.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB, modelFrom } from '../../support/small-cluster.ts';

const NODES = ['pve1', 'pve2', 'pve10'];

function createLab() {
  const lab = Object.assign(new HomeLab(), { nodes: NODES.toSorted(), rootUsed: 89 * GIB });
  for (const [index, node] of lab.nodes.entries()) lab.addGuest(100 + index, { row: { node } });
  return lab;
}

const nodesIn = (data) => [...new Set(JSON.stringify(data).match(/pve\d+/g))];

test.each([
  ['list_nodes', {}, 'nodes'],
  ['list_node_network', {}, 'interfaces'],
  ['check_capacity', {}, 'storages'],
  ['list_storage', {}, 'storages'],
  ['list_guests', { by: 'node' }, 'groups'],
  ['search_inventory', { query: 'pve' }, 'found'],
  ['get_cluster_overview', {}, 'nodes'],
  ['check_health', { area: ['nodes'] }, 'findings'],
])('%s %j sorts its %s', async (tool, args, table) => {
  const { structured } = await createLab().ask(tool, args, { form: 'structured' });
  expect(nodesIn(structured[table])).toEqual(NODES);
});

test('so do a sentence, and the page after a cursor', async () => {
  const lab = Object.assign(createLab(), { offlineNodes: ['pve10', 'pve2'] });
  const ask = async (args) => (await lab.ask('list_nodes', args, { form: 'structured' })).structured;
  const { summary, cursor } = await ask({ limit: 2 });
  expect(nodesIn(summary).filter((node) => node !== 'pve1')).toEqual(['pve2', 'pve10']);
  expect(nodesIn((await ask({ cursor })).nodes)).toEqual(['pve10']);
});

test('every number in a name counts, whatever zeros lead it', () => {
  const names = ['r0', 'r2-n09', 'r2-n10', 'r003', 'r10-n1'];
  expect(names.toReversed().sort(compareNatural)).toEqual(names);
});

test('HA breaks a tie in the order of plain text', () => {
  const model = modelFrom({ nodes: { n1: {}, n2: {}, n10: {} }, guests: { 100: { ha: 'started' } } });
  expect(distributeGuests(model, 'n1').get(100)).toMatchObject({ options: ['n2', 'n10'], node: 'n10' });
  const nodeOf = (sid) => ({ 'vm:101': 'n2', 'vm:102': 'n10' })[sid];
  expect(narrowToBundleNode({ together: ['vm:101', 'vm:102'] }, ['n2', 'n10'], nodeOf)).toEqual(['n10']);
});

test('of two nodes with different MTUs, the finding stays on the one that earlier releases saved', async () => {
  const lab = Object.assign(new HomeLab(), { nodes: NODES, offlineNodes: ['pve1'] });
  lab.responses['/nodes/{node}/network'] = ({ node }) => [
    { iface: 'eno1', type: 'eth', active: 1, exists: 1, cidr: `10.0.0.1${node.at(-1)}/24`, mtu: node === 'pve2' ? 9000 : 1500 },
  ];
  const { structured } = await lab.ask('check_health', { check: ['W09'] }, { form: 'structured' });
  expect(structured.findings.flatMap(({ on }) => on)).toEqual(['pve10 eno1']);
});
