/**
 * Finds the rows and figures that an illness can't explain. A failure takes knowledge away, so a row may go and a count may fall.
 * But a row that is added must speak of the gap, and a measurement either stays or goes:
 *
 *     usually          during the illness
 *     runs: 30         runs: 3                    fine, if the answer has a new gap
 *     used_pct: 87     (no value)                 fine
 *     used_pct: 87     used_pct: 43               false
 *     (no such row)    quorum: unknown            fine
 *     (no such row)    vm-100-disk-0 is unused    false
 */
import { checkOf, findingsOf, isFinding, isSame, SPEAKS_OF_GAP, sectionsOf } from './answer-data.ts';
import type { Illness } from './illness.ts';

/** These sections hold no data of their own: how many rows are shown, and the findings' counts and background. */
const DERIVED = ['shown', 'counts', 'depends_on'];
/** These sections show the most telling of the evidence that was read. If some is lost, other true rows take its place. */
const EVIDENCE = ['events', 'incidents', 'path'];
const SPEAKS_OF_OUTAGE = /offline|quorum|not reachable|not online|inactive/i;

const HAS_UNIT = /_(?:bytes|pct|s)$/;
/** Peaks, and free memory, which grows by ZFS's cache only if the node's history shows that. */
const LOWER_BOUND = /at_least|^max(?:_|$)|mem\w*_(?:available|left)|free_memory/;
const UPPER_BOUND = /at_most/;
/** A forecast may rest on another history of the same file system. */
const FORECAST = /^(?:full_in_s|per_day_bytes)$/;
const FORECAST_ERROR = 0.1;
/** An average over a period moves a little with the period's end. */
const DRIFT = 0.001;

export interface Circumstances {
  readonly hasNewGap: boolean;
  /** How long the call took, by which ages can grow. */
  readonly seconds: number;
}

/** Returns what a row is about: its first cell, or the several nodes in it. */
function subjectsOf({ id, severity, ...rest }): readonly string[] {
  // An id that is a number only counts the rows.
  const first = typeof id === 'string' ? id : Object.values(rest)[0];
  // A sentence begins with its subject, such as `web (VM 100)`.
  return [first].flat().map((subject) => String(subject).replace(/(?<=\)) .*/, ''));
}

/** Returns the usual row about the same subject and node. Of several, it is the one with the most cells in common. */
function counterpartOf(row, usualRows) {
  const subjects = subjectsOf(row);
  const isAboutSame = (usual) => usual.node === row.node && subjects.every((subject) => subjectsOf(usual).includes(subject));
  const likeness = (usual) => Object.keys(row).filter((column) => isSame(row[column], usual[column])).length;
  const candidates = usualRows.filter(isAboutSame);
  return candidates.length > 1 ? candidates.sort((a, b) => likeness(b) - likeness(a))[0] : candidates[0];
}

/** Returns the answer's rows, but for findings, each with its name and its `usual` counterpart, if it has one. */
export function pairRows(usual, ill) {
  const usualSections = new Map(sectionsOf(usual));
  const ownSections = sectionsOf(ill).filter(([section]) => !DERIVED.includes(section));
  return ownSections.flatMap(([section, rows]) => {
    const usualRows = usualSections.get(section) ?? [];
    if (!Array.isArray(ill[section])) return { section, name: section, row: rows[0], usual: usualRows[0] };
    if (isSame(rows, usualRows)) return [];
    const nameOf = (row) => `${section}[${[...subjectsOf(row), row.node].filter(Boolean).join(' ')}]`;
    return rows
      .filter((row) => !isFinding(row))
      .map((row) => ({ section, name: nameOf(row), row, usual: counterpartOf(row, usualRows) }));
  });
}

