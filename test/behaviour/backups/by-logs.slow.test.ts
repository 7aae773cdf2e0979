import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { rowsOf } from '../../../src/api/lenient.ts';
import { BY_LOGS_NOTE } from '../../../src/models/backups/history/log-evidence.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { BACKUPS_BY_LOGS } from '../../../src/tools/access/token-text.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { stubCall } from '../../support/stub-call.ts';
import { toolNamed } from '../../support/tool-named.ts';

type Row = Record<string, unknown>;

interface Run {
  readonly ago: number;
  /** Without it, the log is gone. */
  readonly lines?: readonly string[];
  readonly options?: string;
  readonly task?: Row;
  /** The log's length, if the node sends only some of it. */
  readonly total?: number;
}

interface Cluster {
  readonly runs: readonly Run[];
  readonly vmids?: readonly number[];
  readonly guest?: Row;
  readonly jobs?: readonly Row[];
  readonly created?: number;
  readonly secondNode?: string;
  readonly privileges?: readonly string[];
  /** The only guest on which the token has the backup privileges. */
  readonly ownGuest?: number;
  readonly seesOnlyOwnTasks?: boolean;
  readonly hasPreview?: boolean;
  /** Adds a local storage to both nodes, which only the first node still lists, with a backup of this time. */
  readonly listedLocally?: number;
}

const NOW = Math.floor(Date.now() / 1000);
const NIGHT = 10 * HOUR;
const NIGHTLY = { id: 'nightly', all: 1, schedule: '02:00', storage: 'nas' };
const MONTHLY = { ...NIGHTLY, id: 'monthly', schedule: 'monthly' };
const STORAGES = [
  { storage: 'nas', type: 'nfs', path: '/mnt/pve/nas', content: 'backup', shared: 1 },
  { storage: 'pbs', type: 'pbs', content: 'backup', shared: 1 },
];
const REFUSED = new ApiError('forbidden', 'Permission check failed', { status: 403 });
const BACKUP_ROLE = ['VM.Backup', 'Datastore.AllocateSpace'];

const begun = (vmid: number) => `INFO: Starting Backup of VM ${vmid} (qemu)`;
const saved = (vmid = 100, ...lines: string[]) => [begun(vmid), ...lines, `INFO: Finished Backup of VM ${vmid} (00:01:00)`];
const failed = (why = 'no space left') => [begun(100), `ERROR: Backup of VM 100 failed - ${why}`];
const archive = (folder: string) => `INFO: creating vzdump archive '${folder}/vzdump-qemu-100.vma'`;
const good = (days = 0): Run => ({ ago: NIGHT + days * DAY, lines: saved() });
const bad = (days = 0): Run => ({ ago: NIGHT + days * DAY, lines: [...failed(), ...saved(101)], task: { status: 'job errors' } });
const byHand = (options: string, ...lines: string[]): Run => ({
  ago: HOUR,
  options: `100 ${options}`,
  lines: saved(100, ...lines),
  task: { id: '100' },
});
const ofOthers = (days = 0): Run => ({ ...good(days), lines: saved(101) });
const onSecondNode = (run: Run): Run => ({ ...run, task: { ...run.task, node: 'n2' } });
const upTo = (length: number) => Array.from({ length }, (_, at) => at);

function resourcesOf({ vmids = [100], guest, secondNode = 'online', listedLocally }: Cluster): readonly Row[] {
  const local = { type: 'storage', storage: 'local', plugintype: 'dir', content: 'backup', status: 'available' };
  return [
    { type: 'node', node: 'n1', status: 'online', uptime: 400 * DAY, maxmem: 9, mem: 1 },
    { type: 'node', node: 'n2', status: secondNode },
    ...vmids.map((vmid) => ({ type: 'qemu', vmid, node: 'n1', status: 'running', template: 0, uptime: 300 * DAY, ...guest })),
    ...STORAGES.map((row) => ({ ...row, type: 'storage', plugintype: row.type, node: 'n1', status: 'available' })),
    ...(listedLocally === undefined ? [] : ['n1', 'n2'].map((node) => ({ ...local, node }))),
  ];
}

function taskOf({ ago, task }: Run, at: number) {
  const starttime = NOW - ago;
  return {
    upid: String(at),
    type: 'vzdump',
    user: 'root@pam',
    node: 'n1',
    status: 'OK',
    starttime,
    endtime: starttime + HOUR / 2,
    ...task,
  };
}

function logOf({ lines, options = '--all 1 --storage nas' }: Run): readonly Row[] {
  if (lines === undefined) return [{ t: 'unable to open file - No such file or directory' }];
  return [`INFO: starting new backup job: vzdump ${options}`, ...lines].map((t) => ({ t }));
}

