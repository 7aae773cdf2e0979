/** Plays random mornings, and holds each report's findings against all that the owner has been sent. */

import fc from 'fast-check';
import { expect } from 'vitest';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { rankOf } from '../../../src/findings/severity.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { BAD_NEWS } from '../../../src/report/compare/classify-changes.ts';
import { ReportWorld } from '../../support/report-world.ts';

const FAILS_OFTEN = 'PVE-B17';
const ENDINGS = ['resolved', 'no_longer_listed', 'accepted'];
const MAX_DAYS_TO_END = 18;
const pick = (items, number) => items[number % items.length];

/** What can happen by day. Each gets a guest, and a number with which to choose anything else. */
const EVENTS = {
  'break a backup': (_, guest) => Object.assign(guest, { fails: true }),
  'break another backup instead'(world, guest) {
    for (const each of world.guests) each.fails = each === guest;
  },
  'fix all guests': (world) =>
    world.guests.map((guest) => Object.assign(guest, { fails: false, alternates: false, lock: undefined })),
  'make a backup fail every other night': (_, guest) => Object.assign(guest, { alternates: true }),
  'leave a lock': (_, guest) => Object.assign(guest, { lock: 'snapshot' }),
  'switch a volume': (_, guest) => Object.assign(guest, { savesData: !guest.savesData }),
  'switch a storage': (world, _, n) => Object.assign(pick(world.storages, n), { state: pick(['on', 'on', 'dead', 'asleep'], n) }),
  'switch the unused storage': ({ archive }) => Object.assign(archive, { state: archive.state === 'on' ? 'dead' : 'on' }),
  'switch a node': (world, _, n) => Object.assign(world, { offline: new Set(pick([[], [], ['n2'], ['n3']], n)) }),
  'move a guest'(world, guest, n) {
    const online = world.nodes.filter((node) => !world.offline.has(node));
    Object.assign(guest, { node: pick(online, n), started: world.now });
  },
  'accept what is away': (world) => world.accept('Q02', 'Q03', 'S01'),
};

/** The faults of a firewall, a job, HA and replication, and the ways to switch those off and on. */
const SWITCH_EVENTS = {
  'break a backup': EVENTS['break a backup'],
  'switch a volume': EVENTS['switch a volume'],
  'switch a job': (world, _, n) => toggle(pick(world.allJobs, n), 'enabled'),
  'remove or restore a job'(world, _, n) {
    toggle(pick(world.allJobs, n), 'isRemoved');
    world.jobs = world.allJobs.filter(({ isRemoved }) => !isRemoved);
  },
  'leave or join the jobs'(world, guest) {
    toggle(guest, 'isLeftOut');
    selectGuests(world);
  },
  "switch the datacenter's firewall": (world) => toggle(world, 'isFirewallOn'),
  "switch a guest's firewall": (_, { firewall }) => toggle(firewall, 'isOn'),
  'open or close a port': (_, { firewall }) => toggle(firewall, 'isExposed'),
  'change HA': (_, guest, n) => Object.assign(guest, { ha: pick(['error', 'started', 'ignored', 'disabled', undefined], n) }),
  'change replication': (_, guest, n) => Object.assign(guest, { replica: pick(REPLICAS, n) }),
};
const REPLICAS = [{ isEnabled: true }, { isEnabled: true, fails: true }, { isEnabled: false, fails: true }, undefined];

function toggle(object, key) {
  object[key] = !object[key];
}

function selectGuests({ allJobs: [all, some], guests }) {
  all.exclude = guests.filter(({ isLeftOut }) => isLeftOut).map(({ vmid }) => vmid);
  // A job can't have an empty list, so a guest that doesn't exist stays on it.
  some.vmids = [100, 101, 999].filter((vmid) => !all.exclude.includes(vmid));
}

/** Begins with an alarm about every protection, so that each switch matters. */
function plantFaults(world) {
  for (const guest of world.guests) {
    Object.assign(guest, { ha: 'error', replica: REPLICAS[1], firewall: { isOn: true, isExposed: true } });
    Object.assign(guest, { fails: guest.vmid % 2 === 0, savesData: guest.vmid % 2 === 0 });
  }
}

function storiesOf(events, maxPerDay) {
  const event = fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(4), fc.nat(59));
  return fc.array(fc.array(event, { maxLength: maxPerDay }), { minLength: 12, maxLength: 12 });
}

export function playMornings(seed, numRuns) {
  const property = fc.asyncProperty(storiesOf(EVENTS, 2), (days) => play(days));
  return fc.assert(property, { seed, numRuns, endOnFailure: true, unbiased: true });
}

export function playSwitches(seed, numRuns) {
  const property = fc.asyncProperty(storiesOf(SWITCH_EVENTS, 4), (days) => play(days, plantFaults));
  return fc.assert(property, { seed, numRuns, endOnFailure: true, unbiased: true });
}

const ALL_EVENTS = { ...EVENTS, ...SWITCH_EVENTS };