/** @param newReasons the answer's reasons for being incomplete, which can put a row's figures in doubt by naming one */
function falseFigures(
  { section, name, usual, row },
  newReasons: string,
  { hasNewGap, seconds }: Circumstances,
): readonly string[] {
  const isCount = (column) => !HAS_UNIT.test(column) && Number.isInteger(usual[column]);
  // Sums fall with the count of what they add up.
  const isOverPart = 'incomplete' in row || Object.keys(row).some((column) => isCount(column) && row[column] < usual[column]);
  const isInDoubt =
    [row.issues ?? []].flat().some((issue) => SPEAKS_OF_GAP.test(issue) && !usual.issues?.includes(issue)) ||
    Object.keys(row).some((column) => HAS_UNIT.test(column) && newReasons.includes(`the ${column.split('_')[0]} `));
  function isExplained(column: string): boolean {
    const [was, is] = [usual[column], row[column]];
    const isWithin = (share: number) => Math.abs(is - was) <= Math.abs(was) * share + (column.endsWith('_s') ? seconds : 0);
    if (isWithin(DRIFT)) return true;
    if (!hasNewGap) return false;
    if (isInDoubt || SPEAKS_OF_GAP.test(`${section} ${column}`)) return true;
    if (FORECAST.test(column)) return isWithin(FORECAST_ERROR);
    // Another source may give a figure that the usual one lacks. But 0 would only stand for "unknown".
    if (was === undefined) return is !== 0 || LOWER_BOUND.test(column);
    // `newest_size_bytes` goes with `newest`.
    const [owner] = column.split('_');
    if (typeof row[owner] === 'string' && row[owner] !== usual[owner]) return true;
    return is > was
      ? UPPER_BOUND.test(column)
      : LOWER_BOUND.test(column) || isCount(column) || (isOverPart && !column.endsWith('_pct'));
  }
  const unexplained = Object.keys(row).filter((column) => typeof row[column] === 'number' && !isExplained(column));
  return unexplained.map((column) => `${name}.${column} changes from ${usual[column]} to ${row[column]}`);
}

/** The count of alarms can rise only by findings that are listed. A problem splits into its findings if their cause goes unseen. */
function falseCounts(usual, ill): readonly string[] {
  if (ill.counts === undefined) return [];
  const objectsOf = (answer) =>
    findingsOf(answer).flatMap((row) => [row.on].flat().map((on) => `${row.severity} ${checkOf(row)} ${on}`));
  const before = objectsOf(usual);
  const added = objectsOf(ill).filter((finding) => !before.includes(finding)).length;
  const isTooHigh = (key: string) => ill.counts[key] > usual.counts[key.replace('troubles', 'findings')] + added;
  const raised = Object.keys(ill.counts).filter((key) => /^(?:critical|warning)_/.test(key) && isTooHigh(key));
  return raised.map((key) => `counts.${key} changes from ${usual.counts[key]} to ${ill.counts[key]}`);
}

export function falseRows({ kind, node }: Illness, usual, ill, circumstances: Circumstances): readonly string[] {
  const isOff = kind === 'is off';
  function isAdditionExplained({ section, row }): boolean {
    // No failure creates a volume, and owners delete those that the clean-up lists.
    if (section === 'volumes') return false;
    const text = `${section} ${Object.values(row)}`;
    // What is off gets sections of its own, such as a lost node's guests.
    if (isOff && (!(section in usual) || SPEAKS_OF_OUTAGE.test(text))) return true;
    // A node that is off doesn't say which of its guests are templates, which some tables leave out.
    if (isOff && node !== undefined && (row.node ?? node) === node && section === 'guests') return true;
    // In a ranking that is cut short, others move up in place of that node's guests.
    if (isOff && section === 'guests' && usual.shown !== undefined) {
      const displaced = usual.guests.filter((old) => !ill.guests.some(({ vmid }) => vmid === old.vmid));
      const movedUp = ill.guests.filter((kept) => !usual.guests.some(({ vmid }) => vmid === kept.vmid));
      if (node !== undefined && movedUp.length <= displaced.length && displaced.every((old) => old.node === node)) return true;
    }
    const standsIn = EVIDENCE.includes(section) && usual[section]?.some((old) => !ill[section].some((kept) => isSame(old, kept)));
    return circumstances.hasNewGap && (standsIn || SPEAKS_OF_GAP.test(text));
  }
  const pairs = pairRows(usual, ill);
  const added = pairs
    .filter((pair) => pair.usual === undefined && !isAdditionExplained(pair))
    .map(({ name }) => `${name} is added`);
  // What is off changes the cluster's figures.
  if (isOff) return added;
  const newReasons = (ill.coverage_why ?? '')
    .split('; ')
    .filter((reason) => !usual.coverage_why?.includes(reason))
    .join('; ');
  const paired = pairs.filter((pair) => pair.usual !== undefined && !EVIDENCE.includes(pair.section));
  return [...added, ...paired.flatMap((pair) => falseFigures(pair, newReasons, circumstances)), ...falseCounts(usual, ill)];
}
