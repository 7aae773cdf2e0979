/** Check Q13, from the nodes' journals to the finding. pve1 and pve2 have two links, and pve3 is switched off. */
import type { JournalRow } from 'fake-proxmox/world/journal.ts';
import { expect, test } from 'vitest';
import { connectionsOf, linksUp } from '../../../src/health/cluster/link-states.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { digestOfRows, NOW, type Row } from '../../support/digest.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { knet, openStory, type Story } from '../../support/ha-story.ts';

const down = (ago: number, host: number, link: number) => knet(ago, `link: host: ${host} link: ${link} is down`);
const up = (ago: number, host: number, link: number) => knet(ago, `rx: host: ${host} link: ${link} is up`);
const joined = (ago: number, host: number, link: number) =>
  knet(ago, `link: Resetting MTU for link ${link} because host ${host} joined`);
const starts = (ago: number): JournalRow => [ago, 'corosync[1240]:   [MAIN  ] Corosync Cluster Engine 3.1.9 starting up', 5];

async function q13(story: Story) {
  const { findings = [], incomplete_checks = [] } = await (await openStory(story)).ask('check_health', { check: 'Q13' });
  return { on: findings.flatMap(({ on }) => on).map((one) => one.split(' ')[0]), isComplete: incomplete_checks.length === 0 };
}

const bothUp = [joined(9_000, 2, 0), joined(9_000, 2, 1)];

test.each([
  ['went down and stayed down', { pve1: [...bothUp, down(900, 2, 1)] }, ['pve1', 'pve2']],
  ['went down before the last day', { pve1: [joined(1.9 * DAY, 2, 0), down(1.5 * DAY, 2, 1)] }, ['pve1', 'pve2']],
  ['never came up after a boot', { pve2: [starts(900), up(890, 1, 1)] }, ['pve1', 'pve2']],
  [
    'flapped within a minute, and ended down',
    { pve1: [...bothUp, down(899, 2, 1), up(895, 2, 1), down(890, 2, 1)] },
    ['pve1', 'pve2'],
  ],
  ['flapped and came back', { pve1: [...bothUp, down(899, 2, 1), up(895, 2, 1), down(890, 2, 1), up(885, 2, 1)] }, []],
  ['came back without "is up"', { pve1: [...bothUp, down(900, 2, 0), joined(600, 2, 0)] }, []],
  ['came back, as only the other end logged', { pve1: [...bothUp, down(900, 2, 0)], pve2: [up(600, 1, 0)] }, []],
  ['leads to a node that is switched off', { pve1: [...bothUp, down(900, 3, 0)], pve2: [down(900, 3, 0)] }, []],
])('a link that %s', async (_, journals, on) => {
  expect(await q13({ journals })).toEqual({ on, isComplete: true });
});

test.each<[string, Story]>([
  ['the journal is too short', {}],
  ['the token lacks Sys.Syslog', { role: 'auditor', journals: { pve1: bothUp } }],
  ['all links of a member seem down', { journals: { pve1: [down(900, 2, 0), down(900, 2, 1)] } }],
])('links are neither down nor fine if %s', async (_, story) => {
  expect(await q13(story)).toEqual({ on: [], isComplete: false });
});

const member = (nodeId: number, links = [0, 1]) => ({
  node: `n${nodeId}`,
  nodeId,
  votes: 1,
  links: new Map(links.map((link) => [link, `10.0.${link}.${nodeId}`])),
});
const THREE = [member(1), member(2), member(3)];
const journalOf = (rows: readonly Row[], skippedUntil?: number) => ({ cluster: digestOfRows(rows).cluster, skippedUntil });

test('the node that reaches nobody over a link gets the one finding', () => {
  const links = connectionsOf(THREE, new Map([['n3', journalOf([starts(900), up(890, 1, 1), up(890, 2, 1)])]]));
  expect(findingsOf('Q13', { links })).toMatchObject([{ on: { node: 'n3' }, fault: 'link 0' }]);
  expect(linksUp(links)).toEqual([
    ['n1', []],
    ['n2', []],
    ['n3', [1]],
  ]);
});

test('a link may have come back within a flood that was skipped', () => {
  const statesAfter = (skippedUntil: number) =>
    connectionsOf(THREE.slice(0, 2), new Map([['n1', journalOf([down(900, 2, 0)], skippedUntil)]])).map(({ state }) => state);
  expect([statesAfter(NOW - 1_000)[0], statesAfter(NOW - 500)[0]]).toEqual(['down', 'unknown']);
});

test("what corosync logged before it was restarted doesn't count", () => {
  expect(digestOfRows([down(900, 2, 0), starts(600), up(590, 2, 1)]).cluster.links).toMatchObject([{ peer: 2, link: 1 }]);
});

test("a member's only link is up, whatever the journal says", () => {
  expect(connectionsOf([member(1, [0]), member(2, [0])], new Map())).toMatchObject([{ state: 'up' }]);
});

test.each([
  ['logs', true],
  ['auditor', false],
] as const)('the overview leaves the links to check_health only if that can read them: %s', async (role, isLeft) => {
  const { notes = [] } = await (await openStory({ role })).ask('get_cluster_overview');
  expect(notes.some((note) => /^Not checked\b.*corosync.*\(left to check_health\)/.test(note))).toBe(isLeft);
});

test("the node that has lost most peers gets the finding, even if some journals weren't read", () => {
  const journals = new Map(['n1', 'n2'].map((node) => [node, journalOf([down(900, 4, 0)])]));
  const links = connectionsOf([...THREE, member(4)], journals);
  expect(findingsOf('Q13', { links })).toMatchObject([{ on: { node: 'n4' } }]);
});

test("one node's check asks the other end of a link that seems down", async () => {
  const story = await openStory({ journals: { pve1: [...bothUp, down(900, 2, 0)], pve2: [up(600, 1, 0)] } });
  expect((await story.ask('check_health', { check: 'Q13', node: 'pve1' })).findings ?? []).toEqual([]);
});

test("the links to a node that has gone offline aren't judged", async () => {
  const story = await openStory({ journals: { pve1: [...bothUp, down(900, 2, 0)] } });
  for (const node of story.world.nodes) Object.assign(node, { online: node.node !== 'pve2' });
  expect((await story.ask('check_health', { check: 'Q13' })).findings ?? []).toEqual([]);
});
