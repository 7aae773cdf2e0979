/** The join of the demo cluster with backup servers that are set up in other ways than the demo's. */
import { createLocalBackupServer, type LocalBackupServer } from 'fake-proxmox/pbs/start-backup-server.ts';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerGroup, ServerRole } from 'fake-proxmox/pbs/types.ts';
import { afterEach, assert, beforeEach, describe, expect, test } from 'vitest';
import { createConnection } from '../../../src/api/connection.ts';
import { createSession } from '../../../src/api/session.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { dataOf, groupIn, WHOLE } from '../../recorded/pbs/answers.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { inProcess } from '../../support/in-process.ts';
import { toolNamed } from '../../support/tool-named.ts';

const NAMESPACE = 'prod/pve';
const OWN_TOKEN = 'pve@pbs!sync';

let h: Harness;
let main: LocalBackupServer;
let configured: Record<string, { server: LocalBackupServer; url: string; role?: ServerRole }>;

beforeEach(async () => {
  // Only the storages' lists can show that there is no second copy.
  h = await openHarness({ release: '9.2.11' });
  main = createLocalBackupServer(h.demo);
  configured = { pbs: { server: main, url: 'https://pbs.demo.example:8007' } };
});
afterEach(() => h.close());

async function ask(tool: string, args = {}) {
  const servers = Object.entries(configured).map(([name, { server, url, role = 'auditor' }]) => {
    const settings = { name, urls: [url], tls: { verify: true, fingerprints: [] }, timeoutMs: 10_000 };
    const { id, secret } = server.token(role);
    return createSession(createConnection(pbs, settings, h.runtime.clock, inProcess(server)), id, secret);
  });
  const sessions = toolNamed(tool).product === pbs ? [...servers, h.session] : [h.session, ...servers];
  const data = dataOf(await runTool(toolNamed(tool), args, sessions, WHOLE));
  return { guests: [], orphans: [], backups: [], ...data };
}

const coverageOf = async (vmid: number) => (await ask('check_backup_coverage', { vmid })).guests[0];

function setStorage(id: string, section: Record<string, unknown>): void {
  Object.assign(h.demo.world.storages.find(({ storage }) => storage === id)?.section ?? {}, section);
}

function groupsOn({ world }: LocalBackupServer, datastore = 'main'): ServerGroup[] {
  const groups = world.datastores.find(({ name }) => name === datastore)?.namespaces.get(NAMESPACE);
  assert(groups);
  return groups;
}

/** Adds a server that pulls everything from the first into a datastore of the same name, and removes the first's own copies. */
function addOffsite(): LocalBackupServer {
  const server = createLocalBackupServer(h.demo);
  const { world } = server;
  for (const { jobs, datastores } of [main.world, world]) {
    jobs.length = 0;
    datastores.length = 1;
  }
  for (const group of groupsOn(server)) group.owner = 'root@pam';
  const run = serverTask('syncjob', 'home:main:main::pull', Math.floor(h.demo.now() / 1000) - DAY / 4);
  const last = { ...run, upid: run.upid.replace('UPID:pbs:', 'UPID:far:') };
  world.tasks.splice(0, world.tasks.length, last);
  world.fingerprint = world.fingerprint.replace(/^../, '00');
  world.remotes.push({ name: 'home', host: 'pbs.demo.example' });
  world.jobs.push({
    kind: 'sync',
    config: { id: 'pull', store: 'main', remote: 'home', 'remote-store': 'main' },
    schedule: 'daily',
    last,
  });
  configured['far'] = { server, url: 'https://far.demo.example:8007' };
  return server;
}

test.each([
  ['another address, with its certificate', { server: '10.0.0.9' }, 'yes'],
  ['another port, without a certificate', { port: 443, fingerprint: undefined }, 'yes'],
  ['another port, with another certificate', { port: 8008, fingerprint: 'AA:BB' }, 'unseen'],
  ['another address, without a certificate', { server: '10.0.0.9', fingerprint: undefined }, 'unseen'],
])('a storage that names the server by %s', async (_, section, verified) => {
  setStorage('pbs-main', section);
  expect(await coverageOf(120)).toMatchObject({ state: 'covered', copy_verified: verified });
});

