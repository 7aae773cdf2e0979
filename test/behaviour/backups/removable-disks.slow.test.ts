/** Jobs on a removable datastore, and what the daily report says while its disk comes and goes. */

import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerDatastore, ServerJob, ServerWorld } from 'fake-proxmox/pbs/types.ts';
import { assert, describe, expect, test } from 'vitest';
import { hasChanged } from '../../../src/report/compare/worth-a-message.ts';
import type { SavedRun } from '../../../src/report/runs.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { answerOf } from '../../../src/view/answers.ts';
import { dataOf, reportOf } from '../../support/reports.ts';
import { ask, SECONDS, serverWithNas } from '../../support/server-with-nas.ts';

const NO_DISK = "datastore 'second' is not mounted";
const FULL = 'No space left on device (os error 28)';

/** How many days ago a job ran, and its status; null while it runs. Newest first. */
type Runs = readonly (readonly [number, string | null])[];

const missedFor = (days: number, perDay = 1): Runs =>
  Array.from({ length: days * perDay }, (_, index) => [0.1 + index / perDay, NO_DISK]);

function diskOf({ datastores }: ServerWorld): ServerDatastore {
  const disk = datastores.find(({ name }) => name === 'second');
  assert(disk);
  return disk;
}

function addRuns(world: ServerWorld, type: string, id: string, runs: Runs, now = SECONDS) {
  const tasks = runs.map(([days, status]) => serverTask(type, id, Math.round(now - days * DAY), { status, seconds: 1 }));
  world.tasks.push(...tasks);
  return tasks[0];
}

function addSync(world: ServerWorld, id: string, runs: Runs, config: object = {}, more: Partial<ServerJob> = {}): void {
  const settings = { id, store: 'second', 'remote-store': 'main', ...config };
  const last = addRuns(world, 'syncjob', `-:${settings['remote-store']}:${settings.store}::${id}`, runs);
  world.jobs.push({ kind: 'sync', config: settings, schedule: 'daily', last, ...more });
}

/** Asks about a server whose datastore `second` is unplugged, and returns the findings about its jobs. */
async function examine(prepare: (world: ServerWorld) => unknown, args = {}) {
  const { world, newSession, hooks } = serverWithNas();
  diskOf(world).trouble = 'unplugged';
  prepare(world);
  const requests: string[] = [];
  hooks.before = (target) => requests.push(target);
  const answer = await ask(newSession(), 'get_backup_server', args);
  const ofJobs = answer.findings.filter(({ id, on }) => /^PBS-S0[12]/.test(id) && /usb|second/.test(on));
  return { ...answer, requests, severities: ofJobs.map(({ severity }) => severity), ofJobs };
}

const plugIn = (world: ServerWorld) => Object.assign(diskOf(world), { trouble: undefined });

describe('a job is judged by its newest run that found the disk', () => {
  test.each<[string, Runs, string[]]>([
    ['failed', [[0.1, FULL]], ['warning']],
    ['failed, and has missed the disk since', [...missedFor(3), [3.1, FULL], [4.1, 'OK']], ['warning']],
    ['failed a thousand attempts ago', [...missedFor(11, 96), [12, FULL]], ['warning']],
    ['succeeded after a failure', [...missedFor(3), [3.1, 'OK'], [4.1, FULL]], []],
    ['has yet to find its disk', missedFor(3), []],
  ])('a sync that %s', async (_, runs, severities) => {
    expect(await examine((world) => addSync(world, 'usb', runs))).toMatchObject({ severities });
  });

  test("another job's runs don't count", async () => {
    const { ofJobs } = await examine((world) => {
      addSync(world, 'usb', [...missedFor(2), [3, 'OK']]);
      addSync(world, 'other-usb', [[2.5, FULL]]);
    });
    expect(ofJobs.map(({ on }) => on)).toEqual([expect.stringContaining('other-usb')]);
  });

  test.each<[ServerJob['kind'], string, string]>([
    ['verify', 'verificationjob', 'second:usb'],
    ['prune', 'prunejob', 'second'],
  ])('a %s job, which leaves no task without the disk', async (kind, type, id) => {
    const examineAfter = (status: string) =>
      examine((world) => {
        const last = addRuns(world, type, id, [[40, status]]);
        const config = { id: 'usb', store: 'second', 'keep-last': 3 };
        world.jobs.push({ kind, config, schedule: 'daily', last, nextRun: SECONDS - 39 * DAY });
      });
    expect([(await examineAfter(FULL)).severities, (await examineAfter('OK')).severities]).toEqual([['warning'], []]);
  });

  test.each<[string, Runs, string[]]>([
    ['failed two weeks ago', [[14, FULL]], ['warning']],
    [
      'succeeded after a failure',
      [
        [1, 'OK'],
        [2, FULL],
      ],
      [],
    ],
  ])('a garbage collection that %s', async (_, runs, severities) => {
    expect(await examine((world) => addRuns(world, 'garbage_collection', 'second', runs))).toMatchObject({ severities });
  });

  test.each<[string, (world: ServerWorld) => unknown]>([
    ['the disk is back', (world) => [plugIn(world), addSync(world, 'usb', [...missedFor(3), [4, 'OK']])]],
    ['it has never found it', (world) => [plugIn(world), addSync(world, 'usb', missedFor(3))]],
    ['its source is away', (world) => addSync(world, 'usb', missedFor(3), { store: 'nas1', 'remote-store': 'second' })],
  ])('a missed disk is no failure if %s', async (_, prepare) => {
    expect(await examine(prepare)).toMatchObject({ severities: [], jobs: [{ job: 'usb', state: 'no-disk' }] });
  });

  test('a disk that is there costs no further list of tasks', async () => {
    const { requests } = await examine((world) => [plugIn(world), addSync(world, 'usb', [[1, FULL]])]);
    expect(requests.filter((target) => target.includes('store=second&typefilter'))).toEqual([]);
  });
});

