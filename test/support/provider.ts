/** Several small clusters that share one backup server, all in-process. */

import { createLocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { demoClusterSettings, demoServerSettings } from '../../src/cli/demo-settings.ts';
import { narrowToCluster } from '../../src/config/one-cluster.ts';
import { readForReport } from '../../src/report/read-for-report.ts';
import { dispatch } from '../../src/server/dispatch.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { settingsFor } from './harness.ts';
import { inProcess } from './in-process.ts';
import { reportOf } from './reports.ts';
import { toolNamed } from './tool-named.ts';

const NOON_S = Date.UTC(2026, 10, 30, 12) / 1000;
const HOUR = 3_600;
const DAY = 24 * HOUR;
const WRITER = 'pve@pbs!bulk';
export const VMIDS = [100, 101, 102];

async function createCluster({ place, guests, user = WRITER }) {
  const cluster = await createLocalCluster({ nodes: 1, guests: 3, now: NOON_S * 1000, coarseHistory: true, authDelayMs: 1 });
  const { storages, backupJobs, tasks, areas } = cluster.world;
  const serverStorage = storages.find(({ storage }) => storage === 'pbs-bulk');
  const [model] = cluster.world.guests.values();
  cluster.world.guests.clear();
  for (const vmid of guests) cluster.world.guests.set(vmid, Object.assign(Object.create(model), model, { vmid, type: 'qemu' }));
  storages.splice(2, Number.POSITIVE_INFINITY, serverStorage);
  backupJobs.splice(0);
  tasks.get('pve1').splice(0);
  areas.ceph.state = 'absent';
  const [datastore, namespace] = (place ?? 'main').split('/');
  Object.assign(serverStorage.section, { datastore, namespace, username: user });
  return Object.assign(cluster, { isOff: false, hasStorage: place !== undefined });
}

function createDatastore(name) {
  const gc = { schedule: 'daily', last: serverTask('garbage_collection', name, NOON_S - HOUR) };
  return { name, namespaces: new Map([['', []]]), total: 1e12, used: 1e11, growthPerDay: 0, gc };
}

/**
 * @param layout for each cluster's name, its `guests` and the `place` that it backs up to, such as `main/north`. The backups
 * of those guests are created.
 */
export async function createProvider(layout) {
  const clusters = Object.fromEntries(
    await Promise.all(Object.entries(layout).map(async ([name, cluster]) => [name, await createCluster(cluster)])),
  );
  const [first] = Object.values(clusters);
  const server = createLocalBackupServer(first, { authDelayMs: 1 });
  const { world } = server;
  world.datastores.splice(0, 1, ...['main', 'second', 'offsite'].map(createDatastore));
  for (const { world: each, hasStorage } of Object.values(clusters)) if (!hasStorage) each.storages.pop();
  const datastore = (name) => world.datastores.find((store) => store.name === name);

  function groupsAt(place) {
    const [store, namespace = ''] = place.split('/');
    const { namespaces } = datastore(store);
    if (!namespaces.has(namespace)) namespaces.set(namespace, []);
    return namespaces.get(namespace);
  }

  /** Returns a group such as `vm/100`. A missing one is created, with a week of verified nightly backups. */
  function group(place, name, owner = WRITER) {
    const [type, id] = name.split('/');
    const groups = groupsAt(place);
    if (!groups.some((each) => each.type === type && each.id === id)) {
      const snapshots = Array.from({ length: 7 }, (_, day) => {
        const time = NOON_S - 10 * HOUR - day * DAY;
        const verification = { state: 'ok', upid: serverTask('verify', place.split('/')[0], time + HOUR).upid };
        return { time, size: 1e9, archives: ['drive-scsi0.img.fidx'], cryptMode: 'none', verification };
      });
      groups.push({ type, id, owner, snapshots });
    }
    return groups.find((each) => each.type === type && each.id === id);
  }

  for (const { place, guests, user } of Object.values(layout).filter((cluster) => cluster.place !== undefined)) {
    groupsAt(place);
    for (const vmid of guests) group(place, `vm/${vmid}`, user);
  }

  const urlOf = (name) => `https://${name}.example:8006`;
  const health = { ignore: [], thresholds: {}, hosts: new Map(Object.keys(layout).map((name) => [name, [`${name}.example`]])) };
  const open = (sender) => {
    if (sender.help.prefix === 'PBS') return inProcess(server)(sender);
    return {
      get(url, ...rest) {
        const cluster = clusters[new URL(url).hostname.split('.')[0]];
        return inProcess(cluster.isOff ? { get: async () => 'refused' } : cluster)(sender).get(url, ...rest);
      },
      close: async () => undefined,
    };
  };

  function settingsWith(changes = {}) {
    const clusterSettings = Object.entries(clusters).map(([name, cluster]) => [
      name,
      { ...demoClusterSettings({ ...cluster, ca: '', entryNodes: [{ url: urlOf(name) }] }, 'auditor', name), ...changes },
    ]);
    const pbs = demoServerSettings({ ...server, url: 'https://pbs2.demo.example:8007', fingerprint: world.fingerprint });
    const backupServers = new Map([['pbs', { ...pbs, ...changes }]]);
    return { ...settingsFor(clusterSettings[0][1]), clusters: new Map(clusterSettings), backupServers, health };
  }

  const runtimeFor = (name) => createRuntime(narrowToCluster(settingsWith({ isForReport: true }), name), first.clock, open);
  const saved = new Map();
  return {
    clusters,
    server,
    health,
    group,
    datastore,
    /** Makes the server's requests fail whose path has this text. */
    failRequests(text) {
      const { get } = server;
      const failure = { status: 400, reason: '', contentType: 'text/plain', body: 'Input/output error' };
      server.get = async (path, ...rest) => (path.includes(text) ? failure : get(path, ...rest));
    },
    /** Gives the datastore's garbage collection or a new verify job a last run with this status, whose log has this line. */
    setLastRun(kind, store, status, line) {
      const id = kind === 'verify' ? `${store}:nightly` : store;
      const last = serverTask(kind === 'verify' ? 'verificationjob' : 'garbage_collection', id, NOON_S - HOUR, {
        status,
        log: [line],
      });
      world.tasks.push(last);
      if (kind === 'verify') world.jobs.push({ kind, schedule: 'daily', last, config: { id: 'nightly', store } });
      else datastore(store).gc.last = last;
    },
    hasGroup: (place, name) => groupsAt(place).some(({ type, id }) => `${type}/${id}` === name),
    setFull(name, isFull = true) {
      datastore(name).used = isFull ? 0.99e12 : 1e11;
    },
    runtimeFor,
    /** Makes the group's newest backup fail its verification, or pass it again. */
    setDamage({ snapshots: [newest] }, isDamaged = true) {
      newest.verification = { ...newest.verification, state: isDamaged ? 'failed' : 'ok' };
    },
    /** Makes the group's backups end this many days ago. */
    stopBackups({ snapshots }, days = 4) {
      for (const snapshot of snapshots) snapshot.time -= days * DAY;
    },
    /** Adds a job that copies a namespace to the same one in the datastore `offsite`, and the copies. */
    addSync(place) {
      const [store, ns] = place.split('/');
      const config = { id: `${store}-${ns}`, store: 'offsite', ns, 'remote-store': store, 'remote-ns': ns };
      const last = serverTask('syncjob', `-:${store}:offsite:${ns}:${config.id}`, NOON_S - HOUR);
      world.jobs.push({ kind: 'sync', schedule: 'daily', last, config });
      for (const { type, id } of groupsAt(place)) group(`offsite/${ns}`, `${type}/${id}`, 'root@pam');
    },
    /** Returns a tool's answer as data or as text. `limit` narrows the runtime to what a caller may use. */
    async ask(tool, args = {}, { form = 'structured', limit = (runtime) => runtime } = {}) {
      const runtime = limit(createRuntime(settingsWith(), first.clock, open));
      const outcome = await first.clock.run(dispatch(toolNamed(tool), args, runtime, { form, maxChars: 100_000 }));
      return outcome.structured ?? outcome.text;
    },
    /** Returns the cluster's report, compared with its last one. Undefined if the cluster is off. */
    async report(name) {
      const data = await first.clock.run(readForReport(runtimeFor(name), false, { budgetMs: 300_000 }, saved.get(name)));
      if ('error' in data) return undefined;
      const report = reportOf(data, saved.get(name), { name });
      saved.set(name, report.saved);
      return report;
    },
  };
}