test('a namespace that NoAccess hides is not taken for an empty one', async () => {
  const { acl, tokens } = main.world;
  for (const entry of acl) if (entry.ugid.startsWith('team@pbs')) entry.path = '/datastore';
  acl.push({ path: `/datastore/main/${NAMESPACE}`, ugid: tokens.namespace.id, roleid: 'NoAccess', propagate: true });
  Object.assign(configured['pbs'] ?? {}, { role: 'namespace' });
  expect(await coverageOf(120)).toMatchObject({ state: 'covered', copy_verified: 'unseen' });
});

test('two storages with different users on one namespace are one copy, and both are the cluster', async () => {
  main.world.jobs.length = 0;
  setStorage('pbs-offsite', { server: 'pbs.demo.example', datastore: 'main', namespace: NAMESPACE, username: 'other@pbs' });
  const row = await coverageOf(120);
  expect(row).toMatchObject({ state: 'covered', second_copy: 'no' });
  expect(row).not.toHaveProperty('issues');
});

describe('with a second server that pulls', () => {
  test("its copy counts, but not as verified by the first's result", async () => {
    addOffsite();
    expect(await coverageOf(120)).toMatchObject({
      copy_verified: 'yes',
      second_copy: 'yes',
      second_copy_on: 'main/prod/pve on far',
    });
    expect((await ask('get_guest', { vmid: 120, sections: ['backups'] })).backups).toMatchObject([
      { storage: 'pbs-main', verified: 'ok' },
      { storage: 'main/prod/pve on far', verified_elsewhere: true },
    ]);
  });

  test("its snapshots aren't taken for the first's, although their places have the same name", async () => {
    for (const { snapshots } of groupsOn(addOffsite())) for (const snapshot of snapshots) snapshot.verification = undefined;
    const { backups } = await ask('get_guest', { vmid: 120, sections: ['backups'] });
    expect(backups[0]).toMatchObject({ storage: 'pbs-main', verified: 'ok' });
    expect(backups[1]).toMatchObject({ storage: 'main/prod/pve on far' });
    expect(backups[1].verified).not.toBe('ok');
    expect(backups[1].verified_elsewhere).not.toBe(true);
  });

  test("as a storage of the cluster too, its copies are the guest's own", async () => {
    addOffsite();
    setStorage('pbs-offsite', { server: 'far.demo.example', datastore: 'main', namespace: NAMESPACE, username: 'restore@pbs' });
    const row = await coverageOf(120);
    expect(row).toMatchObject({ backup_storage: 'pbs-main', second_copy: 'yes', second_copy_on: 'pbs-offsite' });
    expect(row).not.toHaveProperty('issues');
  });

  test('its copy is found while the first is off', async () => {
    addOffsite();
    main.setPower('off');
    expect(await coverageOf(120)).toMatchObject({ second_copy: 'yes', second_copy_on: 'main/prod/pve on far' });
  });

  test('it is not taken for the storage because it shares the certificate and the user root', async () => {
    addOffsite().world.fingerprint = main.world.fingerprint;
    delete configured['pbs'];
    setStorage('pbs-main', { username: 'root@pam' });
    expect(await coverageOf(120)).toMatchObject({ copy_verified: 'unseen', second_copy: 'unseen' });
  });
});