const identify = ({ check, on, fault }) => `${check} ${on} ${fault ?? ''}`;
const isEvent = ({ check }) => healthChecks.find(({ id }) => id === check)?.resolves === 'silently';
const isAsSevere = (finding, other) => rankOf(finding.severity) <= rankOf(other.severity);

/** @param days each day's events: a name, the guest's place among the world's, and a number that chooses anything else */
export async function play(days, prepare = undefined) {
  const world = new ReportWorld();
  world.allJobs = world.jobs;
  prepare?.(world);
  // What the owner takes to be open. The first message names or counts every alarm.
  const told = new Map();
  // The recurring warnings that are back without a message, each with the day of its return.
  const silentReturns = new Map();
  let away = [];
  let yesterday = listAlarms(await world.morning());
  for (const finding of yesterday) told.set(identify(finding), finding);
  // The announced alarms whose end the owner hasn't heard of.
  const unended = new Map([...told].filter(([, finding]) => !isEvent(finding)));

  for (const [day, events] of days.entries()) {
    for (const [name, guest, number] of events) await ALL_EVENTS[name](world, world.guests[guest], number);
    for (const guest of world.guests.filter(({ alternates }) => alternates)) guest.fails = !guest.fails;
    const report = await world.morning();
    const isUnchanged = (finding) => yesterday.some((old) => identify(old) === identify(finding) && isAsSevere(old, finding));
    const sent = report.isNews ? report.comparison.changes : [];
    for (const { finding } of sent.filter(({ kind, finding }) => BAD_NEWS.includes(kind) && finding.severity !== 'info')) {
      const isRepeated =
        !silentReturns.has(identify(finding)) &&
        isUnchanged(finding) &&
        told.get(identify(finding))?.severity === finding.severity;
      expect(isRepeated, `day ${day}: ${identify(finding)} is announced twice`).toBe(false);
      expect(report.text.includes(finding.title ?? finding.what) || report.text.includes('more in the report')).toBe(true);
      told.set(identify(finding), finding);
      silentReturns.delete(identify(finding));
    }
    const alarms = listAlarms(report);
    trackSilentReturns(silentReturns, alarms, away, sent, day);
    away = report.comparison.heldOpen.map(identify);
    const untold = alarms.filter((finding) => isUnchanged(finding) && !isKnown(finding, [...told.values()]));
    expect(untold.map(identify), `day ${day}: never announced`).toEqual([]);
    expectNoFalseAllClear(world, sent, `day ${day}`);
    forgetEnded(told, report);
    expectNoneVanished(unended, report, `day ${day}`);
    yesterday = alarms;
  }

  repairAll(world);
  // A recurring warning gets its all-clear after eight days, and a job that failed often a little later.
  for (let day = 0; day < MAX_DAYS_TO_END && unended.size > 0; day += 1)
    expectNoneVanished(unended, await world.morning(), `day ${day} after the repair`);
  const stillThere = (await world.morning()).news.saved.findings.map(identify);
  expect([...unended.keys()].filter((identity) => !stillThere.includes(identity))).toEqual([]);
}

function repairAll(world) {
  EVENTS['fix all guests'](world);
  world.offline = new Set();
  for (const storage of [...world.storages, world.archive]) storage.state = 'on';
  for (const guest of world.guests) {
    Object.assign(guest, { savesData: true, isLeftOut: false, ha: undefined, replica: undefined });
    guest.firewall &&= { isOn: true };
  }
  Object.assign(world, { isFirewallOn: true, jobs: world.allJobs.map((job) => Object.assign(job, { enabled: true })) });
  if (world.allJobs[0].exclude !== undefined) selectGuests(world);
}

/** No alarm is called resolved, or turns into an info, while the firewall, job, HA or replication that it is about is off. */
function expectNoFalseAllClear(world, sent, when) {
  const isAllClear = ({ kind, finding }) => kind === (finding.severity === 'info' ? 'better' : 'resolved');
  const untrue = sent.filter(isAllClear).filter(({ finding }) => !isProtected(world, finding));
  expect(
    untrue.map(({ kind, finding }) => `${kind} ${identify(finding)}`),
    `${when}: switched off, not fixed`,
  ).toEqual([]);
}

function isProtected(world, { check, on, vmid, fault = '' }) {
  const guest = world.guest(vmid ?? Number(fault.split(' ').at(-1)));
  const jobs = world.jobs.filter((job) => job.enabled && (guest === undefined || world.guestsOf(job).includes(guest)));
  switch (check) {
    case CHECK.datacenterFirewallOff:
      return world.isFirewallOn;
    case CHECK.guestFirewallOff:
    case CHECK.guestPortExposed:
      return world.isFirewallOn && guest.firewall.isOn;
    case CHECK.haResourceInError:
      return guest.ha === 'started';
    case CHECK.replicationFailing:
      return guest.replica?.isEnabled === true;
    case CHECK.backupJobFailing:
    case CHECK.backupJobFailsOften:
      return jobs.some(({ id }) => id === on);
    case CHECK.backupJobMakesNoBackups:
      return jobs.some(({ id }) => id === fault.split(' ')[0]);
    case CHECK.diskExcludedFromBackups:
    case CHECK.backupTooOld:
    case CHECK.noUsableBackup:
      return jobs.length > 0;
    default:
      return true;
  }
}

