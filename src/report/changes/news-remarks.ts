/**
 * Words the news in a report that isn't a finding. Each item is a *remark* with a heading of its own, such as
 * `Can be read again: storage nas`. `comparison` says what has changed since the last report, and is undefined in a first one.
 */

import { counted, inSentence, isoTime, shortList } from '../../answer/units.ts';
import { BACKLOG_KINDS, type BacklogKind, type Unreached } from '../../api/backlog.ts';
import { type CurrentFinding, type LoggedBackups, WHOLE_NODE } from '../../findings/health-run.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { count } from '../../view/format.ts';
import { nameBlindSpots } from '../compare/blind-spots.ts';
import type { Comparison } from '../compare/compare-findings.ts';
import type { News } from '../compare/news.ts';

const MAX_NAMED = 8;
/** Generous, because lost data is announced only once. */
const MAX_NAMED_GAPS = 20;

/**
 * Names what can no longer be read, wholly or in part, such as `node pve2; what needs VM.Audit on /vms`.
 *
 * @param newlyUnread a finding for each kind of data that has become unreadable. Without any, the checks are named instead.
 */
export function describeLostVisibility(
  { noLongerVisible, lostPrivileges, lostChecks }: Comparison,
  newlyUnread: readonly CurrentFinding[] = [],
): string | undefined {
  const exceptWholeNodes = newlyUnread.filter(({ fault }) => fault !== WHOLE_NODE);
  const lostData = nameBlindSpots(exceptWholeNodes, MAX_NAMED_GAPS);
  const parts = [
    shortList(noLongerVisible, MAX_NAMED),
    lostPrivileges.length > 0 && `what needs ${shortList(lostPrivileges)}`,
    lostData || (lostChecks.length > 0 && `data for ${checksText(lostChecks)}`),
  ];
  return parts.filter(Boolean).join('; ') || undefined;
}

const MAX_TITLES = 3;

/** Returns `the check "Disk failing"`, or only a count such as `12 checks` if there are many. */
export function checksText(ids: readonly string[]): string {
  if (ids.length > MAX_TITLES) return count(ids.length, 'check');
  const titles = ids.map((id) => `"${healthChecks.find((check) => check.id === id)?.what ?? id}"`);
  return `the ${ids.length === 1 ? 'check' : 'checks'} ${inSentence(titles)}`;
}

/** Explains that the backups on these storages can no longer be listed, and are judged by the logs of backup tasks. */
function describeSwitchToLogs(storages: readonly string[], logged: LoggedBackups | undefined): string | undefined {
  if (storages.length === 0) return undefined;
  const guestsWithoutVerdict = logged?.guests.filter(({ hasVerdict }) => !hasVerdict).map(({ vmid }) => vmid) ?? [];
  const sentences = [
    `${shortList(storages, MAX_NAMED)}.`,
    "An updated Proxmox VE node doesn't list backups for an auditor.",
    'A log shows that a backup was made, not that it still exists.',
    guestsWithoutVerdict.length > 0 &&
      `The logs don't show whether there is a recent backup of ${shortList(guestsWithoutVerdict, MAX_NAMED)}.`,
    'If you have a Proxmox Backup Server, add a token for it to see its backups again.',
  ];
  return sentences.filter(Boolean).join(' ');
}

export const LOST_DATA_HEADING = 'Can no longer be read, wholly or in part';

/** Returns the remarks that have something to say, each as its heading and its words. */
export function listNewsRemarks({
  comparison,
  otherCluster,
  failedSince,
  saved,
  newlyUnread,
}: News): readonly (readonly [string, string])[] {
  const acceptedInAdvance = comparison?.acceptedInAdvance.map(({ text }) => text) ?? [];
  const remarks = {
    'Not compared': otherCluster && `the earlier report is about ${otherCluster}`,
    'Readable again': failedSince && `the reports since ${isoTime(failedSince)} failed`,
    'Storages now judged by task logs': describeSwitchToLogs(comparison?.storagesNoLongerListed ?? [], saved.logged),
    [LOST_DATA_HEADING]: comparison && describeLostVisibility(comparison, newlyUnread),
    'Not reached in time': unreachedText(saved.backlog),
    'Proxmox now refuses this token': shortList(comparison?.newlyRefused ?? []),
    'Can be read again': shortList(comparison?.seenAgain ?? [], MAX_NAMED),
    'Newly accepted, though not found now': shortList(acceptedInAdvance, MAX_NAMED),
  };
  return Object.entries(remarks).flatMap(([heading, words]) => (words ? [[heading, words] as const] : []));
}

const UNREACHED_WORDING: Readonly<Record<BacklogKind, (count: number) => string>> = {
  disks: (count) => counted(count, 'disk'),
  backups: (count) => `the backups of ${counted(count, 'guest')}`,
  groups: (count) => counted(count, 'backup group'),
  guests: (count) => counted(count, 'guest'),
  agents: (count) => counted(count, 'guest agent'),
};

/** Names what the run had no time to read, such as `2 guests (900, 901)`, and says that the next report begins there. */
function unreachedText(unreached: Unreached = {}): string | undefined {
  const parts = BACKLOG_KINDS.flatMap((kind) => {
    const names = unreached[kind];
    return names === undefined ? [] : `${UNREACHED_WORDING[kind](names.length)} (${shortList(names)})`;
  });
  return parts.length === 0 ? undefined : `${inSentence(parts)}. With --previous, the next report begins there.`;
}
