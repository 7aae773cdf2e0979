import type { FactData } from '../../../src/health/all-facts.ts';
import { guest, HOUR, ha, haRule, NOW, node, task } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

type Quorum = FactData['quorum'];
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
const three = [corosync('n1'), corosync('n2'), corosync('n3')];
const lrm = (name: string, heartbeat: number) => ({ role: 'lrm' as const, node: name, status: 'active', heartbeat });
const master = (heartbeat: number) => ({ role: 'master' as const, node: 'n1', status: 'active', heartbeat });
const STARTED = { 'vm:100': 'started' };
const stopped = [guest(100, { status: 'stopped' })];
const online = [node('n1'), node('n2')];
const stranded = (...more: ReturnType<typeof haRule>[]) => ({
  ha: ha(
    { 'vm:100': 'started', 'vm:101': 'started', 'vm:102': 'started' },
    {
      group: 'g',
      groups: [{ group: 'g', nodes: ['n9'], restricted: true, noFailback: false, comment: undefined }],
      rules: [
        haRule('pinned', { nodes: ['n9:2'] }),
        haRule('apart', {
          type: 'resource-affinity',
          affinity: 'apart',
          nodes: [],
          strict: undefined,
          resources: ['vm:100', 'vm:101', 'vm:102'],
        }),
        ...more,
      ],
    },
  ),
  nodes: online,
});

export const cases: Cases = {
  'PVE-H01': {
    fires: { ha: ha({ 'vm:100': 'error' }) },
    on: ['vm:100'],
    second: { ha: ha({ 'vm:100': 'error', 'vm:101': 'error' }) },
    near: [{ ha: ha({ 'vm:100': 'started', 'vm:101': 'stopped' }) }],
  },
  'PVE-H02': {
    fires: { ha: ha({ 'vm:100': 'fence', 'vm:101': 'recovery' }) },
    on: ['vm:100', 'vm:101'],
    second: { ha: ha({ 'vm:100': 'fence', 'vm:101': 'recovery', 'vm:102': 'fence' }) },
    near: [{ ha: ha({ 'vm:100': 'migrate' }) }],
  },
  'PVE-H03': {
    repaired: { ha: ha({}) },
    fires: { ha: ha({ 'vm:100': 'not found' }) },
    on: ['vm:100'],
    near: [{ ha: ha({ 'vm:100': 'queued' }) }],
  },
  'PVE-H04': {
    fires: { ha: ha(STARTED, { managers: [lrm('n1', NOW - 2 * HOUR)] }), nodes: online },
    on: ['n1'],
    second: { ha: ha(STARTED, { managers: [lrm('n1', NOW - 2 * HOUR), lrm('n2', NOW - HOUR)] }), nodes: online },
    near: [
      { ha: ha({}, { managers: [lrm('n1', NOW - 2 * HOUR)] }), nodes: online },
      { ha: ha(STARTED, { managers: [lrm('n1', NOW - 60)] }), nodes: online },
      { ha: ha(STARTED, { managers: [lrm('n1', NOW - 2 * HOUR)] }), nodes: [node('n1', { status: 'offline' })] },
    ],
  },
  'PVE-H05': {
    fires: { ha: ha({ 'vm:100': 'started' }, { managers: [master(NOW - HOUR)] }) },
    on: ['n1'],
    second: 'a cluster has one master',
    near: [{ ha: ha({ 'vm:100': 'started' }, { managers: [master(NOW - 10)] }) }, { ha: ha({}, { managers: [] }) }],
  },
  'PVE-H06': {
    fires: { ha: ha({ 'vm:100': 'started' }, { armed: 'disarmed' }) },
    on: ['cluster'],
    second: 'fencing is armed for the whole cluster',
    near: [
      { ha: ha({ 'vm:100': 'started' }, { armed: 'armed' }) },
      { ha: ha({}, { armed: 'standby' }) },
      { ha: ha({ 'vm:100': 'started' }) },
    ],
  },
  'PVE-H07': {
    fires: stranded(),
    on: ['group g', 'rule apart', 'rule pinned'],
    second: stranded(haRule('also pinned', { nodes: ['n8'] })),
    near: [
      {
        ha: ha(
          { 'vm:100': 'started', 'vm:101': 'started' },
          {
            rules: [
              haRule('off', { nodes: ['n9'], enabled: false }),
              haRule('soft', { nodes: ['n9'], strict: false }),
              haRule('one up', { nodes: ['n9', 'n1:1'] }),
              haRule('two apart', { type: 'resource-affinity', affinity: 'apart', resources: ['vm:100', 'vm:101'] }),
              haRule('unmanaged', { nodes: ['n9'], resources: ['vm:999'] }),
            ],
          },
        ),
        nodes: online,
      },
    ],
  },
  'PVE-H08': {
    fires: { ha: ha({}, { rules: [haRule('a', { errors: ['twice'] })] }) },
    on: ['rule a'],
    second: { ha: ha({}, { rules: [haRule('a', { errors: ['twice'] }), haRule('b', { errors: ['twice'] })] }) },
    near: [{ ha: ha({}, { rules: [haRule('a')] }) }, { ha: ha({}) }],
  },
  'PVE-H09': {
    fires: { ha: ha({ 'vm:100': 'started' }, { rules: [haRule('a', { resources: ['vm:100', 'vm:101'] })] }) },
    on: ['rule a'],
    near: [{ ha: ha({ 'vm:100': 'started' }, { rules: [haRule('a'), haRule('b', { enabled: false, resources: ['vm:9'] })] }) }],
  },
  'PVE-H10': {
    fires: { ha: ha({ 'vm:100': 'starting' }), guests: stopped },
    on: ['vm:100'],
    second: { ha: ha({ 'vm:100': 'starting', 'vm:101': 'starting' }), guests: [...stopped, guest(101, { status: 'stopped' })] },
    near: [
      { ha: ha({ 'vm:100': 'stopped' }, { requested: 'stopped' }), guests: stopped },
      { ha: ha({ 'vm:100': 'starting' }), guests: [guest(100, { status: 'running' })] },
      { ha: ha({ 'vm:100': 'starting' }), guests: stopped, running: [task('qmstart', { id: '100' })] },
    ],
  },
  'PVE-H11': {
    fires: { nodes: [node('n1', { haState: 'maintenance' })] },
    on: ['n1'],
    near: [{ nodes: [node('n1', { haState: 'online' }), node('n2')] }],
  },
  'PVE-H12': {
    fires: { ha: ha({ 'vm:100': 'started' }), quorum: quorum([corosync('n1'), corosync('n2')], votes(2, 2)) },
    on: ['cluster'],
    second: 'a cluster has one quorum',
    near: [
      { ha: ha({ 'vm:100': 'started' }), quorum: quorum(three, votes(3, 3)) },
      { ha: ha({}), quorum: quorum([corosync('n1'), corosync('n2')], votes(2, 2)) },
      { ha: ha({ 'vm:100': 'started' }), quorum: quorum([]) },
    ],
  },
};
