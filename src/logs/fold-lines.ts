/**
 * Shortens the summary of a journal by letting one line stand for those that belong to it:
 * - siblings say the same about different devices, guests or addresses;
 * - a report is a burst of lines from one program, such as an error and its call trace.
 *
 * A `Candidate` is a `group` of similar lines as it would be shown, with the earliest of those lines in `bucket`. A fault is
 * an unmistakable error from the table in faults.ts.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { unique, uniqueBy } from '../util/collections/unique.ts';
import { HOUR } from '../util/time/durations.ts';
import type { LineGroup } from './digest.ts';
import { faultTypeOf } from './faults.ts';
import { PRIORITIES } from './journal-entry.ts';
import { countLines, episodesOf } from './line-group.ts';
import type { Candidate } from './unusual-lines.ts';

/** Up to this many devices, guests or addresses of one shape keep a group each. */
const MAX_UNMERGED_SIBLINGS = 3;
/** The longest pause between two lines of one report. */
export const REPORT_SECONDS = 2;
const ERROR_PRIORITY = PRIORITIES.indexOf('err');
const KEPT_PER_REPORT = { faults: 3, others: 2 };
export const SYSTEMD_UNIT = /[\w@.\\:-]+\.(?:service|scope|mount|swap|socket|target|device)\b/;

type NonEmptyCandidates = readonly [Candidate, ...Candidate[]];

/** Merges siblings into one group if they are many, or if their program isn't quoted. */
export function foldSiblings(candidates: readonly Candidate[]): readonly Candidate[] {
  const byShape = groupBy(inJournalOrder(candidates), mergeKeyOf);
  return [...byShape.values()].flatMap((siblings) =>
    siblings.length <= MAX_UNMERGED_SIBLINGS && isQuoted(siblings[0].group) ? siblings : [mergeSiblings(siblings)],
  );
}

/** Whether the lines' text can be shown. Other lines are only counted. */
function isQuoted({ example }: LineGroup): boolean {
  return example !== undefined;
}

function mergeKeyOf({ group, bucket: { template } }: Candidate): string {
  // A program that isn't quoted has nothing to tell its lines apart by.
  if (!isQuoted(group)) return `${group.program} ${group.level}`;
  // Faults without a device are merged by kind, because hangs and kills name a different process each time.
  if (template.fault !== undefined && template.fault.device === undefined) return template.fault.kind;
  return `${template.shape} ${group.level} ${group.fault}`;
}

function mergeSiblings(siblings: NonEmptyCandidates): Candidate {
  const [first] = siblings;
  const groups = siblings.map(({ group }) => group);
  const priorities = new Set(groups.flatMap(({ priority }) => priority ?? []));
  const group: LineGroup = {
    ...first.group,
    priority: priorities.size === 0 ? undefined : Math.min(...priorities),
    count: countLines(groups),
    last: groups.reduce((time, { last }) => Math.max(time, last), 0),
    episodes: episodesOf(groups.flatMap(({ episodes }) => episodes)),
    isNothingNew: groups.every(({ isNothingNew }) => isNothingNew),
    vmids: unique(groups.flatMap(({ vmids }) => vmids)),
    alike: unique(groups.flatMap(subjectsOf)).filter((name) => !subjectsOf(first.group).includes(name)),
  };
  return { ...first, group };
}

function subjectsOf({ names, vmids }: LineGroup): readonly string[] {
  return vmids.length > 0 ? vmids.map((vmid) => `guest ${vmid}`) : names;
}

/** Drops duplicate lines. A program that writes to its output and to the system log is in the journal twice, under two names. */
export function withoutCopies(candidates: readonly Candidate[]): readonly Candidate[] {
  const byText = groupBy(inJournalOrder(candidates), ({ group }) => `${group.level} ${group.count} ${group.example}`);
  const copies = new Set([...byText.values()].flatMap(([first, ...others]) => others.filter((other) => isCopy(other, first))));
  return candidates.filter((candidate) => !copies.has(candidate));
}

function isCopy({ group }: Candidate, { group: original }: Candidate): boolean {
  if (!isQuoted(group) || group.program === original.program) return false;
  return Math.abs(group.first - original.first) <= REPORT_SECONDS;
}

/** Reduces each report to its key lines. */
export function foldReports(candidates: readonly Candidate[]): readonly Candidate[] {
  const bySource = groupBy(inJournalOrder(candidates), ({ bucket, group }) => {
    const { family, text } = bucket.template;
    const unit = family === 'systemd' ? SYSTEMD_UNIT.exec(text)?.[0] : undefined;
    const guests = family === 'kernel' ? '' : group.vmids;
    return `${group.program} ${unit} ${guests}`;
  });
  return inJournalOrder(
    [...bySource.values()].flatMap((sameSource) => splitAtPauses(sameSource, REPORT_SECONDS).flatMap(foldReport)),
  );
}

/** Keeps a report's key lines, and puts the others into `related` of the first. */
function foldReport(report: NonEmptyCandidates): readonly Candidate[] {
  const [lead = report[0], ...others] = withMostSevere(pickKeyLines(report), report);
  const kept = [lead, ...others];
  const end = Math.max(...kept.map(({ group }) => group.last)) + REPORT_SECONDS;
  const remaining = report.filter((candidate) => !kept.includes(candidate));
  // A line that goes on after the report, or is about another guest or part, only happened to begin with it.
  const isUnrelated = ({ group, bucket }: Candidate): boolean =>
    bucket.template.tone !== 'detail' &&
    (group.last > end + HOUR || isProblemOfOtherGuest(group, kept) || isErrorOfOtherPart(group, kept));
  const related = remaining.filter((candidate) => !isUnrelated(candidate)).map(({ group }) => group);
  return [{ ...lead, group: { ...lead.group, related } }, ...others, ...remaining.filter(isUnrelated)];
}

