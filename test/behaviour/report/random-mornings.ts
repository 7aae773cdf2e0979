/** Plays random mornings, and holds each report's findings against all that the owner has been sent. */

import fc from 'fast-check';
import { expect } from 'vitest';
import { UNREAD_CHECK } from '../../../src/findings/health-run.ts';
import { rankOf } from '../../../src/findings/severity.ts';
import { BAD_NEWS } from '../../../src/report/compare/compare-findings.ts';
import { ReportWorld } from '../../support/report-world.ts';

const pick = (items, number) => items[number % items.length];

/** What can happen by day. Each gets a guest, and a number with which to choose anything else. */
const EVENTS = {
  'break a backup': (_, guest) => Object.assign(guest, { fails: true }),
  'break another backup instead'(world, guest) {
    for (const each of world.guests) each.fails = each === guest;
  },
  'fix all guests': (world) => world.guests.map((guest) => Object.assign(guest, { fails: false, lock: undefined })),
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

const event = fc.tuple(fc.constantFrom(...Object.keys(EVENTS)), fc.nat(4), fc.nat(59));
const days = fc.array(fc.array(event, { maxLength: 2 }), { minLength: 12, maxLength: 12 });

export function playMornings(seed, numRuns) {
  return fc.assert(fc.asyncProperty(days, play), { seed, numRuns, endOnFailure: true, unbiased: true });
}

const identify = ({ check, on, fault }) => `${check} ${on} ${fault ?? ''}`;
const isAsSevere = (finding, other) => rankOf(finding.severity) <= rankOf(other.severity);

async function play(days) {
  const world = new ReportWorld();
  // What the owner takes to be open. The first message names or counts every alarm.
  const told = new Map();
  let yesterday = listAlarms(await world.morning());
  for (const finding of yesterday) told.set(identify(finding), finding);

  for (const [day, events] of days.entries()) {
    for (const [name, guest, number] of events) await EVENTS[name](world, world.guests[guest], number);
    const report = await world.morning();
    const isUnchanged = (finding) => yesterday.some((old) => identify(old) === identify(finding) && isAsSevere(old, finding));
    const sent = report.isNews ? report.comparison.changes : [];
    for (const { finding } of sent.filter(({ kind, finding }) => BAD_NEWS.includes(kind) && finding.severity !== 'info')) {
      const isRepeated = isUnchanged(finding) && told.get(identify(finding))?.severity === finding.severity;
      expect(isRepeated, `day ${day}: ${identify(finding)} is announced twice`).toBe(false);
      expect(report.text.includes(finding.title ?? finding.what) || report.text.includes('more in the report')).toBe(true);
      told.set(identify(finding), finding);
    }
    const alarms = listAlarms(report);
    const untold = alarms.filter((finding) => isUnchanged(finding) && !isKnown(finding, [...told.values()]));
    expect(untold.map(identify), `day ${day}: never announced`).toEqual([]);
    forgetEnded(told, report);
    yesterday = alarms;
  }
}

/** Unread data is announced as lost on the day before it becomes a finding. */
function listAlarms({ news }) {
  return news.saved.findings.filter(
    ({ check, severity, accepted }) => severity !== 'info' && !accepted && check !== UNREAD_CHECK,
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