function permissionsOf(held: readonly string[], { ownGuest, seesOnlyOwnTasks }: Cluster, path: string): Row {
  if (seesOnlyOwnTasks && path.startsWith('/nodes')) return { [path]: {} };
  const having = (...more: string[]) => Object.fromEntries([...held, ...more].map((name) => [name, 1]));
  if (ownGuest === undefined) return { [path]: having() };
  const storages = STORAGES.map(({ storage }) => [`/storage/${storage}`, having('Datastore.AllocateSpace')]);
  return { [path]: having(), [`/vms/${ownGuest}`]: having('VM.Backup'), ...Object.fromEntries(storages) };
}

async function ask(cluster: Cluster, tool = 'check_backup_coverage', args: Row = {}) {
  const { runs, jobs = [NIGHTLY], privileges = [], created } = cluster;
  const held = ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', ...privileges];
  const logs = runs.map(logOf);
  const responses: Row = {
    '/access/roles': [{ roleid: 'Reader', privs: held.join() }],
    '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
    '/cluster/resources': resourcesOf(cluster),
    '/cluster/backup': jobs,
    '/storage': STORAGES,
    '/nodes/{node}/storage/{storage}/prunebackups': cluster.hasPreview ? [] : REFUSED,
    '/nodes/{node}/qemu/{vmid}/pending': created === undefined ? [] : [{ key: 'meta', value: `ctime=${created}` }],
  };
  const sent: string[] = [];
  const { session } = stubCall((path, { node, upid, storage }, query) => {
    sent.push(path);
    if (path === '/access/permissions') return permissionsOf(held, cluster, String(query['path'] ?? '/'));
    if (path.endsWith('/prunebackups') && storage === 'local' && node === 'n1')
      return [{ volid: 'local:backup/vzdump-qemu-100-x.vma', ctime: cluster.listedLocally }];
    if (path.endsWith('/tasks')) return runs.map(taskOf).filter((task) => task.node === (node ?? task.node));
    if (path.endsWith('/log')) return logs[Number(upid)]?.slice(Number(query['start'])).slice(0, Number(query['limit']));
    return responses[path] ?? [];
  }, '9.3.1');
  const get: typeof session.get = async (path, params, ...rest) => ({
    ...(await session.get(path, params, ...rest)),
    total: runs[Number(params['upid'])]?.total ?? logs[Number(params['upid'])]?.length,
  });
  const { structured = {} } = await runTool(toolNamed(tool), args, { ...session, get }, { form: 'structured', maxChars: 1e6 });
  const count = (end: string): number => sent.filter((path) => path.endsWith(end)).length;
  return { answer: structured, guests: rowsOf(structured['guests']), count };
}

const MOVED = { uptime: HOUR };
const NONE = 'no-usable-backup-found';

