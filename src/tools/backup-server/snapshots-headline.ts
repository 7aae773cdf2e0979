/** The first two lines of list_backup_snapshots. */

import { sentences } from '../../answer/summary.ts';
import { counted, formatDuration, inSentence } from '../../answer/units.ts';
import { type Gaps, visiblePrefix } from '../../api/reading.ts';
import type { GroupVerdict } from '../../models/backup-server/group-verdict.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { type BackupFilters, type FoundBackups, isOneGuest } from './find-backups.ts';

const MAX_NAMED_GROUPS = 3;

/** The wording for each bad state of a group, worst first. */
const PROBLEMS: readonly (readonly [GroupVerdict['state'], (groups: string) => string])[] = [
  ['failed', (groups) => `The newest backup of ${groups} failed verification`],
  ['damaged', (groups) => `The newest backup of ${groups} is damaged`],
  ['doubtful', (groups) => `The newest backup of ${groups} may be damaged`],
  ['unfinished', (groups) => `The newest backup of ${groups} did not finish`],
  ['older-failed', (groups) => `An older backup of ${groups} is damaged`],
  ['stale', (groups) => `The next backup of ${groups} is overdue`],
  ['dormant', (groups) => `Backups of ${groups} stopped over 30 days ago`],
  ['empty', (groups) => `The backup group of ${groups} is empty`],
  ['unread', (groups) => `The snapshots of ${groups} were not read`],
];

/** @param now seconds since the epoch */
export function snapshotLines({ verdicts, matches, partOf }: FoundBackups, filters: BackupFilters, gaps: Gaps, now: number) {
  const { state = 'any' } = filters;
  const adjectives = `${visiblePrefix(gaps)}${state === 'any' ? '' : `${state} `}`;
  const inGroups = verdicts.length === 0 ? '' : ` in ${counted(verdicts.length, 'group')}`;
  const countText =
    matches === undefined
      ? counted(verdicts.length, `${adjectives}backup group`)
      : counted(matches.length, `${adjectives}snapshot`) + inGroups;
  const caveat = gaps.problems.length > 0 ? ' where they could be read' : '';
  const pagePrefix = partOf === undefined ? '' : `In this part of ${partOf} snapshots: `;
  if (verdicts.length === 0) return { verdict: `${pagePrefix}Found ${countText}${caveat}` };
  if (state !== 'any') return { verdict: `${pagePrefix}Found ${countText}${caveat}: ${namesOf(verdicts)}` };
  const byState = groupBy(verdicts, (verdict) => verdict.state);
  const [problem] = PROBLEMS.filter(([name]) => byState.has(name)).map(([name, words]) =>
    words(namesOf(byState.get(name) ?? [])),
  );
  const verdict = sentences([problem, isOneGuest(filters) && usableText(verdicts, now)]);
  const states = [...byState].map(([name, { length }]) => `${length} ${name}`);
  return {
    verdict: `${pagePrefix}${verdict || `No backups are overdue or known to be damaged${caveat}`}`,
    subline: `${countText}: ${states.join(', ')}.`,
  };
}

function namesOf(verdicts: readonly GroupVerdict[]): string {
  return inSentence(unique(verdicts.map(({ group }) => `${group.type}/${group.id}`)), 'and', MAX_NAMED_GROUPS);
}

/** Describes the newest usable backup with its place, because the same id can belong to different guests. */
function usableText(verdicts: readonly GroupVerdict[], now: number): string {
  const [newest] = verdicts.toSorted((a, b) => (b.usable?.time ?? 0) - (a.usable?.time ?? 0));
  if (newest?.usable === undefined) return 'No usable backup was found';
  const { group, usable, verified, doubtful } = newest;
  const place = [group.datastore, group.namespace].filter(Boolean).join('/');
  const verification = verified.get(usable) === 'ok' ? 'verified' : 'without a current verification';
  const age = formatDuration(Math.max(0, now - usable.time));
  return `The newest usable backup of ${namesOf([newest])} is ${age} old, on ${place}, ${doubtful.has(usable) ? 'in doubt' : verification}`;
}
