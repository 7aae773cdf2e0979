/** Plays random fortnights with the lists of backups refused, and holds the verdicts against the archives that exist. */

import fc from 'fast-check';
import { expect } from 'vitest';
import { HOUR, MINUTE } from '../../../src/util/time/durations.ts';
import { BackupWorld, NODES } from '../../support/backup-world.ts';

const RECENT = 36 * HOUR;

const pick = (items, number) => items[number % items.length];
const reachable = (archives) => archives.filter(({ storage }) => storage.state === 'on');

/** What can happen by day. Each gets a guest, and a number with which to choose anything else. */
const EVENTS = {
  'backup now': (world, guest, n) => world.backUpNow(guest, pick(world.storages, n)),
  'run now': (world, _, n) => world.runNow(pick(world.jobs, n), pick(['root@pam', 'anna@pve'], n)),
  'break a guest': (_, guest) => Object.assign(guest, { fails: true }),
  'fix all guests': (world) => world.guests.map((guest) => Object.assign(guest, { fails: false })),
  'delete backups'(world, { vmid }, n) {
    for (const archive of reachable(world.archivesOf(vmid)).slice(0, pick([1, 2, 99], n)))
      world.delete(archive, archive.storage.shared ? pick(NODES, n) : archive.node);
  },
  'delete any backup'(world, { vmid }, n) {
    const archive = pick(reachable(world.archivesOf(vmid)), n);
    if (archive) world.delete(archive);
  },
  'restore its own'(world, guest, n) {
    const archive = pick(reachable(world.archivesOf(guest.vmid)), n);
    if (archive && n % 2 === 0) world.guestTask(guest, 'destroy');
    if (archive) world.restore(guest, archive);
  },
  'restore another'(world, guest) {
    const archive = reachable(world.archives).find(({ vmid, type }) => vmid !== guest.vmid && type === guest.type);
    if (archive) world.restore(guest, archive);
  },
  recreate: (world, guest) => world.recreate(guest),
  migrate: (world, guest) => world.migrate(guest),
  'rename a guest': (_, guest) => Object.assign(guest, { name: `${guest.name}x` }),
  'switch a volume': (_, guest) => Object.assign(guest, { savesData: !guest.savesData }),
  'switch a job': (world, _, n) => Object.assign(pick(world.jobs, n), { enabled: !pick(world.jobs, n).enabled }),
  'change a retention': (world, _, n) => Object.assign(pick(world.jobs, n), { keep: pick([1, 2, 7], n >> 2) }),
  'add or remove a guest'(world, _, n) {
    const job = pick(world.jobs.slice(1), n);
    job.vmids = job.vmids.includes(102) ? job.vmids.slice(0, -1) : [...job.vmids, 102];
  },
  'rename a storage': ({ nas }) => Object.assign(nas, { name: `${nas.name}x` }),
  'replace a disk': ({ local }) => Object.assign(local, { path: `${local.path}/new` }),
  'switch a storage': (world, _, n) =>
    Object.assign(pick([world.nas, world.pbs], n), { state: pick(['on', 'on', 'asleep', 'disabled', 'dead'], n >> 1) }),
};

const event = fc.tuple(fc.constantFrom(...Object.keys(EVENTS)), fc.nat(4), fc.nat(59));
const fortnight = fc.array(fc.array(event, { maxLength: 4 }), { minLength: 14, maxLength: 14 });

export function playFortnights(seed, numRuns) {
  return fc.assert(fc.asyncProperty(fc.boolean(), fortnight, play), { seed, numRuns, endOnFailure: true, unbiased: true });
}

async function play(hasJobForAll, days) {
  const world = new BackupWorld();
  world.addJob('all', world.pbs, { enabled: hasJobForAll });
  world.addJob('first', world.nas, { vmids: [100, 101] });
  world.addJob('second', world.nas, { vmids: [103, 104], keep: 1 });
  world.addJob('own', world.local, { vmids: [101] });
  world.nights();
  for (const [day, events] of days.entries()) {
    world.nights();
    for (const [name, guest, number] of events) {
      EVENTS[name](world, world.guests[guest], number);
      world.now += 10 * MINUTE;
    }
    await expectTrueCoverage(world, `day ${day}`, pick(world.guests, day));
    await expectTrueJobs(world, `day ${day}`);
  }
}

async function expectTrueCoverage(world, day, single) {
  for (const args of [{}, { vmid: single.vmid }]) {
    const { guests } = await askFrugally(world, 'check_backup_coverage', args);
    expect(guests).toHaveLength(args.vmid ? 1 : world.guests.length);
    for (const row of guests) {
      const guest = world.guest(row.vmid);
      const holdsItsData = ({ identity, savesData }) => identity === guest.identity && savesData;
      const isAtHand = ({ storage, time }) => storage.state !== 'dead' && world.now - time < RECENT;
      const good = world.archivesOf(guest.vmid).filter(holdsItsData).filter(isAtHand);
      const job = guest.lastArchive?.job;
      const isSaved = good.includes(guest.lastArchive) && job?.enabled && world.guestsOf(job).includes(guest);
      const about = `${day} ${JSON.stringify([args, row])}`;
      if (good.length === 0) expect(row.state, about).not.toBe('covered');
      if (isSaved) expect(row.state, about).toBe('covered');
    }
  }
}

async function expectTrueJobs(world, day) {
  for (const node of NODES) {
    const { findings = [] } = await askFrugally(world, 'check_health', { check: ['B14'], node });
    const reported = findings.flatMap(({ on }) => on).map((label) => label.split(' ')[0]);
    for (const job of world.jobs) {
      const expected = isFailing(world, job, node);
      if (expected !== undefined) expect(reported.includes(job.id), `${day}: ${job.id} on ${node}`).toBe(expected);
    }
  }
}

/** Undefined if a run that logged no command leaves that open. */
function isFailing(world, job, node) {
  if (!job.enabled) return false;
  const runs = world.tasks.filter((task) => task.node === node && task.storage === job.storage);
  const last = runs.find((task) => task.job === job || task.isRefused);
  if (last === undefined) return false;
  // A job starts no task on a node that its guests have left, so nothing could end its alarm there.
  if (world.guestsOf(job, node).length === 0 && world.now - last.starttime > RECENT && !last.isRefused) return false;
  if (!last.isRefused) return last.status !== 'OK';
  const isOnlyJob = world.jobs.every((other) => other === job || other.storage !== job.storage);
  const mayBeByHand = last.id !== '' || last.user !== 'root@pam';
  return isOnlyJob && !mayBeByHand && world.now - last.starttime < RECENT ? true : undefined;
}

async function askFrugally(world, tool, args) {
  world.requests = [];
  const answer = await world.ask(tool, args);
  const logs = world.requests.filter(({ path }) => path.endsWith('/log')).map(({ upid }) => upid);
  expect(logs).toEqual([...new Set(logs)]);
  expect(world.requests.filter(({ path, vmid }) => path.endsWith('/tasks') && vmid !== undefined)).toEqual([]);
  return answer;
}
