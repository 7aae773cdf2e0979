import type { FactData } from '../../../src/health/all-facts.ts';
import { guest, iface, node } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

type Quorum = FactData['quorum'];
const leftBehind = (vmid: number) => guest(vmid, { node: 'old', status: 'unknown', isOnFormerNode: true });
const links = (...numbers: number[]) => new Map(numbers.map((n) => [n, `10.0.${n}.1`]));
const corosync = (name: string, part: Partial<Quorum['nodes'][number]> = {}) => ({
  node: name,
  nodeId: 1,
  votes: 1,
  links: links(0, 1),
  ...part,
});
const quorum = (nodes: Quorum['nodes'], votes?: Quorum['votes'], qdevice?: Quorum['qdevice']): Quorum => ({
  nodes,
  votes,
  qdevice,
});
const votes = (expected: number, present: number) => ({
  expected,
  present,
  needed: Math.floor(expected / 2) + 1,
  qdevice: undefined,
});
const member = (name: string, online = true) => ({ node: name, online, local: false, ip: undefined, nodeId: undefined });
const membership = (quorate: boolean, names = ['n1', 'n2', 'n3']): FactData['membership'] => ({
  clustered: true,
  name: 'c',
  quorate,
  members: names.map((n) => member(n)),
});
const three = [corosync('n1'), corosync('n2'), corosync('n3')];
const arbiter = (state: string) => ({ state, algorithm: 'ffsplit', host: 'q', model: 'net' });
const two = three.slice(0, 2);
/** The states of n1's links to the two other nodes. Those reach each other on all of them. */
function connections(...states: FactData['links'][number]['state'][]): FactData['links'] {
  const [n1, n2, n3] = ['n1', 'n2', 'n3'].map((name) => corosync(name, { links: links(0, 1, 2) }));
  return states.flatMap((state, link) => [
    { link, ends: [n1, n2], state },
    { link, ends: [n1, n3], state },
    { link, ends: [n2, n3], state: 'up' },
  ]);
}
/** Node n1 answers at 10.0.0.1 and has these further addresses. */
const addressed = (cidrs: readonly string[], ip = '10.0.0.1', part: Parameters<typeof iface>[2] = {}) => ({
  membership: { ...membership(true), members: [{ ...member('n1'), local: true, ip }] },
  quorum: quorum([corosync('n1')]),
  networks: new Map([
    [
      'n1',
      {
        interfaces: ['10.0.0.1/24', ...cidrs].map((cidr, i) => iface(`eno${i}`, 'eth', { addresses: [cidr], ...part })),
        pending: undefined,
      },
    ],
  ]),
});