test.each<[string, Cluster, string]>([
  ['was saved last night', { runs: [good()] }, 'covered'],
  ['was last saved months ago', { runs: [good(90)] }, 'stale'],
  ['has failed for weeks in a job that saves the others', { runs: [...upTo(40).map(bad), good(40)] }, 'stale'],
  ['has failed in every run', { runs: upTo(3).map(bad) }, NONE],
  ["failed in a new job's first run", { runs: [bad()] }, 'hidden'],
  ['is in a job that has never run', { runs: [] }, 'hidden'],
  ['may be new', { runs: upTo(3).map(ofOthers), guest: MOVED }, 'hidden'],
  ['was saved, but not pruned', { runs: [{ ...bad(), lines: failed('error pruning backups - check log') }] }, 'covered'],
  [
    'was saved by a run that is still going',
    { runs: [{ ...good(), task: { status: 'RUNNING', endtime: undefined } }] },
    'covered',
  ],
  ['was being saved when the node died', { runs: [{ ...bad(), lines: [begun(100)] }, good(5)] }, 'stale'],
  ['was saved by hand', { runs: [byHand('--storage nas'), good(5)] }, 'covered'],
  ['was saved by hand to the default storage', { runs: [byHand('', archive('/mnt/pve/nas/dump')), good(5)] }, 'covered'],
  ['was saved by hand to another storage', { runs: [byHand('--storage pbs'), good(5)] }, 'stale'],
  ['was saved to a default directory', { runs: [byHand('', archive('/tmp')), good(5)] }, 'stale'],
  ['was saved with --dumpdir', { runs: [byHand('--dumpdir /tmp', archive('/tmp')), good(5)] }, 'stale'],
  ['was sent to stdout', { runs: [byHand('--storage nas', 'INFO: sending archive to stdout'), good(5)] }, 'stale'],
  ['was saved to a storage that is gone', { runs: [byHand('--storage old')] }, 'hidden'],
  ["has an earlier VM's id", { runs: [good()], guest: MOVED, created: NOW - HOUR }, 'hidden'],
  ["is a container with an earlier VM's id", { runs: [good()], guest: { ...MOVED, type: 'lxc' } }, 'hidden'],
  ['was saved on its former node', { runs: [onSecondNode(good()), good(5)], guest: MOVED }, 'covered'],
  ['may have come from a node that is offline', { runs: [good(5)], guest: MOVED, secondNode: 'offline' }, 'hidden'],
  ['has never left while another node is offline', { runs: [good(5)], secondNode: 'offline' }, 'stale'],
  ['may be in a log that is gone', { runs: [{ ago: NIGHT }, good(5)] }, 'hidden'],
  ['has failed in every run of two similar jobs', { runs: upTo(3).map(bad), jobs: [NIGHTLY, MONTHLY] }, NONE],
  [
    "has failed every night, while a monthly job's log is gone",
    { runs: [...upTo(3).map(bad), { ago: 20 * DAY }], jobs: [NIGHTLY, { ...MONTHLY, storage: 'pbs' }] },
    NONE,
  ],
  ['is on the only node where its job never runs', { runs: upTo(3).map(ofOthers).map(onSecondNode) }, NONE],
  ['is in a new job that has only run on another node', { runs: [onSecondNode(ofOthers())] }, 'hidden'],
  ['has moved, but still shows its former uptime', { runs: [onSecondNode(good()), good(5)] }, 'covered'],
  [
    "was saved to an updated node's local storage",
    {
      runs: [{ ...onSecondNode(good()), options: '--all 1 --storage local' }],
      jobs: [{ ...NIGHTLY, storage: 'local' }],
      guest: MOVED,
      listedLocally: NOW - 5 * DAY,
    },
    'covered',
  ],
  [
    'failed, whatever a hook script says',
    {
      runs: [
        { ...bad(), lines: [...failed(), 'INFO: finished backup of VM 100', 'INFO: hook: Finished Backup of VM 100'] },
        good(5),
      ],
    },
    'stale',
  ],
  [
    'has a job on its own node only, while another is offline',
    { runs: [good(5)], guest: MOVED, secondNode: 'offline', jobs: [{ ...NIGHTLY, node: 'n1' }] },
    'stale',
  ],
  ['may be in the unread part of a log', { runs: [{ ...ofOthers(), total: 99 }, good(5)] }, 'hidden'],
  ["may be in another user's task", { runs: [good(5)], seesOnlyOwnTasks: true }, 'hidden'],
  ["is in a new job that resembles a user's run", { runs: [{ ...ofOthers(5), task: { user: 'anna@pve' } }] }, 'hidden'],
  ['fails here while another node is offline', { runs: [bad(), good(5)], guest: MOVED, secondNode: 'offline' }, 'stale'],
  ['is on a node that is offline', { runs: [good(5)], guest: { node: 'n2' }, secondNode: 'offline' }, 'hidden'],
  ['has the id of a VM that always failed', { runs: upTo(3).map(bad), guest: MOVED, created: NOW - HOUR }, 'hidden'],
  ['was saved to a place that the log omits', { runs: [byHand(''), good(5)] }, 'hidden'],
  [
    "was dumped into a storage's directory",
    { runs: [byHand('--dumpdir /mnt/pve/nas/dump/x', archive('/mnt/pve/nas/dump/x')), good(5)] },
    'stale',
  ],
])('a guest that %s', async (_, cluster, state) => {
  expect((await ask(cluster)).guests).toMatchObject([{ state, source: 'task-logs' }]);
});

test('the last backup is found among runs that all failed on some guest', async () => {
  const runs = upTo(40).map((day) => (day < 20 ? bad(day) : { ...bad(day), lines: saved() }));
  const { guests } = await ask({ runs: [...runs, good(40)] });
  expect(Date.parse(String(guests[0]?.['last_backup'])) / 1000).toBe(NOW - good(20).ago);
});

test.each<[Run[], string]>([
  [[good()], 'stale'],
  [[onSecondNode(byHand('--storage nas')), good()], 'covered'],
])('max_age decides how far the logs are searched: %#', async (runs, state) => {
  expect((await ask({ runs, guest: MOVED }, undefined, { max_age: '6h' })).guests).toMatchObject([{ state }]);
});

