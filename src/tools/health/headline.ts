/** The sentences that sum up a health check. check_health and the overview share them, so that their counts agree. */

import { counted, formatDuration, inSentence, shortList } from '../../answer/units.ts';
import { findingsOf, type Problem } from '../../findings/causes.ts';
import type { Area } from '../../findings/check.ts';
import { evidenceByObject } from '../../findings/evidence.ts';
import { titleOf } from '../../findings/finding.ts';
import type { FindingGroup } from '../../findings/groups.ts';
import { bySeverity } from '../../findings/priority.ts';
import { SEVERITIES, type Severity } from '../../findings/severity.ts';
import type { Check } from '../../health/engine/define-check.ts';
import { RECENT_S } from '../../health/engine/define-fact.ts';
import type { Unchecked } from '../../health/engine/missing-data.ts';
import type { ReusedData } from '../../health/engine/read-facts.ts';
import { missingData } from '../../health/run/data-names.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { hidesProblem } from '../../health/run/unchecked.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

/** Counts the rows down to the `minimum` severity: `2 critical, 1 warning`. */
export function countsOf(groups: readonly FindingGroup[], minimum: Severity): string {
  return SEVERITIES.slice(0, SEVERITIES.indexOf(minimum) + 1)
    .map((severity) => {
      const count = groups.filter((group) => group.severity === severity).length;
      return severity === 'warning' ? counted(count, severity) : `${count} ${severity}`;
    })
    .join(', ');
}

/** Whether every check ran on every object. Only then can an answer say that nothing was found. */
export function isComplete({ unchecked }: HealthVerdict): boolean {
  return !unchecked.some(hidesProblem);
}

function isOfDownNode({ isDown, kind }: Unchecked): boolean {
  return isDown === true || kind === 'node-unreachable';
}

/** If more kinds of data than this are missing, areas say more than a few of their names. */
const MANY_KINDS = 12;
const MAX_AREAS = 5;

/** Names what wasn't looked at, most severe first: `not checked: pve3, guest agents and 2 more`. */
export function notLookedAt(verdict: HealthVerdict, most: number): string | undefined {
  const silent = verdict.unchecked.filter((u) => hidesProblem(u) && isOfDownNode(u));
  const nodes = [...new Set(silent.flatMap(({ nodes = [] }) => nodes))].sort();
  const names = [...(nodes.length > 2 ? [counted(nodes.length, 'node')] : nodes), ...dataNotLookedAt(verdict)];
  return names.length === 0 ? undefined : `not checked: ${inSentence(names, 'and', most)}`;
}

/** Names the data that wasn't looked at, most severe first, apart from that of nodes that don't respond. */
export function dataNotLookedAt({ unchecked, run }: HealthVerdict): readonly string[] {
  // What is never looked at comes last, because the reader may know that already.
  const isLasting = ({ needs, skipped }: Unchecked): number =>
    Number(needs !== undefined || skipped === 'unable' || skipped === 'spared');
  const open = unchecked.filter(hidesProblem).sort((a, b) => isLasting(a) - isLasting(b) || bySeverity(a.check, b.check));
  const guests = open.reduce((largest, { guests = 0 }) => Math.max(largest, guests), 0);
  const others = open.filter(
    (u) => !(isOfDownNode(u) && u.nodes !== undefined) && u.guests === undefined && u.skipped !== 'asked',
  );
  const data = missingData(others);
  const areas = blindAreas(others, run);
  const named = data.length > MANY_KINDS && areas.length > 1 ? [`most checks of ${inSentence(areas, 'and', MAX_AREAS)}`] : data;
  return [...(guests === 0 ? [] : [`details of ${counted(guests, 'guest')}`]), ...named];
}

/** Returns the areas in which most checks couldn't run. */
function blindAreas(unchecked: readonly Unchecked[], run: readonly Check[]): readonly Area[] {
  const notRun = new Set(unchecked.filter(({ whole }) => whole).map(({ check }) => check));
  return [...groupBy(notRun, ({ area }) => area)].flatMap(([area, { length }]) =>
    length > run.filter((check) => check.area === area).length ? [area] : [],
  );
}

/** Says what the overview leaves to the full health check. */
export function sparedNotes({ unchecked }: HealthVerdict): readonly string[] {
  const spared = unchecked.filter(({ skipped }) => skipped === 'spared');
  return [...groupBy(spared, ({ why }) => why)].map(
    ([why, same]) => `Left out: ${inSentence(unique(same.flatMap(({ what }) => what ?? [])))}; ${why}.`,
  );
}

/** Says how old the remembered data is. */
export function ageNote(remembered: readonly ReusedData[]): readonly string[] {
  const ages = [...groupBy(remembered, ({ age }) => age > RECENT_S)].map(([isOld, same]) => {
    const what = inSentence([...new Set(same.flatMap(({ what }) => what ?? []))], 'and', 2);
    const age = formatDuration(Math.max(...same.map(({ age }) => age)));
    return `${what} up to ${age} ago${isOld ? ' (deep=true reads them again)' : ''}`;
  });
  return ages.length === 0 ? [] : [`Read earlier: ${ages.join('; ')}.`];
}

const MAX_NAMED = 3;
const LAST_VOTE = 'PVE-Q03';
const NO_PROBLEMS = 'No problems found in the available data.';

/**
 * Builds a short overall verdict that lists the outages or, if there are none, says what to fix first. Also warns if one more node
 * failure would cost the cluster its quorum.
 *
 * @param broken the outages, one clause each
 */
export function verdictOf(groups: readonly FindingGroup<Problem>[], broken: readonly string[] = [], nameOf = titleOf): string {
  const [first] = groups;
  const findings = groups.flatMap(({ members }) => members.flatMap(findingsOf));
  const lastVote = findings.some(({ check }) => check.id === LAST_VOTE)
    ? ['If one more node fails, the cluster loses quorum']
    : [];
  if (broken.length > 0) return sentences([...broken.slice(0, 2), ...lastVote]);
  if (first === undefined || first.severity === 'info') return NO_PROBLEMS;
  if (first.check.id === LAST_VOTE) return sentences(lastVote);
  const on = shortList([...new Set(first.members.map(({ finding }) => nameOf(finding.on)))], MAX_NAMED);
  const title = first.check.shortTitle ?? first.check.what;
  return sentences([on === 'cluster' ? title : `${title}: ${on}`, ...lastVote]);
}

/** Like `verdictOf`, but for an answer about a single guest, so the verdict can leave out the guest's name. */
export function guestVerdictOf([first]: readonly FindingGroup[], broken: readonly string[] = []): string {
  if (first === undefined || first.severity === 'info') return broken.length > 0 ? sentences(broken.slice(0, 2)) : NO_PROBLEMS;
  const objects = evidenceByObject(first.members.map(({ finding }) => finding));
  return sentences([`${first.check.what}: ${objects.map(({ evidence }) => evidence).join('; ')}`]);
}

function sentences(messages: readonly string[]): string {
  return messages.map((each) => `${each}.`).join(' ');
}