describe('both tools agree on whether this very copy was verified', () => {
  /** Gives all snapshots of a server's datastore `main` a result that this task has written. */
  function setVerifiedBy(server: LocalBackupServer, upid: string): void {
    for (const { snapshots } of groupsOn(server)) for (const snapshot of snapshots) snapshot.verification = { state: 'ok', upid };
  }
  function runOn(host: string): ReturnType<typeof serverTask> {
    const task = serverTask('verificationjob', 'main:daily', Math.floor(h.demo.now() / 1000) - 60);
    return { ...task, upid: task.upid.replace('UPID:pbs:', `UPID:${host}:`) };
  }
  const verificationOn = (host: string): string => runOn(host).upid;
  const listedState = async (server: string) =>
    (await ask('list_backup_snapshots', { server, datastore: 'main', vmid: 120 })).snapshots[0].verified;
  const statesOn = async (server: string) => [await listedState(server), (await coverageOf(120)).copy_verified];
  function statesOnFar(): ReturnType<typeof statesOn> {
    setStorage('pbs-main', { server: 'far.demo.example', fingerprint: undefined, username: 'root@pam' });
    return statesOn('far');
  }

  test.each([
    ['this host', () => verificationOn('pbs'), ['ok', 'yes']],
    ['another host, as after a change of name', () => verificationOn('other'), ['unclear', 'unseen']],
    ['no task that can be read', () => 'UPID:odd', ['unclear', 'unseen']],
  ])('if its result names %s', async (_, upid, expected) => {
    main.world.jobs.length = 0;
    main.world.tasks.splice(0, main.world.tasks.length, serverTask('prune', 'main', Math.floor(h.demo.now() / 1000) - 60));
    setVerifiedBy(main, upid());
    expect(await statesOn('pbs')).toEqual(expected);
  });

  test('if a second server has verified what it pulled into a datastore of the same name', async () => {
    setVerifiedBy(addOffsite(), verificationOn('far'));
    expect(await statesOnFar()).toEqual(['ok', 'yes']);
  });

  test('if the host has been renamed, and its verify job has run since', async () => {
    for (const job of main.world.jobs) if (job.last !== undefined) job.last = runOn('renamed');
    expect(await statesOn('pbs')).toEqual(['unclear', 'unseen']);
  });

  test('if the host has been renamed, and no job has run since', async () => {
    main.world.tasks.unshift(runOn('renamed'));
    expect(await statesOn('pbs')).toEqual(['ok', 'yes']);
  });

  test('if the result came with a pull from a server that is not configured', async () => {
    addOffsite();
    delete configured['pbs'];
    expect(await statesOnFar()).toEqual(['elsewhere', 'no']);
  });

  test("if the token can't see the pull, but the result names the other server", async () => {
    addOffsite();
    Object.assign(configured['far'] ?? {}, { role: 'audit-only' });
    expect(await statesOnFar()).toEqual(['elsewhere', 'no']);
  });

  test("if the token sees neither the pull nor the host's name", async () => {
    addOffsite();
    Object.assign(configured['far'] ?? {}, { role: 'namespace' });
    expect(await statesOnFar()).toEqual(['unclear', 'unseen']);
  });

  test('if the token sees a verify job, but no task', async () => {
    for (const entry of main.world.acl) if (entry.ugid.startsWith('team@pbs')) entry.path = '/datastore';
    Object.assign(configured['pbs'] ?? {}, { role: 'namespace' });
    expect(await statesOn('pbs')).toEqual(['ok', 'yes']);
  });

  test("if the result came with a pull from a host whose name isn't known, and may be this one's", async () => {
    setVerifiedBy(addOffsite(), verificationOn('far'));
    delete configured['pbs'];
    expect(await statesOnFar()).toEqual(['unclear', 'unseen']);
  });

  test("if a third server has this host's name", async () => {
    const offsite = addOffsite();
    setVerifiedBy(offsite, verificationOn('far'));
    const third = createLocalBackupServer(h.demo);
    third.world.jobs.length = 0;
    third.world.tasks.splice(0, third.world.tasks.length, runOn('far'));
    configured['third'] = { server: third, url: 'https://third.demo.example:8007' };
    expect(await statesOnFar()).toEqual(['unclear', 'unseen']);
  });

  test("an unknown host's result counts as pushed only where jobs run, but none verifies", async () => {
    main.world.jobs.splice(0, main.world.jobs.length, ...main.world.jobs.filter(({ kind }) => kind === 'sync'));
    setVerifiedBy(main, verificationOn('other'));
    expect(await statesOn('pbs')).toEqual(['elsewhere', 'unseen']);
  });

  test("a list of tasks that has failed isn't asked for the host's name", async () => {
    main.world.jobs.length = 0;
    const { get } = main;
    main.get = async (target, ...rest) => {
      const answer = await get(target, ...rest);
      return target.includes('/tasks?') && typeof answer === 'object' ? { ...answer, status: 500, body: 'failed' } : answer;
    };
    setVerifiedBy(main, verificationOn('pbs'));
    expect(await listedState('pbs')).toBe('unclear');
    expect(main.requests.filter(({ target }) => target.endsWith('/tasks?limit=1'))).toEqual([]);
  });

  test("the host's name costs no list of tasks once a verify job has run", async () => {
    await coverageOf(120);
    expect(main.requests.filter(({ target }) => target.endsWith('/tasks?limit=1'))).toEqual([]);
  });
});