/** An announced alarm must stay saved until a message has said that it has ended, is accepted or is no alarm any more. */
function expectNoneVanished(unended, { isNews, comparison, news: { saved } }, when) {
  for (const [finding, old] of comparison.earlierFindings)
    if (unended.delete(identify(old))) unended.set(identify(finding), finding);
  for (const { kind, finding } of isNews ? comparison.changes : []) {
    if (BAD_NEWS.includes(kind) && finding.severity !== 'info' && !isEvent(finding)) unended.set(identify(finding), finding);
    if (ENDINGS.includes(kind) || (kind === 'better' && finding.severity === 'info')) unended.delete(identify(finding));
  }
  const remembered = [...saved.findings, ...saved.carried, ...saved.owedAllClears].map(identify);
  const vanished = [...unended.keys()].filter((identity) => !remembered.includes(identity));
  expect(vanished, `${when}: vanished without a word`).toEqual([]);
}

/** A return that was held in silence must be announced once it has lasted two days. */
function trackSilentReturns(silentReturns, alarms, awayYesterday, sent, day) {
  const isSent = (finding) => sent.some((change) => identify(change.finding) === identify(finding));
  const silent = alarms
    .filter((finding) => finding.severity === 'warning' && finding.check !== FAILS_OFTEN && !isSent(finding))
    .map(identify);
  for (const identity of silent.filter((one) => awayYesterday.includes(one))) silentReturns.set(identity, day);
  for (const [identity, since] of silentReturns) {
    if (silent.includes(identity)) expect(day - since, `day ${day}: ${identity} lasts in silence`).toBeLessThan(2);
    else silentReturns.delete(identity);
  }
}

/** Spells of one or two bad nights, with up to six good ones after each. */
const spells = fc.array(fc.tuple(fc.integer({ min: 1, max: 2 }), fc.integer({ min: 1, max: 6 })), { minLength: 2, maxLength: 4 });

export function playFaultsThatComeAndGo(seed, numRuns) {
  return fc.assert(fc.asyncProperty(spells, playSpells), { seed, numRuns, endOnFailure: true, unbiased: true });
}

/** Lets a guest's backup fail in spells, and then work for good. Counts the messages from the first alarm to the all-clear. */
async function playSpells(spells) {
  const world = new ReportWorld();
  world.jobs.pop();
  await world.morning();
  const diary = spells.map(([bad, good]) => 'F'.repeat(bad) + '.'.repeat(good)).join('');
  const sent = [];
  for (const sign of diary.replace(/\.+$/, '.'.repeat(9))) {
    world.guest(100).fails = sign === 'F';
    const report = await world.morning();
    if (report.isNews) sent.push(report);
    if (sign === 'F') expect(sent.at(-1).isBadNews, `${diary}: the last message is an all-clear`).toBe(true);
  }
  const failsOften = sent.some(({ changes }) => changes.includes(`new ${FAILS_OFTEN} all`));
  const endings = failsOften ? ['PVE-B14', FAILS_OFTEN] : ['PVE-B14'];
  expect(sent.length, diary).toBe(failsOften ? 5 : 4);
  expect(sent.at(-1).changes).toEqual(expect.arrayContaining(endings.map((check) => `resolved ${check} all`)));
}

/** Unread data is announced as lost on the day before it becomes a finding. */
function listAlarms({ news }) {
  return news.saved.findings.filter(
    ({ check, severity, accepted }) => severity !== 'info' && !accepted && check !== CHECK.dataUnreadable,
  );
}

function isKnown(finding, told) {
  const identities = [finding, { ...finding, fault: finding.formerFault ?? finding.fault }].map(identify);
  const isCause = (old) =>
    finding.causes.some(
      ({ check, name = old.on, node = old.node, vmid = old.vmid }) =>
        check === old.check && name === old.on && node === old.node && vmid === old.vmid,
    );
  return told.some((old) => isAsSevere(old, finding) && (identities.includes(identify(old)) || isCause(old)));
}

/** A finding that ends or gets milder must be announced again if it returns. */
function forgetEnded(told, { news: { saved } }) {
  const open = [...saved.carried, ...saved.findings].filter(({ accepted }) => !accepted);
  for (const [identity, old] of told) {
    const same = open.filter((one) =>
      [one.fault, one.formerFault ?? one.fault].some((fault) => identify({ ...one, fault }) === identity),
    );
    if (same.length === 0) told.delete(identity);
    else if (!same.some((one) => isAsSevere(one, old))) told.set(identity, same[0]);
  }
}
