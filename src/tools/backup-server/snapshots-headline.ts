/** The first two lines of list_backup_snapshots. A group holds the snapshots of one guest or host. */

import { greatest } from 'd3-array';
import { sentences } from '../../answer/summary.ts';
import { counted, formatElapsed, inSentence } from '../../answer/units.ts';
import { visiblePrefix } from '../../api/gap-words.ts';
import type { Gaps } from '../../api/reading.ts';
import type { GroupVerdict } from '../../models/backup-server/group-verdict.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { type BackupFilters, type FoundBackups, isOneGuest } from './find-backups.ts';

const MAX_NAMED_GROUPS = 3;

const MEANINGS: Readonly<Record<string, string>> = {
  failed: ' (damaged, or failed verification)',
  uncopied: ' (with no second copy known to be current)',
};

/** The wording for each bad state of a group, worst first. */
const PROBLEMS: readonly (readonly [GroupVerdict['state'], (groups: string) => string])[] = [
  ['failed', (groups) => `The newest backup of ${groups} failed verification`],
  ['damaged', (groups) => `The newest backup of ${groups} is damaged`],
  ['doubtful', (groups) => `The newest backup of ${groups} may be damaged`],
  ['unfinished', (groups) => `The newest backup of ${groups} did not finish`],
  ['older-failed', (groups) => `An older backup of ${groups} is damaged`],
  ['stale', (groups) => `The next backup of ${groups} is overdue`],
  ['unknown', (groups) => `The backups of ${groups} may be unfinished or overdue`],
  ['dormant', (groups) => `Backups of ${groups} stopped over 30 days ago`],
  ['empty', (groups) => `The backup group of ${groups} is empty`],
  ['unread', (groups) => `The snapshots of ${groups} were not read`],
];

/** @param now seconds since the epoch */
export function snapshotLines(backups: FoundBackups, filters: BackupFilters, gaps: Gaps, now: number) {
  const { verdicts, totalIfPartial } = backups;
  const { state: requestedState = 'any' } = filters;
  const isFiltered = requestedState !== 'any';
  const isUnsure = ['stale', 'unfinished'].includes(requestedState) && verdicts.some(({ state }) => state === 'unknown');
  const adjective = `${isUnsure ? 'possibly ' : ''}${requestedState} `;
  const countText = describeCount(backups, `${visiblePrefix(gaps)}${isFiltered ? adjective : ''}`);
  const caveat = gaps.problems.length > 0 ? ' in what could be read' : '';
  const pagePrefix = totalIfPartial === undefined ? '' : `In this part of ${totalIfPartial} snapshots: `;
  const owner = filters.name ?? filters.vmid;
  const place = (filters.datastore ?? filters.namespace) === undefined ? 'on the backup server' : 'in the chosen place';
  if (verdicts.length === 0)
    return { headline: `${pagePrefix}Found ${countText}${owner ? ` of ${owner} ${place}` : ''}${caveat}` };
  if (isFiltered) return { headline: `${pagePrefix}Found ${countText}${MEANINGS[requestedState] ?? ''}: ${namesOf(verdicts)}` };

  const [worst, next] = describeProblems(verdicts);
  const summary = sentences([worst, isOneGuest(filters) && usableText(verdicts, now)]);
  const stateCounts = [...groupBy(verdicts, ({ state }) => state)].map(([state, { length }]) => `${length} ${state}`);
  return {
    headline: `${pagePrefix}${summary || `No backups are overdue or known to be damaged${caveat}`}`,
    // The states are those of groups, and would be taken for the snapshots'.
    subline: sentences(
      backups.matches === undefined ? [`Found ${countText}: ${stateCounts.join(', ')}`] : [next, `Found ${countText}`],
    ),
  };
}

/** Such as `2 stale backup groups`, or `5 failed snapshots in 2 backup groups`. */
function describeCount({ verdicts, matches }: FoundBackups, adjectives: string): string {
  const listsOnlyGroups = matches === undefined;
  if (listsOnlyGroups) return counted(verdicts.length, `${adjectives}backup group`);
  const inGroups = verdicts.length < 2 ? '' : ` in ${verdicts.length} backup groups`;
  return counted(matches.length, `${adjectives}snapshot`) + inGroups;
}

function describeProblems(verdicts: readonly GroupVerdict[]): readonly string[] {
  return PROBLEMS.flatMap(([badState, describe]) => {
    const affected = verdicts.filter(({ state }) => state === badState);
    return affected.length === 0 ? [] : describe(namesOf(affected));
  });
}

function namesOf(verdicts: readonly GroupVerdict[]): string {
  return inSentence(
    unique(
      verdicts.map(({ group, name }) => `${group.type}/${group.id}${/^[\w.-]{1,30}$/.test(name ?? '') ? ` (${name})` : ''}`),
    ),
    'and',
    MAX_NAMED_GROUPS,
  );
}

/** Describes the newest usable backup with its place, because the same id can belong to different guests. */
function usableText(verdicts: readonly GroupVerdict[], now: number): string {
  const newest = greatest(verdicts, ({ newestUsable }) => newestUsable?.time ?? 0);
  if (newest?.newestUsable === undefined) return 'No usable backup was found';
  const { group, newestUsable, verified, doubtfulSnapshots } = newest;
  const place = [group.datastore, group.namespace].filter(Boolean).join('/');
  const verification = verified.get(newestUsable) === 'ok' ? 'verified' : 'without a current verification';
  const age = formatElapsed(newestUsable.time, now);
  return `The newest usable backup of ${namesOf([newest])} is ${age} old, on ${place}, ${doubtfulSnapshots.has(newestUsable) ? 'in doubt' : verification}`;
}