test("a monthly backup is looked for on its day, and not in every night's log", async () => {
  const last = NOW - good(25).ago;
  const scheduleAt = (time) => `*-${new Date(time * 1000).toISOString().slice(8, 16).replace('T', ' ')}`;
  const next = upTo(63)
    .map((days) => last + (days + 1) * DAY)
    .find((time) => scheduleAt(time) === scheduleAt(last));
  const jobs = [{ ...MONTHLY, storage: 'pbs', schedule: scheduleAt(last), 'next-run': next }];
  const { guests, count } = await ask({
    jobs,
    runs: [...upTo(25).map(ofOthers), { ...good(25), options: '--all 1 --storage pbs' }],
  });
  expect(guests).toMatchObject([{ state: 'covered' }]);
  expect(count('/log')).toBeLessThan(15);
});

test('a removed storage is the only issue of a guest whose runs worked', async () => {
  const { guests } = await ask({
    runs: [{ ...good(), options: '--all 1 --storage old' }],
    jobs: [{ ...NIGHTLY, storage: 'old' }],
  });
  expect(guests).toMatchObject([{ state: NONE, issues: [expect.stringContaining('storage old')] }]);
});

test.each(['nas', 'pbs'])("on %s, a list counts only for the guest that the token's privileges reach", async (storage) => {
  const runs = [{ ago: NIGHT, options: `--all 1 --storage ${storage}`, lines: [...saved(100), ...saved(101)] }];
  const { guests } = await ask({ runs, vmids: [100, 101], ownGuest: 100, jobs: [{ ...NIGHTLY, storage }] });
  expect(guests).toMatchObject([
    { vmid: 100, state: NONE, source: 'storage-list' },
    { vmid: 101, state: 'covered', source: 'task-logs' },
  ]);
});

test.each([0, 5])('get_guest says once that it goes by the logs, of a backup that is %i days old', async (days) => {
  const { answer } = await ask({ runs: [good(days)] }, 'get_guest', { vmid: 100 });
  expect(JSON.stringify(answer).split(BY_LOGS_NOTE)).toHaveLength(2);
});

test('the health check names a guest that the logs leave unknown', async () => {
  const { answer } = await ask({ runs: [] }, 'check_health', { check: ['B09'] });
  expect(answer['incomplete_checks']).toContainEqual(expect.objectContaining({ why: expect.stringContaining('100') }));
});

test('a task index that has rotated proves nothing about the time before', async () => {
  const task = { node: 'n2', id: '101', status: 'x '.repeat(1_000) };
  const runs = [good(5), ...upTo(30).map(() => ({ ago: HOUR, task }))];
  expect((await ask({ runs, guest: MOVED })).guests).toMatchObject([{ state: 'hidden' }]);
});

test.each<Partial<Cluster>>([{ privileges: BACKUP_ROLE }, { hasPreview: true }])(
  'a complete list outweighs a log: %j',
  async (token) => {
    expect((await ask({ runs: [good()], ...token })).guests).toMatchObject([{ state: NONE, source: 'storage-list' }]);
  },
);

test("a monthly backup is found behind another job's nightly runs", async () => {
  const jobs = [{ id: 'monthly', vmid: '100', schedule: 'monthly', storage: 'pbs' }];
  const nightly = upTo(25).map(ofOthers);
  const { guests } = await ask({ jobs, runs: [...nightly, { ...good(25), options: '100 --storage pbs' }] });
  expect(guests).toMatchObject([{ state: 'covered', backup_storage: 'pbs' }]);
});

test("a backup's time is its own start, whatever the node's time zone", async () => {
  const iso = (after: number) => new Date((NOW - NIGHT + after) * 1000).toISOString().slice(0, 19);
  const clock = (after: number) => `INFO: Backup started at ${iso(after + 5.5 * HOUR).replace('T', ' ')}`;
  const { guests } = await ask({ runs: [{ ago: NIGHT, lines: [...saved(101, clock(2)), ...saved(100, clock(1_000))] }] });
  expect(guests).toMatchObject([{ last_backup: `${iso(1_000)}Z` }]);
});

test.each([
  [0, 'fresh'],
  [5, 'old'],
])('a nightly script that last ran %i days ago is held to its own rhythm', async (days, today) => {
  const runs = upTo(10).map((day) => ({ ...byHand('--storage nas'), ago: NIGHT + (days + day) * DAY }));
  expect((await ask({ runs, jobs: [] }, undefined, { fields: ['today'] })).guests).toMatchObject([{ today }]);
});