export const cases: Cases = {
  'PVE-Q01': {
    fires: { membership: membership(false) },
    on: ['cluster'],
    second: 'a cluster has one quorum',
    near: [
      { membership: membership(true) },
      { membership: { clustered: false, name: undefined, quorate: undefined, members: [member('n1')] } },
    ],
  },
  'PVE-Q02': {
    repaired: { nodes: [node('n1'), node('n2')] },
    fires: { nodes: [node('n1'), node('n2', { status: 'offline' })] },
    on: ['n2'],
    second: { nodes: [node('n1'), node('n2', { status: 'offline' }), node('n3', { status: 'offline' })] },
    // n3 reports no usage data, but still has its vote.
    near: [{ nodes: [node('n1'), node('n3', { reports: false })] }],
  },
  'PVE-Q14': {
    fires: { nodes: [node('n1')], guests: [leftBehind(100)] },
    on: ['100'],
    second: { nodes: [node('n1')], guests: [leftBehind(100), leftBehind(101)] },
    near: [{ nodes: [node('n1'), node('old', { status: 'offline' })], guests: [guest(100, { node: 'old', status: 'unknown' })] }],
    repaired: { nodes: [node('n1')], guests: [guest(100)] },
  },
  'PVE-Q03': {
    fires: { membership: membership(true), quorum: quorum(three, votes(3, 2)) },
    on: ['cluster'],
    second: 'a cluster has one quorum',
    near: [
      { membership: membership(true), quorum: quorum(three, votes(3, 3)) },
      { membership: membership(true), quorum: quorum(three, votes(5, 4)) },
      { membership: membership(true, ['n1', 'n2']), quorum: quorum([corosync('n1'), corosync('n2')], votes(2, 2)) },
    ],
  },
  'PVE-Q04': {
    fires: { quorum: quorum(two, votes(3, 2), arbiter('Connect failed')) },
    on: ['cluster'],
    second: 'a cluster has one QDevice',
    near: [{ quorum: quorum(three, votes(3, 3), arbiter('Connected')) }, { quorum: quorum(three, votes(3, 3)) }],
  },
  'PVE-Q05': {
    fires: { quorum: quorum([corosync('n1'), corosync('n2')]) },
    on: ['cluster'],
    second: 'a cluster has one quorum',
    near: [
      { quorum: quorum(three) },
      { quorum: quorum([corosync('n1'), corosync('n2')], votes(3, 3), arbiter('Connected')) },
      { quorum: quorum([]) },
      { quorum: { ...quorum(two), qdeviceUnread: true } },
    ],
  },
  'PVE-Q06': {
    fires: { quorum: quorum([corosync('n1', { votes: 2 }), corosync('n2')]) },
    on: ['n1'],
    near: [{ quorum: quorum(three) }],
  },
  'PVE-Q07': {
    fires: { quorum: quorum([corosync('n1'), corosync('n2', { links: links(0) })]) },
    on: ['n2'],
    second: { quorum: quorum([corosync('n1', { links: links(0, 1, 2) }), corosync('n2', { links: links(0) })]) },
    near: [{ quorum: quorum(three) }, { quorum: quorum(three.map((n) => ({ ...n, links: links(0) }))) }],
  },
  'PVE-Q08': {
    fires: { quorum: quorum(three.map((n) => ({ ...n, links: links(0) }))) },
    on: ['cluster'],
    near: [{ quorum: quorum(three) }, { quorum: quorum([corosync('n1', { links: links(0) })]) }],
  },
  'PVE-Q09': {
    fires: { membership: membership(true, ['n1', 'n2']), quorum: quorum(three) },
    on: ['cluster'],
    second: { membership: membership(true, ['n1']), quorum: quorum(three) },
    near: [
      { membership: membership(true), quorum: quorum(three) },
      { membership: membership(true, ['n1']), quorum: quorum([]) },
    ],
  },
  'PVE-Q10': {
    fires: { quorum: { ...quorum(two), tooFewVotes: votes(2, 1) } },
    on: ['cluster'],
    second: 'a cluster has one quorum',
    near: [{ quorum: quorum(two, votes(2, 1)) }, { quorum: { ...quorum(two), qdeviceUnread: true } }],
  },
  'PVE-Q11': {
    fires: addressed(['10.0.1.22/24']),
    on: ['n1'],
    // In the second, link 1 may run over a VPN.
    second: { ...addressed(['10.0.1.22/24', '10.0.2.22/24']), quorum: quorum([corosync('n1', { links: links(0, 1, 2) })]) },
    near: [addressed(['10.0.1.1/24']), addressed([]), addressed(['10.0.1.22/24', '10.0.1.1/24'])],
  },
  'PVE-Q12': {
    fires: addressed([], '192.168.1.5'),
    on: ['n1'],
    second: 'only the node that answers can be judged, and it has one name',
    near: [
      addressed([]),
      addressed([], '192.168.1.5', { method: 'dhcp' }),
      addressed([], '192.168.1.5', { options: ['post-up ip addr add 192.168.1.5/24 dev eno0'] }),
    ],
  },
  'PVE-Q13': {
    fires: { links: connections('down', 'up', 'up') },
    on: ['n1'],
    second: { links: connections('down', 'down', 'up') },
    near: [{ links: connections('up', 'up', 'up') }, { links: connections('unknown', 'up', 'up') }],
  },
};