function isProblemOfOtherGuest({ level, vmids }: LineGroup, kept: readonly Candidate[]): boolean {
  return level !== 'info' && vmids.some((vmid) => !kept.some(({ group }) => group.vmids.includes(vmid)));
}

/**
 * Whether an error is about something that no kept line covers. Faults are compared by kind, because the lines of one fault
 * call its device by several names, such as ata1 and sda.
 */
function isErrorOfOtherPart({ level, names, fault }: LineGroup, kept: readonly Candidate[]): boolean {
  if (level !== 'error' || names.length === 0) return false;
  if (fault !== undefined) return kept.every(({ group }) => group.fault !== fault);
  return kept.every(({ group }) => !group.names.some((name) => names.includes(name)));
}

/** Adds the report's most severe line if all the kept ones are milder. */
function withMostSevere(kept: readonly Candidate[], report: NonEmptyCandidates): readonly Candidate[] {
  const highest = Math.max(...kept.map(rankOf));
  const worst = report.reduce((worstSoFar, other) => (rankOf(other) > rankOf(worstSoFar) ? other : worstSoFar));
  return rankOf(worst) > highest ? [...kept, worst] : kept;
}

/** Ranks lines from 0 (info) to 5 (a lasting bad state). Among errors that aren't faults, the priority decides. */
function rankOf({ group }: Candidate): number {
  const fault = faultTypeOf(group);
  if (fault?.course === 'state') return 5;
  if (fault?.seriousness === 'serious') return 4;
  if (group.level !== 'error') return group.level === 'warning' ? 1 : 0;
  const isCritical = group.priority !== undefined && group.priority < ERROR_PRIORITY;
  return fault !== undefined || isCritical ? 3 : 2;
}

/** Returns the lines that show how a report began and what came of it, in the journal's order. */
function pickKeyLines(report: NonEmptyCandidates): readonly Candidate[] {
  const problems = report.filter(({ group }) => group.level !== 'info');
  const faults = problems.filter(({ group }) => group.fault !== undefined);
  if (faults.length > 0) {
    const firstFaults = firstOfEachFault(faults);
    // The first problem is kept too: what went wrong just before a fault is often its cause.
    return unique([...problems.slice(0, 1), ...firstFaults, ...findOutcome(report, firstFaults)]);
  }
  if (problems.length === 0) return pickKeyInfos(report);
  return report[0].bucket.template.family === 'systemd' ? problems.slice(0, 1) : pickKeyProblems(problems);
}

function firstOfEachFault(faults: readonly Candidate[]): readonly Candidate[] {
  return uniqueBy(faults, ({ bucket }) => `${bucket.template.fault?.kind} ${bucket.template.fault?.device}`).slice(
    0,
    KEPT_PER_REPORT.faults,
  );
}

/** Picks the first line that is no mere detail (as of a call trace), and the kernel's last line in neutral words. */
function pickKeyInfos(report: NonEmptyCandidates): readonly Candidate[] {
  const mainLines = report.filter(({ bucket }) => bucket.template.tone !== 'detail');
  const neutralKernelLines = report.filter(
    ({ bucket: { template } }) => template.family === 'kernel' && template.tone === 'plain',
  );
  return unique([...mainLines.slice(0, 1), ...neutralKernelLines.slice(-1)]);
}

/** Picks the first few problems, the first error, and the last problem, which says what came of them. */
function pickKeyProblems(problems: readonly Candidate[]): readonly Candidate[] {
  const firstError = problems.filter(({ group }) => group.level === 'error').slice(0, 1);
  return inJournalOrder(unique([...problems.slice(0, KEPT_PER_REPORT.others), ...firstError, ...problems.slice(-1)]));
}

/** Returns the line, if any, that shows what came of the faults that begin a report. */
function findOutcome(report: NonEmptyCandidates, firstFaults: readonly Candidate[]): readonly Candidate[] {
  // The first line of a crash has only an address. This one names the kernel's function and the module.
  const crashLocation = report.find(({ bucket }) => bucket.template.text.startsWith('RIP: 0010:'));
  if (crashLocation !== undefined) return [crashLocation];
  const later = report.slice(report.findLastIndex((line) => firstFaults.includes(line)) + 1);
  // Only faults of a device count, because a further hang or kill is more of the same.
  const deviceFaults = later.filter(({ bucket }) => bucket.template.fault?.device !== undefined);
  const errors = later.filter(({ group }) => group.level === 'error' && group.fault === undefined);
  return (deviceFaults.length > 0 ? deviceFaults : errors).slice(-1);
}

export function inJournalOrder(candidates: readonly Candidate[]): readonly Candidate[] {
  return candidates.toSorted((a, b) => a.bucket.place - b.bucket.place);
}

/** Cuts a list wherever the next group begins more than `seconds` after the one before. */
function splitAtPauses(candidates: readonly Candidate[], seconds: number): readonly NonEmptyCandidates[] {
  const parts: [Candidate, ...Candidate[]][] = [];
  let previous = Number.NEGATIVE_INFINITY;
  for (const candidate of candidates) {
    if (Math.abs(candidate.bucket.first - previous) > seconds) parts.push([candidate]);
    else parts.at(-1)?.push(candidate);
    previous = candidate.bucket.first;
  }
  return parts;
}