describe('a sync that runs when its disk is mounted, and has no schedule', () => {
  test.each<[string, Runs, string[], string[]]>([
    ['failed nine days ago', [[9, FULL]], ['warning'], ['info']],
    ['succeeded three weeks ago', [[21, 'OK']], [], []],
    ["hasn't had its disk for 90 days", [[90, 'OK']], ['warning'], ['info']],
  ])('that %s', async (_, runs, severities, severitiesIfRunByHand) => {
    const examineWith = (config: object) => examine((world) => addSync(world, 'usb', runs, config, { schedule: undefined }));
    expect(await examineWith({ 'run-on-mount': true })).toMatchObject({ severities });
    expect(await examineWith({})).toMatchObject({ severities: severitiesIfRunByHand });
  });
});

describe('a sync without its disk', () => {
  const GONE: Runs = [...missedFor(36), [36.1, 'OK']];

  test.each<[string, Runs, Partial<ServerJob>, string[]]>([
    ['for 34 days', [...missedFor(34), [34.1, 'OK']], {}, []],
    ['for 36 days', GONE, {}, ['warning']],
    ['in all its known runs', missedFor(40), {}, ['warning']],
    ['and without a schedule', [[40, 'OK']], { schedule: undefined }, ['info']],
    ['that left no task when it was due', [[40, 'OK']], { schedule: 'monthly' }, ['warning']],
    ["that hasn't been due", [[40, 'OK']], { schedule: 'quarterly' }, []],
    [
      'that was due once',
      [
        [1, NO_DISK],
        [40, 'OK'],
      ],
      { schedule: 'quarterly' },
      ['warning'],
    ],
  ])('%s', async (_, runs, more, severities) => {
    expect(await examine((world) => addSync(world, 'usb', runs, {}, more))).toMatchObject({ severities });
  });

  test('still warns once the disk is back, until a run finds it', async () => {
    expect(await examine((world) => [plugIn(world), addSync(world, 'usb', GONE)])).toMatchObject({ severities: ['warning'] });
  });

  test.each<[string, Runs, object, string]>([
    ['succeeded', [[20, 'OK']], {}, 'info'],
    [
      'succeeded, and is running again',
      [
        [0, null],
        [20, 'OK'],
      ],
      {},
      'info',
    ],
    ['succeeded too long ago', [[37, 'OK']], {}, 'warning'],
    ['only failed', [[1, FULL]], {}, 'warning'],
    ['has another source', [[1, 'OK']], { 'remote-store': 'nas2' }, 'warning'],
    ['copies only a part of the source', [[1, 'OK']], { 'remote-ns': 'prod' }, 'warning'],
    ["copies a remote's datastore of that name", [[1, 'OK']], { remote: 'offsite' }, 'warning'],
  ])('beside another that %s', async (_, runs, config, severity) => {
    const prepare = (world: ServerWorld) => [
      addSync(world, 'usb', GONE),
      addSync(world, 'nas', runs, { store: 'nas1', ...config }),
    ];
    expect(await examine(prepare, { datastore: 'second' })).toMatchObject({ severities: [severity] });
  });
});

