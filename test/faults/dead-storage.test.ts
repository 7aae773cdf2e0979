/** For about five minutes after an NFS server has died, the inventory still calls its storage available. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createConnection } from '../../src/api/connection.ts';
import { createSession } from '../../src/api/session.ts';
import { examine } from '../../src/health/run/examine.ts';
import { selectChecks } from '../../src/health/run/select-checks.ts';
import { createCall } from '../../src/pve/api/call.ts';
import { endpoints } from '../../src/pve/api/endpoints.ts';
import { pve } from '../../src/pve/api/product.ts';
import { routeOf } from '../../src/pve/api/routes.ts';
import { parseInventory } from '../../src/pve/inventory/parse-inventory.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { systemClock } from '../../src/util/time/clock.ts';
import { scopeOf } from '../support/health-facts.ts';
import { jobOf } from '../support/node-workers.ts';
import { clusterAt } from '../support/small-server.ts';
import { toolNamed } from '../support/tool-named.ts';

beforeEach(() => void vi.useFakeTimers().setTimerTickMode('nextTimerAsync'));
afterEach(() => void vi.useRealTimers());

/** `hangs`: a request that touches it times out. `fails`: the node notices at once. `known`: the inventory has noticed too. */
type State = 'fine' | 'hangs' | 'fails' | 'known';

/**
 * One node with a local storage and the given NFS storages. Those named `vm…` hold disks, the others backups.
 *
 * @param msFor how long the node takes for a path
 */
function nodeWith(shared: Readonly<Record<string, State>>, msFor = (_path: string) => 0) {
  const states = Object.entries<State>({ local: 'fine', ...shared });
  const rows = states.map(([storage, state]) => ({
    ...{ storage, node: 'n1', shared: Number(storage !== 'local'), content: storage.startsWith('vm') ? 'images' : 'backup' },
    ...{ plugintype: storage === 'local' ? 'dir' : 'nfs', disk: 1, maxdisk: 10, avail: 9, active: Number(state === 'fine') },
    status: state === 'known' ? 'unknown' : 'available',
  }));
  const resources = [
    { type: 'node', node: 'n1', status: 'online', maxmem: 1, disk: 1, maxdisk: 10 },
    ...rows.map((row) => ({ ...row, type: 'storage' })),
  ];
  const workers = { held: 0, most: 0 };
  const call = callTo(async (path, storage, query) => {
    if (path.startsWith('/nodes') && msFor(path) > 0) await new Promise((resolve) => setTimeout(resolve, msFor(path)));
    const touches = /\/storage(?:\/\{storage\}\/(?:content|prunebackups))?$/.test(path) && path.startsWith('/nodes');
    if (touches && states.some(([name, state]) => (storage ?? name) === name && state === 'hangs')) {
      workers.held += 1;
      workers.most = Math.max(workers.most, workers.held);
      await new Promise(() => undefined);
    }
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    if (path === '/access/roles') return [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }];
    if (path === '/access/acl') return [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }];
    if (path === '/cluster/resources') return resources;
    if (path === '/storage') return rows.map((row) => ({ ...row, type: row.plugintype }));
    return path === '/nodes/{node}/storage' ? rows : [];
  });
  return { call, workers, base: { ...scopeOf([]).base, inventory: parseInventory(resources) } };
}

/** The requests pass the limiter. */
function callTo(dataFor) {
  async function get(url: string) {
    const { template, path, query } = jobOf(url);
    const data = await dataFor(template, /\/storage\/([^/]+)/.exec(path)?.[1], query);
    return { status: 200, reason: '', contentType: '', body: JSON.stringify({ data }), serverTime: undefined };
  }
  const connection = createConnection(pve, clusterAt(['https://a:8006'], 10_000), systemClock, () => ({ get }));
  return createCall(createSession(connection, 'tester@pve!t', 'secret-of-the-test'));
}

const PRIVILEGES = { 'Sys.Audit': 1, 'VM.Audit': 1, 'Datastore.Audit': 1, 'VM.Config.Disk': 1 };