test('a guest that failed at the start of a long log is named', async () => {
  const lines = [...failed(), ...saved(101, ...upTo(26_000).map(() => 'INFO: 1%'))];
  const { answer } = await ask({ runs: [{ ...bad(), lines }] }, 'check_health', { check: ['B14'] });
  expect(answer['findings']).toMatchObject([{ evidence: expect.stringContaining('no space left') }]);
});

test('logs never show that there is nothing to restore', async () => {
  const { guests } = await ask({ runs: upTo(3).map(bad) }, undefined, { fields: ['state', 'today'] });
  expect(guests).toMatchObject([{ state: NONE, today: 'unseen' }]);
});

test("a node's own list outweighs its log, although another node refuses", async () => {
  const runs = [{ ...good(), options: '--all 1 --storage local' }];
  const { guests } = await ask({ runs, jobs: [{ ...NIGHTLY, storage: 'local' }], listedLocally: NOW - 5 * DAY });
  expect(guests).toMatchObject([{ state: 'stale', source: 'storage-list' }]);
});

test('the search gives up among hundreds of runs, and claims nothing', async () => {
  const { guests, count } = await ask({ runs: [...upTo(250).map((at) => ofOthers(at / 250)), good(5)] });
  expect(guests).toMatchObject([{ state: 'hidden' }]);
  expect(count('/log')).toBeLessThan(200);
});

test('500 guests cost one long log, and one refusal per storage', async () => {
  const vmids = upTo(500).map((at) => 100 + at);
  const lines = vmids.flatMap((vmid) => saved(vmid, ...upTo(55).map((done) => `INFO: ${done}%`)));
  const { guests, count } = await ask({ vmids, runs: upTo(7).map((day) => ({ ...good(day), lines })) }, undefined, {
    limit: 500,
  });
  expect(guests.filter((row) => row['last_backup'] !== undefined)).toHaveLength(500);
  expect(count('/prunebackups')).toBe(2);
  expect(count('/log')).toBeLessThan(15);
});

test.each<[Run[], string[]]>([
  [[good()], []],
  [[], []],
  [[good(20)], ['warning']],
  [upTo(3).map(bad), ['warning']],
])('the health check warns only of what the logs prove: %#', async (runs, severities) => {
  const { answer } = await ask({ runs }, 'check_health', { check: ['B09', 'B10'] });
  expect(rowsOf(answer['findings']).map((row) => row['severity'])).toEqual(severities);
});

test.each([{ content: 'backup' }, { storage: 'nas' }, { storage: 'pbs' }])(
  'a hidden list leads to the coverage: %j',
  async (args) => {
    const { answer } = await ask({ runs: [] }, 'list_storage_content', args);
    expect(answer['next']).toEqual([expect.stringMatching(/^check_backup_coverage /)]);
  },
);

test('list_guests names the source', async () => {
  const { guests } = await ask({ runs: [good()] }, 'list_guests', { fields: ['backup_state', 'backup_source'] });
  expect(guests).toMatchObject([{ backup_state: 'covered', backup_source: 'task-logs' }]);
});

test('get_guest names the source, and gives no count', async () => {
  const { answer } = await ask({ runs: [good()] }, 'get_guest', { vmid: 100, sections: ['backups'] });
  expect(answer['backups']).toEqual([{ storage: 'nas', newest: expect.any(String), source: 'task-logs' }]);
});

test.each<[Partial<Cluster>, string]>([
  [{}, 'some'],
  [{ vmids: [100, 101], ownGuest: 100 }, 'some'],
  [{ ownGuest: 100 }, 'all'],
  [{ hasPreview: true }, 'all'],
  [{ privileges: BACKUP_ROLE }, 'all'],
])('check_token_access goes by what the node answers: %j', async (token, sees) => {
  const { answer } = await ask({ runs: [], ...token }, 'check_token_access');
  expect(rowsOf(answer['areas']).find(({ area }) => area === 'backups')).toMatchObject({ sees });
  expect(JSON.stringify(answer).includes(BACKUPS_BY_LOGS)).toBe(sees === 'some');
});

test('a count of failures says "at least" if logs before the last success were left unread', async () => {
  const issuesOf = async (runs: readonly Run[]) => String((await ask({ runs })).guests[0]?.['issues']);
  expect(await issuesOf([bad(), bad(1), good(2)])).toMatch(/^last 2 runs failed/);
  expect(await issuesOf([bad(), bad(1), good(2), { ...bad(3), lines: undefined }])).toMatch(/^last 2 runs failed/);
  expect(await issuesOf([bad(), bad(1), { ...bad(2), lines: undefined }, good(3)])).toMatch(/^at least the last 2 runs failed/);
});
