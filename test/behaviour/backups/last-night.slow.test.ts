/** How long the last backups took, how large they are, and which of them logged an error although they ended OK. */
import { describe, expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { HOUR, MINUTE } from '../../../src/util/time/durations.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { RestoreWorld } from './restore-world.ts';

const THAW_FAILED = "ERROR: VM 100 qmp command 'guest-fsfreeze-thaw' failed - got timeout";

/** One job saves 100 to 102 on n1, and 103 and 104 on n2. Each guest takes 30 s. */
function worldAfter(nights: number, { view = 'logs', storage = 'nas' } = {}) {
  const world = new RestoreWorld(view);
  world.addJob('nightly', world[storage], { keep: 20 });
  world.nights(nights);
  return world;
}

const runsOn = (world, node = 'n1') => world.tasks.filter((task) => task.type === 'vzdump' && task.node === node);
const endOf = (run, vmid) => run.log.findIndex((line) => line.includes(`Finished Backup of VM ${vmid}`));
const addToLog = (run, vmid, line) => run.log.splice(endOf(run, vmid), 0, line);
const logsRead = (world) => new Set(world.requests.flatMap(({ path, upid }) => (path.endsWith('/log') ? upid : [])));

/** Makes the run take longer. Without a guest, the time passes outside all guests' backups. */
function delay(run, minutes: number, vmid?: number) {
  run.row.endtime += minutes * MINUTE;
  if (vmid !== undefined) run.log[endOf(run, vmid)] = `INFO: Finished Backup of VM ${vmid} (00:${minutes}:30)`;
}

describe("a guest's figures", () => {
  const fields = ['vmid', 'took', 'archive_size'];

  test("are those of its last backup's log", async () => {
    const world = worldAfter(3);
    const [last, earlier] = runsOn(world);
    delay(last, 12, 100);
    addToLog(last, 100, 'INFO: archive file size: 2.00GB');
    addToLog(earlier, 101, 'INFO: archive file size: 9.00GB');
    const { guests } = await world.ask('check_backup_coverage', { fields, node: 'n1' });
    expect(guests).toEqual([
      { vmid: 100, took_s: 750, archive_size_bytes: 2 * 2 ** 30 },
      { vmid: 101, took_s: 30 },
      { vmid: 102, took_s: 30 },
    ]);
  });

  test('have no size on a backup server, whatever was transferred', async () => {
    const world = worldAfter(2, { storage: 'pbs' });
    addToLog(runsOn(world)[0], 100, 'INFO: transferred 8.00 GiB in 30 seconds (273.1 MiB/s)');
    expect((await world.ask('check_backup_coverage', { fields, vmid: 100 })).guests).toEqual([{ vmid: 100, took_s: 30 }]);
  });

  test('are dated in the text, since the last backup may be old', async () => {
    const options = { form: 'text', maxChars: 10_000 };
    const { text } = await runTool(toolNamed('check_backup_coverage'), { fields }, worldAfter(2).connect(), options);
    expect(
      text
        .split('\n')
        .find((line) => line.startsWith('vmid'))
        .split('\t'),
    ).toContain('last_backup');
  });

  test("are explained if a listed backup's log is gone", async () => {
    const world = worldAfter(2, { view: 'lists' });
    const notesOn = async () =>
      (await world.ask('check_backup_coverage', { fields })).notes?.filter((note) => /^took/.test(note));
    expect((await notesOn()) ?? []).toHaveLength(0);
    world.tasks = runsOn(world, 'n2');
    expect(await notesOn()).toHaveLength(1);
  });
});

describe("a job's duration", () => {
  const slowNotes = ({ notes = [] }) => notes.filter((note) => note.includes('usually'));

  test('is that of its slowest node, and a slow run is no warning', async () => {
    const world = worldAfter(5);
    delay(runsOn(world, 'n2')[0], 40, 103);
    const answer = await world.ask('list_backup_jobs');
    const { row } = runsOn(world, 'n2')[0];
    expect(answer.jobs).toMatchObject([{ last_took_s: row.endtime - row.starttime, last_result: 'ok' }]);
    expect(slowNotes(answer)).toEqual([expect.stringMatching(/on n2 .* went to 103 \(g103\)\.$/)]);
  });

  test.each([
    ['a wait', (last) => delay(last, 40), /went to waiting/],
    [
      'a lost bitmap',
      (last) => [delay(last, 40, 100), addToLog(last, 100, 'INFO: scsi0: dirty-bitmap status: created new')],
      /went to reading 100 \(g100\) in full/,
    ],
    [
      'a guest that is always read in full',
      (last, runs) => [
        delay(last, 40, 100),
        runs.map((run) => addToLog(run, 100, 'INFO: scsi0: dirty-bitmap status: created new')),
      ],
      /went to 100 \(g100\)\.$/,
    ],
    ['three guests alike', (last) => [100, 101, 102].map((vmid) => delay(last, 15, vmid)), /usually [\d.]+ min\.$/],
    [
      "a guest whose duration isn't logged",
      (last) => [delay(last, 40), last.log.splice(endOf(last, 100), 1, 'INFO: Finished Backup of VM 100')],
      /usually [\d.]+ min\.$/,
    ],
  ])('says where the time went: %s', async (_, slowDown, ending) => {
    const world = worldAfter(5);
    slowDown(runsOn(world)[0], runsOn(world));
    expect(slowNotes(await world.ask('list_backup_jobs'))).toEqual([expect.stringMatching(ending)]);
  });

  test('names a guest that has joined the job', async () => {
    const world = worldAfter(0);
    world.jobs[0].exclude = [102];
    world.nights(5);
    world.jobs[0].exclude = [];
    world.nights(1);
    delay(runsOn(world)[0], 40, 102);
    expect(slowNotes(await world.ask('list_backup_jobs'))).toEqual([expect.stringMatching(/102 \(g102\), new in/)]);
  });

  test.each([
    ['it is under ten minutes longer', 5, (runs) => delay(runs[0], 9)],
    ['it is under twice as long', 5, (runs) => runs.map((run, at) => delay(run, at === 0 ? 55 : 30))],
    [
      'only two successes came before it',
      4,
      ([last, failed]) => [delay(last, 40), Object.assign(failed.row, { status: 'job errors' })],
    ],
    ['only two runs came before it', 3, (runs) => delay(runs[0], 40)],
    [
      "the earlier runs' logs show another job",
      5,
      ([last, ...earlier]) => {
        delay(last, 40);
        for (const run of earlier) run.log = run.log.map((line) => line.replace('--storage nas', '--storage pbs'));
      },
    ],
  ])('gets no note if %s', async (_, nights, change) => {
    const world = worldAfter(nights);
    change(runsOn(world));
    expect(slowNotes(await world.ask('list_backup_jobs'))).toEqual([]);
  });

  test('gets no note if two jobs begin together', async () => {
    const world = worldAfter(0);
    world.addJob('second', world.pbs);
    world.nights(5);
    for (const last of runsOn(world).slice(0, 2)) delay(last, 40);
    expect(slowNotes(await world.ask('list_backup_jobs'))).toEqual([]);
  });

  test('gets three notes at most', async () => {
    const world = worldAfter(0);
    world.nodes = world.guests.map((guest, at) => Object.assign(guest, { node: `n${at + 1}` }).node);
    world.nights(5);
    for (const node of world.nodes) delay(runsOn(world, node)[0], 40);
    expect(slowNotes(await world.ask('list_backup_jobs'))).toHaveLength(3);
  });

  test('costs one more log for a slow run', async () => {
    const [usual, slow] = [worldAfter(5), worldAfter(5)];
    delay(runsOn(slow)[0], 40);
    for (const world of [usual, slow]) await world.ask('list_backup_jobs');
    expect([usual, slow].map((world) => logsRead(world).size)).toEqual([2, 3]);
  });
});

describe('a run that ended OK, but logged an error', () => {
  const listTasks = (world, args = {}) => world.ask('list_recent_tasks', { since: '7d', ...args });
  const reasonsIn = ({ tasks }) => tasks.flatMap(({ upid, state, why }) => (why === undefined ? [] : { upid, state }));
  const givesAllClear = ({ summary }) => summary.includes('no failures');

  test("is the job's warning, and has a reason in the list of tasks", async () => {
    const world = worldAfter(2);
    const [last] = runsOn(world);
    addToLog(last, 100, THAW_FAILED);
    expect((await world.ask('list_backup_jobs')).jobs).toMatchObject([{ last_result: 'warning' }]);
    const list = await listTasks(world, { type: 'backup' });
    expect([reasonsIn(list), givesAllClear(list)]).toEqual([[{ upid: last.upid, state: 'ok' }], false]);
    expect((await listTasks(world, { state: 'problem' })).summary).toContain('100 (g100)');
  });

  test.each([
    ['its guest has restarted', THAW_FAILED, (world) => world.guestTask(world.guest(100), 'reboot')],
    ['a later run has replaced it', THAW_FAILED, (world) => world.nights(1)],
    ['its guest has been removed', THAW_FAILED, (world) => world.remove(world.guest(100))],
    ['the job has been run again by hand', THAW_FAILED, (world) => world.runNow(world.jobs[0])],
    ['its guest has been backed up again', THAW_FAILED, (world) => world.backUpNow(world.guest(100), world.nas)],
    ["the error is a hook script's", 'INFO: ERROR: the ping to the monitor failed', () => undefined],
  ])('is no news if %s', async (_, line, goOn) => {
    const world = worldAfter(2);
    addToLog(runsOn(world)[0], 100, line);
    goOn(world);
    expect((await world.ask('list_backup_jobs')).jobs).toMatchObject([{ last_result: 'ok' }]);
    const list = await listTasks(world, { type: 'backup' });
    expect([reasonsIn(list), givesAllClear(list)]).toEqual([[], true]);
  });

  test("is named in its guest's tasks, and not in another's", async () => {
    const world = worldAfter(2);
    addToLog(runsOn(world)[0], 100, THAW_FAILED);
    const namesIt = async (vmid) => /logged an error for 100/.test((await listTasks(world, { vmid })).summary);
    expect([await namesIt(100), await namesIt(102)]).toEqual([true, false]);
  });

  test("isn't said to last, in a period that later backups have followed", async () => {
    const world = worldAfter(2);
    addToLog(runsOn(world)[0], 100, THAW_FAILED);
    const until = new Date(world.now * 1000).toISOString();
    world.nights(2);
    const { tasks } = await listTasks(world, { type: 'backup', until });
    expect(tasks.flatMap(({ why }) => why ?? [])).toEqual([expect.stringContaining('after this period')]);
  });

  test('stays if the next backup finds the guest frozen', async () => {
    const world = worldAfter(2);
    addToLog(runsOn(world)[0], 100, THAW_FAILED);
    addToLog(world.backUpNow(world.guest(100), world.nas), 100, THAW_FAILED);
    expect((await world.ask('list_backup_jobs')).jobs).toMatchObject([{ last_result: 'warning' }]);
  });

  test('is named if the run ended with warnings, too', async () => {
    const world = worldAfter(2);
    const [last] = runsOn(world);
    addToLog(last, 100, THAW_FAILED);
    last.row.status = 'WARNINGS: 1';
    const { summary } = await listTasks(world, { state: 'problem' });
    expect(['100 (g100)', 'ended OK'].map((words) => summary.includes(words))).toEqual([true, false]);
  });

  test('is named if the run failed for another guest, and ends with such a run', async () => {
    const world = worldAfter(1);
    world.guest(101).fails = true;
    world.nights(1);
    const namesIt = async () => /logged an error for 100/.test((await listTasks(world, { vmid: 100 })).summary);
    const [last, first] = runsOn(world);
    addToLog(first, 100, THAW_FAILED);
    expect(await namesIt()).toBe(false);
    addToLog(last, 100, THAW_FAILED);
    expect(await namesIt()).toBe(true);
  });

  test('stays if the next run failed for that very guest', async () => {
    const world = worldAfter(1);
    addToLog(runsOn(world)[0], 100, THAW_FAILED);
    world.guest(100).fails = true;
    world.nights(1);
    expect((await listTasks(world)).summary).toContain('logged an error for 100');
  });

  test("can't be ruled out for a guest if the log of a run that failed for another is gone", async () => {
    const world = worldAfter(1);
    world.guestTask(world.guest(100), 'snapshot');
    world.guest(101).fails = true;
    world.nights(1);
    runsOn(world)[0].log = [];
    const list = await listTasks(world, { vmid: 100 });
    expect([givesAllClear(list), list.coverage]).toEqual([false, 'partial']);
  });

  test('is no news if it concerns only a copy that a partly failed run has replaced', async () => {
    const world = worldAfter(1);
    addToLog(runsOn(world)[0], 100, THAW_FAILED.replace('thaw', 'freeze'));
    world.guest(101).fails = true;
    world.nights(1);
    expect((await listTasks(world)).summary).not.toContain('logged an error');
  });

  test("isn't the second line of a failure's reason", async () => {
    const world = worldAfter(1);
    world.guest(101).fails = true;
    world.nights(1);
    const { log } = runsOn(world)[0];
    log.splice(log.findIndex((line) => line.includes('VM 101 failed')) + 1, 0, 'ERROR: no space left on device');
    expect((await listTasks(world)).summary).not.toContain('logged an error');
  });

  test("may lie beyond the end of a log that is too long, so the job's result is unknown", async () => {
    const world = worldAfter(2);
    const [last] = runsOn(world);
    const usual = world.override;
    world.override = (path, params, query) => (query.start > 0 ? [] : usual(path, params, query));
    const session = world.connect();
    const totalOf = ({ upid }) => (upid === last.upid ? 200_000 : undefined);
    const get = async (path, params, ...rest) => ({ ...(await session.get(path, params, ...rest)), total: totalOf(params) });
    expect((await world.ask('list_backup_jobs', {}, { ...session, get })).jobs).toMatchObject([{ last_result: 'unknown' }]);
  });

  test("isn't suspected of a weekly job because another node fails", async () => {
    const world = worldAfter(0);
    world.addJob('weekly', world.pbs, { isWeekly: true, vmids: [100, 101] });
    world.nights(9);
    world.fails = ({ upid }) => upid === runsOn(world, 'n2')[0].upid;
    const { jobs } = await world.ask('list_backup_jobs');
    expect(jobs.find(({ id }) => id === 'weekly').last_result).toBe('ok');
  });

  test("can't be ruled out while a log is unread", async () => {
    const world = worldAfter(2);
    world.fails = ({ upid }) => upid === runsOn(world)[0].upid;
    const list = await listTasks(world);
    expect([givesAllClear(list), list.coverage]).toEqual([false, 'partial']);
    expect((await world.ask('list_backup_jobs')).jobs).toMatchObject([{ last_result: 'unknown' }]);
  });

  test("can't be ruled out if the log is gone", async () => {
    const world = worldAfter(2);
    runsOn(world)[0].log = ['unable to open file - No such file or directory'];
    const list = await listTasks(world);
    expect([givesAllClear(list), list.coverage]).toEqual([false, 'partial']);
  });

  test('is looked for in one log of an hourly job', async () => {
    const world = worldAfter(1);
    const [job] = world.jobs;
    const hourAfter = (time) => (Math.floor(time / HOUR) + 1) * HOUR;
    for (let hour = 0; hour < 30; hour += 1) {
      world.now = hourAfter(world.now);
      world.runJob(job, () => '--quiet 1', { start: world.now });
    }
    job.row = { schedule: 'hourly', 'next-run': hourAfter(world.now) };
    const list = await listTasks(world, { type: 'backup' });
    expect([givesAllClear(list), list.coverage, logsRead(world).size]).toEqual([true, 'complete', 2]);
  });

  test("isn't looked for in an older night's backup", async () => {
    const world = worldAfter(1);
    const byHand = world.backUpNow(world.guest(100), world.nas);
    world.nights(3);
    await listTasks(world, { type: 'backup' });
    expect(logsRead(world)).not.toContain(byHand.upid);
  });

  test('is looked for in ten logs per node at most, and the rest are a gap', async () => {
    const world = worldAfter(0);
    for (let count = 0; count < 11; count += 1) world.runNow(world.jobs[0]);
    const list = await listTasks(world, { type: 'backup' });
    expect([givesAllClear(list), list.coverage, logsRead(world).size]).toEqual([false, 'partial', 20]);
  });

  test('is looked for on each of twelve nodes', async () => {
    const world = worldAfter(0);
    world.nodes = Array.from({ length: 12 }, (_, at) => `n${at + 1}`);
    world.nights(2);
    const list = await listTasks(world, { type: 'backup' });
    expect([givesAllClear(list), list.coverage, logsRead(world).size]).toEqual([true, 'complete', 12]);
  });

  test('is found in the earlier of two jobs', async () => {
    const world = worldAfter(0);
    world.addJob('second', world.pbs);
    world.nights(2);
    const [, earlier] = runsOn(world);
    addToLog(earlier, 100, THAW_FAILED.replace('thaw', 'freeze'));
    expect(reasonsIn(await listTasks(world, { type: 'backup' }))).toMatchObject([{ upid: earlier.upid }]);
  });
});

describe('a column that needs more than the token sees', () => {
  const explained = ({ notes = [] }) => notes.flatMap((note) => /^(?:second_copy|oldest_backup)/.exec(note) ?? []);
  const fields = ['vmid', 'second_copy', 'oldest_backup'];

  test("oldest_backup comes from the storage's list", async () => {
    const world = worldAfter(4, { view: 'lists' });
    const answer = await world.ask('check_backup_coverage', { fields, vmid: 100 });
    const oldest = world.archivesOf(100).at(-1).time;
    expect([Date.parse(answer.guests[0].oldest_backup) / 1000, explained(answer)]).toEqual([oldest, ['second_copy']]);
  });

  test("is empty while a job's storage can't be read, which may hold older backups", async () => {
    const world = worldAfter(0, { view: 'lists' });
    world.addJob('second', world.pbs);
    world.nights(2);
    world.fails = ({ path, storage }) => path.endsWith('/content') && storage === 'pbs';
    const answer = await world.ask('check_backup_coverage', { fields, vmid: 100 });
    expect([answer.guests, explained(answer)]).toEqual([[{ vmid: 100 }], ['second_copy', 'oldest_backup']]);
  });

  test('never comes from the logs, and is explained only on request', async () => {
    const world = worldAfter(4);
    const answer = await world.ask('check_backup_coverage', { fields, vmid: 100 });
    expect([answer.guests, explained(answer)]).toEqual([[{ vmid: 100 }], ['second_copy', 'oldest_backup']]);
    expect(explained(await world.ask('check_backup_coverage', { vmid: 100 }))).toEqual([]);
  });
});

test("a backup server's days end at the nodes' midnight too", async () => {
  const world = worldAfter(2, { view: 'server', storage: 'pbs' });
  const { override } = world;
  world.override = (path, ...rest) =>
    path === '/nodes/{node}/time' ? { timezone: 'America/Los_Angeles' } : override(path, ...rest);
  const { guests } = await world.tryToAsk('check_backup_coverage', { vmid: 100, fields: ['days_verified'] });
  expect(guests[0].days_verified.slice(-4)).toBe('-nn-');
});

describe("an offline node's backups", () => {
  const commandsIn = ({ notes = [] }) => notes.flatMap((note) => note.match(/ssh \S+ pvesm[^;]*/g) ?? []);

  test("are said to be in that node's logs", async () => {
    const world = worldAfter(2);
    world.offline.add('n2');
    const { guests } = await world.ask('check_backup_coverage', { vmid: 103 });
    expect(guests[0].issues).toContainEqual(expect.stringMatching(/nas.*logs.*n2/));
  });

  test.each([
    ['logs', 'nas', { node: 'n2' }, ['ssh n1 pvesm list nas --content backup']],
    ['logs', 'nas', { vmid: 103 }, ['ssh n1 pvesm list nas --content backup --vmid 103']],
    ['logs', 'nas', { vmid: 100 }, []],
    ['logs', 'local', { node: 'n2' }, []],
    ['lists', 'nas', { node: 'n2' }, []],
  ])('seen by %s on %s, for %o, get the commands %o', async (view, storage, args, commands) => {
    const world = worldAfter(2, { view, storage });
    world.offline.add('n2');
    expect(commandsIn(await world.ask('check_backup_coverage', args))).toEqual(commands);
  });
});

describe("a storage whose backups the token can't list", () => {
  async function listBackups(world) {
    const { hidden, next = [] } = await world.tryToAsk('list_storage_content', { content: 'backup', vmid: 100 });
    const advised = hidden.filter(({ privilege }) => privilege === 'Datastore.AllocateSpace').flatMap(({ paths }) => paths);
    return { advised: advised.sort(), steps: next.flatMap((step) => /^list_backup_snapshots(?: \w+=\S+)*/.exec(step) ?? []) };
  }

  test('leads to its connected server, and the other storages keep their advice', async () => {
    expect(await listBackups(worldAfter(2, { view: 'server', storage: 'pbs' }))).toEqual({
      advised: ['/storage/local', '/storage/nas'],
      steps: ['list_backup_snapshots datastore=main namespace=/ vmid=100'],
    });
  });

  test("keeps the advice on guests' privileges while another storage lacks only those", async () => {
    const world = worldAfter(2, { view: 'server', storage: 'pbs' });
    const usual = world.override;
    const granted = ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', 'Datastore.AllocateSpace'].map((name) => [name, 1]);
    world.override = (path, params, query) =>
      path === '/access/permissions' ? { [query.path ?? '/']: Object.fromEntries(granted) } : usual(path, params, query);
    const { hidden, next } = await world.tryToAsk('list_storage_content', { content: 'backup', vmid: 100 });
    expect(hidden.map(({ privilege }) => privilege)).toContain('VM.Backup');
    expect(next[0]).toMatch(/^list_backup_snapshots/);
  });

  test('advises no privilege if its server shows all that is asked for', async () => {
    const world = worldAfter(2, { view: 'server', storage: 'pbs' });
    expect(await world.tryToAsk('list_storage_content', { storage: 'pbs' })).toMatchObject({ hidden: [], coverage: 'partial' });
  });

  test.each([
    ['is on another server', (world) => Object.assign(world.pbs, { server: 'other.example' })],
    ['has a server that fails', (world) => Object.assign(world, { fails: ({ path }) => path.startsWith('server ') })],
  ])('keeps its advice if it %s', async (_, change) => {
    const world = worldAfter(2, { view: 'server', storage: 'pbs' });
    change(world);
    expect(await listBackups(world)).toEqual({ advised: ['/storage/local', '/storage/nas', '/storage/pbs'], steps: [] });
  });
});
