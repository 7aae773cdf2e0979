/** Plays random weeks of backups, and holds the figures of `since=` against what the world has done. */

import fc from 'fast-check';
import { expect } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { DAY, HOUR, MINUTE } from '../../../src/util/time/durations.ts';
import { BackupWorld, NODES, responseOf } from '../../support/backup-world.ts';

export const iso = (time) => new Date(time * 1000).toISOString();

/** Notes each attempt at a backup, and when each guest began. Its nodes have a task from long ago, as real ones do. */
export class PeriodWorld extends BackupWorld {
  attempts = [];
  births = new Map();
  isHidden = (_task) => false;

  constructor() {
    super();
    this.now -= 50 * DAY;
    for (const node of NODES) this.addTask(node, 'aptupdate', '', []);
    this.now += 50 * DAY;
  }

  backUp(guest, ...rest) {
    this.attempts.push({ identity: guest.identity, time: this.now, ok: !guest.fails, isEmpty: guest.savesNoDisk });
    return super.backUp(guest, ...rest);
  }

  run(node, guests, ...rest) {
    const task = super.run(node, guests, ...rest);
    if (guests.length === 1 && task.status === 'OK') this.attempts.at(-1).ownTask = task;
    if (task.isRefused)
      for (const { identity } of guests) this.attempts.push({ identity, time: task.starttime, ok: false, isRefused: true });
    return task;
  }

  recreate(guest) {
    this.guestTask(guest, 'destroy');
    this.begin(guest, this.guestTask(guest, 'create'));
  }

  /** Adds a guest like 101 or 102, by a task under its own VMID or, for a clone, under its source's. */
  add(vmid, node, how, log = [`creating a clone of VM 102 with ID ${vmid}`]) {
    const guest = { vmid, node, name: `g${vmid}`, type: vmid % 2 === 0 ? 'qemu' : 'lxc', savesData: true, started: this.now };
    this.guests.push(guest);
    const cloneType = guest.type === 'qemu' ? 'qmclone' : 'vzclone';
    this.begin(guest, how === 'clone' ? this.addTask(node, cloneType, 102, log) : this.guestTask(guest, how));
    guest.started = this.now;
  }

  begin(guest, task) {
    guest.identity = task.upid;
    this.births.set(guest.identity, task.starttime);
  }

  /** Lets the reads of a node's tasks, or of these tasks' logs, fail. */
  hide({ node: hiddenNode, tasks = [] }) {
    this.isHidden = (task) => task.node === hiddenNode || tasks.includes(task);
    this.override = (path, { node, upid }) => {
      if (path === '/cluster/resources' && hiddenNode)
        return responseOf(this, path, {}, {}).map((row) =>
          row.node === hiddenNode ? { ...row, status: row.type === 'node' ? 'offline' : 'unknown', uptime: 0 } : row,
        );
      if (node === hiddenNode && node !== undefined) return new ApiError('node-unreachable', 'No route to host');
      return tasks.some((task) => task.upid === upid) ? [{ n: 1, t: 'unable to open file - No such file' }] : undefined;
    };
  }

  /** Undefined if the guest didn't exist yet. */
  truthOf({ identity, type }, since, to) {
    const from = Math.max(since, this.births.get(identity) ?? 0);
    if (from >= to) return undefined;
    // A successful task for one guest counts as good from its start, unless its log is read. That of a container never is.
    const byStatus = (one) =>
      one.ownTask && (type === 'lxc' || this.isHidden(one.ownTask))
        ? { ...one, time: one.ownTask.starttime, isEmpty: false }
        : one;
    const own = this.attempts.map(byStatus).filter((one) => one.identity === identity && one.time >= from && one.time < to);
    const marks = [from, ...own.filter(({ ok, isEmpty }) => ok && !isEmpty).map(({ time }) => time), to].sort((a, b) => a - b);
    return {
      good: marks.length - 2,
      empty: own.filter(({ ok, isEmpty }) => ok && isEmpty).length,
      failed: own.filter(({ ok }) => !ok).length,
      refused: own.filter(({ isRefused }) => isRefused).length,
      gap: Math.max(...marks.slice(1).map((time, at) => time - marks[at])),
    };
  }
}

const pick = (items, number) => items[number % items.length];

const EVENTS = {
  'backup now': (world, guest) => world.backUpNow(guest, world.local),
  'run now': (world, _, n) => world.runNow(pick(world.jobs, n)),
  'break or fix a guest': (_, guest) => Object.assign(guest, { fails: !guest.fails }),
  'leave out all disks, or include them': (_, guest) =>
    Object.assign(guest, { savesNoDisk: guest.type === 'qemu' && !guest.savesNoDisk }),
  'leave out the data, or include it': (_, guest) => Object.assign(guest, { savesData: !guest.savesData }),
  'nights without any run': (world, _, n) => Object.assign(world, { now: world.now + (1 + (n % 5)) * DAY }),
  'switch a storage': ({ nas }) => Object.assign(nas, { state: nas.state === 'on' ? 'dead' : 'on' }),
  'switch a job': (world, _, n) => Object.assign(pick(world.jobs, n), { enabled: !pick(world.jobs, n).enabled }),
  'delete a backup': (world, { vmid }) =>
    world
      .archivesOf(vmid)
      .slice(0, 1)
      .map((archive) => world.delete(archive)),
  'restore its own'(world, guest) {
    const archive = world.archivesOf(guest.vmid).find(({ identity }) => identity === guest.identity);
    if (archive) world.restore(guest, archive);
  },
  migrate: (world, guest) => world.migrate(guest),
  recreate: (world, guest) => world.recreate(guest),
  add: (world, _, n) => world.add(200 + world.births.size, pick(NODES, n), pick(['create', 'clone'], n >> 1)),
  remove: (world, guest) => world.guests.length > 3 && world.remove(guest),
};