describe('the daily report', () => {
  const NOON = Date.UTC(2026, 10, 30, 12) / 1000;
  type Change = (world: ServerWorld) => unknown;

  /** Reports on the demo with one list of changes for each morning. The first report has nothing to compare with. */
  async function mornings(...days: readonly (readonly Change[])[]) {
    const reports = [];
    let previous: SavedRun | undefined;
    for (const [index, changes] of days.entries()) {
      const data = await dataOf({ backupServer: {} }, ({ backupServer }) =>
        changes.map((change) => change(backupServer().world)),
      );
      const as_of = new Date((NOON + index * 25 * HOUR) * 1000).toISOString();
      const Health = { answer: { ...answerOf(data.replies['Health']), as_of } };
      const report = reportOf({ ...data, replies: { ...data.replies, Health } }, previous);
      previous = report.saved;
      reports.push(report);
    }
    const isTelling = ({ kind, finding }) => kind === 'resolved' || (kind !== 'unchecked' && finding.severity !== 'info');
    return reports.slice(1).map(({ comparison }) => ({
      isNews: comparison !== undefined && hasChanged(comparison),
      changes: comparison?.changes.filter(isTelling).map(({ kind, finding }) => `${kind} ${finding.check}`),
    }));
  }

  const QUIET = { isNews: false, changes: [] };
  const unplug: Change = (world) => Object.assign(diskOf(world), { trouble: 'unplugged' });
  const fill: Change = (world) => Object.assign(diskOf(world), { used: diskOf(world).total * 0.99 });
  const seal: Change = (world) => Object.assign(diskOf(world), { maintenance: 'read-only' });
  const synced =
    (...runs: Runs): Change =>
    (world) => {
      const job = world.jobs.find(({ config }) => config.id === 'copy-prod');
      assert(job?.last);
      world.tasks.splice(world.tasks.indexOf(job.last), 1);
      job.last = addRuns(world, 'syncjob', job.last.id, runs, NOON);
    };
  const ageCopies: Change = (world) => {
    for (const group of [...diskOf(world).namespaces.values()].flat())
      group.snapshots = group.snapshots.map((snapshot) => ({ ...snapshot, time: snapshot.time - 3 * DAY }));
  };

  test('says nothing when the disk goes, stays away, and comes back with old copies', async () => {
    const missed = synced(...missedFor(3), [3.1, 'OK']);
    const days = await mornings([], [unplug], [unplug, missed], [unplug, missed], [missed, ageCopies], []);
    expect(days).toEqual([QUIET, QUIET, QUIET, QUIET, QUIET]);
  });

  test('resolves a failed sync that runs on mount once it has worked, even if its next try missed the disk', async () => {
    const failed = synced([1, FULL]);
    const onMount: Change = (world) => {
      const job = world.jobs.find(({ config }) => config.id === 'copy-prod');
      Object.assign(job, { schedule: undefined, config: { ...job.config, 'run-on-mount': true } });
    };
    const [day] = await mornings([onMount, failed], [onMount, unplug, synced([0.1, NO_DISK], [0.5, 'OK'], [1, FULL])]);
    expect(day.changes).toEqual(['resolved PBS-S01']);
  });

  test('neither resolves nor repeats the alarms of a full disk', async () => {
    const [failed, missed] = [synced([1, FULL]), synced([0.1, NO_DISK], [1, FULL])];
    const days = await mornings([fill, failed], [unplug, failed], [unplug, missed], [fill, missed], [unplug, missed]);
    expect(days).toEqual([QUIET, QUIET, QUIET, QUIET]);
  });

  test('neither resolves nor repeats a failed verification', async () => {
    const damage: Change = (world) => {
      const [group] = diskOf(world).namespaces.get('prod/pve') ?? [];
      const status = 'verification failed - please check the log for details';
      const last = addRuns(world, 'verificationjob', 'second:usb', [[0.1, status]], NOON);
      for (const snapshot of group.snapshots) snapshot.verification = { state: 'failed', upid: last.upid };
      world.jobs.push({ kind: 'verify', config: { id: 'usb', store: 'second' }, schedule: 'daily', last });
    };
    const [first, ...later] = await mornings([], [damage], [damage, unplug], [damage, unplug], [damage]);
    expect(first.changes).toEqual(expect.arrayContaining(['new PBS-S01', 'new PBS-V01']));
    expect(later).toEqual([QUIET, QUIET, QUIET]);
  });

  test('neither resolves nor repeats the alarms about copies that were behind before the disk left', async () => {
    const missed = synced([0.1, NO_DISK], [1, 'OK']);
    const [first, ...later] = await mornings([], [ageCopies], [unplug, missed], [ageCopies, missed], [ageCopies]);
    expect(first.changes).toEqual(expect.arrayContaining(['new PBS-J03', 'new PBS-S04']));
    expect(later).toEqual([QUIET, QUIET, QUIET]);
  });

  test("doesn't take unplugging for the repair of a job that couldn't start", async () => {
    expect(await mornings([seal], [unplug], [seal])).toEqual([QUIET, QUIET]);
  });

  test('resolves nothing once the tasks no longer show a run with the disk', async () => {
    expect(await mornings([synced([1, FULL])], [unplug, synced([0.1, NO_DISK])])).toEqual([QUIET]);
  });

  test.each<[string, Change[]]>([
    ['a failure', [synced([2, FULL])]],
    ['a long absence', [unplug, synced(...missedFor(40))]],
  ])('resolves %s if a good run was made before the disk left again', async (_, before) => {
    const days = await mornings(before, [unplug, synced([0.1, NO_DISK], [0.5, 'OK'], [2, FULL])]);
    expect(days).toEqual([{ isNews: true, changes: ['resolved PBS-S01'] }]);
  });
});
