import { expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { modelFrom, nodeRule, type SmallCluster, type SmallGuest } from '../../../test/support/small-cluster.ts';
import { parseBackupJobs } from '../../pve/backups/read-jobs.ts';
import { dependentObjects } from './impact.ts';
import { unseenServersNote } from './lost-storages.ts';
import { predictNodeLoss } from './node-loss.ts';
import { planReboot } from './reboot.ts';
import type { ShutdownPolicy } from './reboot-actions.ts';

const NODE = '192.0.2.11';
const GUEST = '192.0.2.50';
const user = (node: string, rest: SmallGuest = {}): SmallGuest => ({ node, config: { onboot: 1, scsi0: 'share:a' }, ...rest });
const nas = (config = {}): SmallGuest => ({ config: { onboot: 1, ipconfig0: `ip=${GUEST}/24`, ...config } });
const cluster = (server: string, guests: Record<number, SmallGuest>): SmallCluster => ({
  nodes: { n1: { vmbr0: { cidr: `${NODE}/24` } }, n2: {}, n3: {} },
  storages: [{ storage: 'share', type: 'nfs', shared: 1, server, content: 'images,backup' }],
  guests,
});
const reboot = (given: SmallCluster, policy: ShutdownPolicy = 'conditional') =>
  planReboot({ model: modelFrom(given), node: 'n1', policy, findings: [] });

test.each<[string, string, SmallGuest, string]>([
  ['the node', NODE, nas(), 'no'],
  ['a guest of the node', GUEST, nas(), 'no'],
  ['a guest that HA restarts', GUEST, { ...nas(), ha: 'started' }, 'unknown'],
  ['a guest with that name', 'g101.example.com', nas(), 'unknown'],
  ['a guest of another node', GUEST, { ...nas(), node: 'n2' }, 'yes'],
  ['another machine', '192.0.2.99', nas(), 'yes'],
])('recovery with a storage served by %s', (_name, server, other, verdict) => {
  const model = modelFrom(cluster(server, { 100: user('n1', { ha: 'started' }), 101: other }));
  expect(predictNodeLoss(model, 'n1').recoveries[0]?.verdict).toBe(verdict);
});

test.each<[string, string, SmallGuest, string, ShutdownPolicy?]>([
  ['the node', NODE, nas(), 'no'],
  ['a guest', GUEST, nas(), 'no'],
  ['a guest with that name', 'g101', nas(), 'unknown'],
  ['a guest that HA moves away', GUEST, { ...nas(), ha: 'started' }, 'yes', 'migrate'],
  ['another machine', '192.0.2.99', nas(), 'yes'],
])("a reboot, if another node's guest has a disk served by %s", (_name, server, other, verdict, policy) => {
  expect(reboot(cluster(server, { 100: user('n2'), 101: other }), policy).verdict).toBe(verdict);
});

test.each<[string, SmallGuest, string]>([
  [NODE, nas(), 'shut down'],
  [GUEST, nas({ hostpci0: '01:00' }), 'shut down'],
  [GUEST, nas(), 'migrate live'],
])('a guest is moved only if the server of its storage can stay up, case %#', (server, other, action) => {
  const { steps } = reboot(cluster(server, { 100: user('n1'), 101: other }));
  expect(steps.find(({ guest }) => guest.vmid === 100)?.action).toBe(action);
});

test('that server also stays up if maintenance mode moves it', () => {
  const guests = { 100: user('n1'), 101: { ...nas(), ha: 'started' } };
  const { steps } = reboot({ ...cluster(GUEST, guests), rules: [nodeRule('vm:101', 'n1')] });
  expect(steps.map(({ action }) => action)).toEqual(['migrate live', 'maintenance mode']);
});

test("the tools name the storage and the other nodes' guests on it", async () => {
  const given = cluster(NODE, { 100: user('n2'), 102: { node: 'n2' } });
  const ask = async (tool: string, args: Record<string, unknown>) => (await askSmall(given, tool, args)).structured;
  expect(await ask('search_inventory', { depends_on: 'node:n1' })).toMatchObject({
    dependents: [
      { kind: 'guest', id: '100', node: 'n2' },
      { kind: 'storage', id: 'share' },
    ],
  });
  expect(await ask('get_node_status', { node: 'n1', sections: ['reboot'] })).toMatchObject({
    reboot: { safe: 'no', stalled_guests: ['100'] },
  });
  expect(JSON.stringify(await ask('search_inventory', { depends_on: 'storage:share' }))).toContain(`served by n1 (${NODE})`);
});

test.each([
  [undefined, [], true],
  [['192.0.2.99'], [], false],
  [[GUEST], ['share'], false],
])('a VM that reports the addresses %j takes down %j, and leaves a doubt: %s', (addresses, storages, isInDoubt) => {
  const model = modelFrom(cluster(GUEST, { 101: {} }), { guestAddresses: addresses && new Map([[101, addresses]]) });
  expect(predictNodeLoss(model, 'n1').lostStorages.map(({ storage }) => storage)).toEqual(storages);
  expect(unseenServersNote(model, 'n1') !== undefined).toBe(isInDoubt);
});

test('a backup job depends on the node that serves its storage', () => {
  const loss = predictNodeLoss(modelFrom(cluster(NODE, {})), 'n1');
  const jobs = parseBackupJobs([
    { id: 'to-share', storage: 'share' },
    { id: 'to-nas', storage: 'nas' },
  ]);
  const rows = dependentObjects({ target: { kind: 'node', id: 'n1' }, inventory: loss.model.facts.inventory, loss, jobs });
  expect(rows.filter(({ kind }) => kind === 'backup job').map(({ id }) => id)).toEqual(['to-share']);
});