test.each<[Record<string, State>, string[], number]>([
  [{ nas: 'fine' }, [], 0],
  [{ nas: 'hangs' }, ['nas warning'], 1],
  [{ vms: 'hangs' }, ['vms critical'], 1],
  [{ vms: 'fails', nas: 'fine' }, ['vms critical'], 0],
  [{ vms1: 'fine', vms2: 'hangs' }, ['n1 critical'], 1],
  [{ vms1: 'hangs', vms2: 'hangs', vms3: 'hangs' }, ['n1 critical'], 1],
  [{ nas: 'known', vms: 'fine' }, [], 0],
])('with %j a health check finds %j, and holds %i of the three workers', async (shared, found, held) => {
  const { call, workers, base } = nodeWith(shared);
  const { verdict } = await examine(call, base, { checks: selectChecks({ area: ['storage'] }), isAboutAll: true });
  const silent = verdict.findings.filter(({ check }) => check.id === 'PVE-S20');
  expect(silent.map(({ finding }) => `${finding.on.name} ${finding.severity}`)).toEqual(found);
  expect(workers.most).toBe(held);
});

const slowList =
  (others: number, ms = 9_000) =>
  (path: string) =>
    path === '/nodes/{node}/storage' ? ms : others;

test.each<[string, Record<string, State>, (path: string) => number, string[]]>([
  ['everything is slow', { vms1: 'fine', vms2: 'fine' }, slowList(2_000, 15_000), []],
  ['nothing arrives in time', { vms: 'fine' }, () => 9_000, []],
  ['only the list is slow, and each storage answers', { vms1: 'fine', vms2: 'fine' }, slowList(10), []],
  ['a storage hangs on a node that takes its time', { vms1: 'fine', vms2: 'hangs' }, () => 500, ['n1']],
])('if %s, a health check blames only what the responses leave in doubt', async (name, shared, msFor, blamed) => {
  const { call, base } = nodeWith(shared, msFor);
  const { verdict, facts } = await examine(call, base, { checks: selectChecks({ area: ['storage'] }), isAboutAll: true });
  expect(verdict.findings.filter(({ check }) => check.id === 'PVE-S20').map(({ finding }) => finding.on.name)).toEqual(blamed);
  expect(facts.silentStorages.factGaps).toHaveLength(name.startsWith('only the list') ? 0 : 1);
});

test.each<[Record<string, State>, Record<string, string>]>([
  [{ nas: 'fine' }, { local: 'available', nas: 'available' }],
  [{ nas: 'hangs' }, { local: 'available', nas: 'unknown' }],
  [{ nas: 'fails' }, { local: 'available', nas: 'inactive' }],
  [
    { nas: 'known', vms: 'fine' },
    { local: 'available', nas: 'inactive', vms: 'available' },
  ],
])('with %j list_storage shows %j', async (shared, states) => {
  const { session } = nodeWith(shared).call;
  const { structured } = await runTool(toolNamed('list_storage'), {}, session, { form: 'structured', maxChars: 10_000 });
  const rows = Object.entries(states).map(([storage, state]) => expect.objectContaining({ storage, state }));
  expect(structured?.['storages']).toEqual(expect.arrayContaining(rows));
});

test.each([
  [4_000, 'available'],
  [10, 'unknown'],
])('if the list times out on a node that answers in %i ms, list_storage calls a share %s', async (ms, state) => {
  const { session } = nodeWith({ nas: 'hangs' }, (path) => (path.endsWith('/storage') ? 0 : ms)).call;
  const { structured } = await runTool(toolNamed('list_storage'), {}, session, { form: 'structured', maxChars: 10_000 });
  expect(structured?.['storages']).toContainEqual(expect.objectContaining({ storage: 'nas', state }));
});

test('what failed to respond is never named with a raw placeholder', () => {
  const parts = Object.keys(endpoints).map((path) => String(routeOf(path, { node: 'n1' }).part));
  expect(parts.filter((part) => part.includes('{'))).toEqual([]);
});