test("both tools doubt a group that another client writes into a sync job's target", async () => {
  for (const group of groupsOn(main, 'second')) group.owner = 'lab@pbs';
  expect(await coverageOf(120)).toMatchObject({ second_copy: 'unseen' });
  expect(groupIn(await ask('list_backup_snapshots', { vmid: 120 }), 'main/prod/pve vm/120').second_copy).toBe('unseen');
});

test.each([
  ['vzcreate', 1],
  ['vzrestore', 7],
])("after a %s yesterday, a container has %i of its VMID's backups", async (type, backups) => {
  const tasks = h.demo.world.tasks.get('pve2') ?? [];
  const starttime = Math.floor(h.demo.now() / 1000) - DAY;
  const upid = `UPID:pve2:00000001:00000001:${starttime.toString(16).toUpperCase()}:${type}:221:root@pam:`;
  const task = { ...tasks[0], upid, type, id: '221', starttime, endtime: starttime + 9, status: 'OK' };
  Object.assign(
    tasks,
    [task, ...tasks].sort((a, b) => b.starttime - a.starttime),
  );
  Object.assign(h.demo.world.guests.get(221) ?? {}, { startedAt: starttime + 60 });
  expect(await coverageOf(221)).toMatchObject({ state: 'covered', backups });
});

test("stopped backups are a warning only while the guest exists and isn't a template", async () => {
  const stale = groupsOn(main).find(({ id }) => id === '122');
  const template = [...h.demo.world.guests.values()].find((guest) => guest.template && guest.type === 'qemu');
  assert(stale && template);
  groupsOn(main).push(
    { ...stale, id: '888' },
    { ...stale, id: String(template.vmid) },
    { ...stale, id: '889', owner: 'lab@pbs' },
  );
  const about = new RegExp(`vm/(?:122|88[89]|${template.vmid})$`);
  for (const { findings } of [await ask('get_backup_server'), await ask('check_health', { area: ['backups'] })]) {
    const names = findings.flatMap(({ id, on }) => [on].flat().map((name) => `${id} ${about.exec(name.replace(/ \(.*/, ''))}`));
    expect(names.filter((name) => /^PBS-B0[23] vm/.test(name)).sort()).toEqual([
      'PBS-B02 vm/122',
      'PBS-B02 vm/889',
      'PBS-B03 vm/888',
    ]);
  }
});

test("a group without a guest names its owner if that isn't the cluster", async () => {
  const [group] = groupsOn(main);
  assert(group);
  groupsOn(main).push({ ...group, id: '888', owner: OWN_TOKEN }, { ...group, id: '889', owner: 'lab@pbs' });
  const { orphans } = await ask('check_backup_coverage');
  expect(orphans.filter(({ other_owner }) => other_owner)).toMatchObject([{ vmid: 889, other_owner: 'lab@pbs' }]);
});

test('every problem of a server that is off carries its name', async () => {
  const before = (await ask('check_health', { area: ['backups'] })).problems;
  main.setPower('off');
  const after = (await ask('check_health', { area: ['backups'], deep: true })).problems;
  expect(after).toHaveLength(before.length + 1);
});

test('while a server is off, a storage that only its certificate would match is left open', async () => {
  setStorage('pbs-main', { server: '10.0.0.9' });
  main.setPower('off');
  const { coverage, guests } = await ask('check_backup_coverage', { vmid: 120 });
  expect([coverage, guests[0]]).toMatchObject(['partial', { state: 'hidden', copy_verified: 'unseen', second_copy: 'unseen' }]);
});