const event = fc.tuple(fc.constantFrom(...Object.keys(EVENTS)), fc.nat(9), fc.nat(59));
const weeks = fc.array(fc.array(event, { maxLength: 2 }), { minLength: 12, maxLength: 20 });
const question = fc.record({ start: fc.nat(10 * 24), hours: fc.integer({ min: 1, max: 20 * 24 }), number: fc.nat(999) });

/** @param path where to begin among the stories of this seed, as a failure prints it */
export function playPeriods(seed, numRuns, path = '') {
  return fc.assert(fc.asyncProperty(weeks, question, play), { seed, numRuns, path, endOnFailure: true, unbiased: true });
}

async function play(days, { start, hours, number }) {
  const world = new PeriodWorld();
  const from = Math.ceil(world.now / HOUR) * HOUR + start * HOUR;
  world.addJob('all', world.nas, { exclude: [103, 104], keep: 1 });
  world.addJob('weekly', world.pbs, { vmids: [100, 101, 103], isWeekly: true });
  for (const events of days) {
    world.nights();
    for (const [name, guest, n] of events) {
      world.now += 10 * MINUTE;
      EVENTS[name](world, pick(world.guests, guest), n);
    }
  }
  // A VM's configuration records its creation.
  const answerWith = (faults) => {
    world.hide(faults);
    const { override } = world;
    world.override = (path, params) => {
      const ctime = path.endsWith('qemu/{vmid}/pending') && world.births.get(world.guest(params.vmid).identity);
      return override(path, params) ?? (ctime ? [{ key: 'meta', value: `ctime=${ctime}` }] : undefined);
    };
  };
  const to = Math.min(from + hours * HOUR, world.now);
  const period = { since: iso(from), until: iso(to) };
  const existing = world.guests.filter((guest) => world.truthOf(guest, from, to));
  const single = pick(world.guests, number);

  answerWith({});
  const { guests: rows, summary } = await world.ask('check_backup_coverage', period);
  expect(rows.map(({ vmid }) => vmid).sort()).toEqual(existing.map(({ vmid }) => vmid).sort());
  for (const row of rows) {
    const { good, empty, failed, refused, gap } = world.truthOf(world.guest(row.vmid), from, to);
    const counts = { ok: row.runs - row.failed_runs, empty: row.empty_runs ?? 0, gap: row.longest_gap_s };
    expect({ vmid: row.vmid, ...counts }).toEqual({ vmid: row.vmid, ok: good + empty, empty, gap });
    // A refused run names no guests. If it can't be counted for one, it is unclear.
    expect(row.failed_runs).toBeLessThanOrEqual(failed);
    expect(row.failed_runs + Math.min(refused, row.unclear_runs ?? 0)).toBe(failed);
  }
  await expectLimitsAndStates(world, rows, summary);
  const alone = await world.ask('check_backup_coverage', { ...period, vmid: single.vmid });
  expect(alone.guests ?? []).toEqual(rows.filter(({ vmid }) => vmid === single.vmid));

  const runs = world.tasks.filter(({ type }) => type === 'vzdump');
  for (const faults of [{ tasks: runs.filter((_, at) => (at + number) % 5 === 0) }, { node: pick(NODES, number) }]) {
    answerWith(faults);
    for (const row of (await world.ask('check_backup_coverage', period)).guests) {
      const truth = world.truthOf(world.guest(row.vmid), from, to);
      // A VMID's reuse can't be seen if its tasks are on the offline node.
      if (faults.node !== undefined && world.births.has(world.guest(row.vmid).identity)) continue;
      expect(row.longest_gap_s ?? row.gap_at_least_s ?? 0, `${row.vmid}`).toBeLessThanOrEqual(truth.gap);
      expect(row.longest_gap_s ?? row.gap_at_most_s, `${row.vmid}`).toBeGreaterThanOrEqual(truth.gap);
      expect(row.failed_runs ?? 0).toBeLessThanOrEqual(truth.failed);
      expect((row.runs ?? 0) - (row.failed_runs ?? 0)).toBeLessThanOrEqual(truth.good + truth.empty);
    }
  }
}

/** Each row has the state of today and its own job's limit, and the first line names those who exceeded that. */
async function expectLimitsAndStates(world, rows, summary) {
  const { guests: today } = await world.ask('check_backup_coverage', {});
  for (const { vmid, state, max_age_s } of rows) {
    const present = today.find((row) => row.vmid === vmid);
    expect({ vmid, state }).toEqual({ vmid, state: present.state });
    if (present.max_age_s !== undefined) expect(max_age_s).toBe(present.max_age_s);
  }
  const late = rows.filter((row) => row.longest_gap_s > row.max_age_s).map(({ vmid }) => vmid);
  const named = /\. Guests? ([^.]*?) went longer/.exec(summary)?.[1].match(/\d{3}/g) ?? [];
  expect(named.map(Number)).toEqual(late.sort().slice(0, 4));
  expect(summary).not.toContain('%');
}
