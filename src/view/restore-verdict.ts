/** Words a row of check_backup_coverage: the verdict on "Can I restore it?", the guest's group and its catches. All pages share them. */

import { thousands } from '../answer/units.ts';
import type { CanRestore } from '../models/backups/restore.ts';
import type { Freshness } from '../tools/backups/freshness.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { capitalise } from '../util/words/capitalise.ts';
import { type Answer, emptyMessage, type Row, rows, text, texts, time } from './answers.ts';
import { age, count } from './format.ts';

export const RESTORE_QUESTION = 'Can I restore it?';

/** The columns that this file words. */
export const RESTORE_FIELDS = ['today', 'failure', 'source', 'can_restore', 'group', 'restore_point', 'in_doubt', 'catches'];

/** By the value of `can_restore`, from best to worst. A guest that the answer left out has no verdict. */
const VERDICT_WORDS = new Map<string | undefined, string>([
  ['yes', 'Yes'],
  ['partly', 'Partly'],
  [undefined, 'Not checked'],
  ['unknown', "Can't tell"],
  ['no', 'No'],
] satisfies readonly (readonly [CanRestore | undefined, string])[]);

/** A value of `group`, or `failed`. It is also the CSS class of a guest's cell. */
export type BackupKind = Freshness | 'failed';

/** From best to worst. */
const KIND_WORDS = new Map<BackupKind, string>([
  ['fresh', 'fresh'],
  ['incomplete', 'fresh, but lacking a disk or mount point'],
  ['doubtful', 'recent backups in doubt'],
  ['fresh-without-job', 'fresh, but in no enabled job'],
  ['failed', 'fresh, but a run failed'],
  ['unseen', "backups can't be confirmed"],
  ['no-job', 'in no enabled job'],
  ['old', 'backups overdue'],
  ['none', 'no usable backup found'],
]);
const VERDICTS = [...VERDICT_WORDS.keys()];
const KINDS = [...KIND_WORDS.keys()];

/** On the morning after a failed run, the backup before it is still fresh. Such a guest stands apart from the healthy ones. */
export function kindOf(row: Row): BackupKind {
  if (row['group'] === 'fresh' && hasFailed(row)) return 'failed';
  return KINDS.find((kind) => kind === row['group']) ?? 'unseen';
}

function hasFailed(row: Row): boolean {
  return text(row, 'failure') !== undefined;
}

/** Undefined for a template, or a guest that wasn't checked. A doubt stays in the words once the backup has become old. */
export function groupWords(row: Row): string | undefined {
  const doubt = row['in_doubt'] === true && kindOf(row) !== 'doubtful' ? ', and in doubt' : '';
  return text(row, 'group') && `${KIND_WORDS.get(kindOf(row))}${doubt}`;
}

export function hasVerdict(row: Row): boolean {
  return text(row, 'can_restore') !== undefined;
}

/** Such as `Can't tell: recent backups in doubt`. A guest that was only looked up in the jobs has just its group. */
export function verdictWords(row: Row): string {
  const [verdict, group] = [VERDICT_WORDS.get(text(row, 'can_restore')), groupWords(row)];
  return [(hasVerdict(row) || group === undefined) && verdict, group].filter(Boolean).join(': ');
}

/** The age of the backup that the verdict is about, which needn't be the newest. */
export function restorePointAge(row: Row, now: number): string | undefined {
  const at = time(row, 'restore_point');
  return at === undefined ? undefined : age(now - at);
}

export function catchesText(row: Row): string | undefined {
  return texts(row, 'catches').join('; ') || undefined;
}

/** What follows the verdict on its line: ` · 3 h old · last run failed`. */
export function verdictDetails(row: Row, now: number): string {
  const pointAge = restorePointAge(row, now);
  return [pointAge && `${pointAge} old`, catchesText(row)].map((words) => (words === undefined ? '' : ` · ${words}`)).join('');
}

/** The guests that have the same verdict and group. */
export interface VerdictGroup {
  readonly words: string;
  readonly kind: BackupKind;
  readonly guests: readonly Row[];
}

/** From best to worst. */
export function groupByVerdict(guests: readonly Row[]): readonly VerdictGroup[] {
  const rankOf = (row: Row): number => VERDICTS.indexOf(text(row, 'can_restore')) * KINDS.length + KINDS.indexOf(kindOf(row));
  return [...groupBy(guests, verdictWords)]
    .sort(([, [a]], [, [b]]) => rankOf(a) - rankOf(b))
    .map(([words, group]) => ({ words, kind: kindOf(group[0]), guests: group }));
}

export function isByLogs(row: Row): boolean {
  return text(row, 'source') === 'task-logs';
}

/** Counts the verdicts: `17 of 20 guests can be restored; 3 can be restored only partly.` */
export function backupHeading(answer: Answer): string {
  const guests = rows(answer, 'guests');
  if (guests.length === 0) return `Guests: ${emptyMessage(answer)}.`;
  // On a large cluster the answer may cover only some guests, because some backup servers must be queried one guest at a time.
  const total = count(guests.length, answer['cursor'] === undefined ? 'guest' : 'checked guest');
  const withVerdict = (verdict: CanRestore): readonly Row[] => guests.filter((row) => row['can_restore'] === verdict);
  const restorable = withVerdict('yes');
  const clauses: readonly (readonly [guests: readonly Row[], wordCount: (howMany: string) => string])[] = [
    [restorable, (howMany) => `${howMany} can be restored${describeLimitsOfYes(restorable)}`],
    [withVerdict('partly'), (howMany) => `${howMany} can be restored only partly`],
    [withVerdict('no'), (howMany) => `${howMany} can't be restored`],
    [withVerdict('unknown'), (howMany) => `can't tell whether ${howMany} can be restored`],
  ];
  const counts = clauses
    .filter(([{ length }]) => length > 0)
    .map(([{ length }, wordCount], index) => {
      if (length === guests.length) return wordCount(length > 1 && length === restorable.length ? `all ${total}` : total);
      return wordCount(index === 0 ? `${thousands(length)} of ${total}` : thousands(length));
    });
  const { length: failedCount } = guests.filter(hasFailed);
  const failures = failedCount === 0 ? '' : ` The last run to a storage failed for ${count(failedCount, 'guest')}.`;
  return `${capitalise(counts.join('; '))}.${failures}`;
}

/** A count of yes mustn't stand alone if it rests on task logs, or includes old backups. */
function describeLimitsOfYes(guests: readonly Row[]): string {
  const { length: oldCount } = guests.filter(({ today }) => today === 'old');
  const evidence = guests.some(isByLogs) ? ', according to the task logs' : '';
  return oldCount === 0 ? evidence : `${evidence}, ${thousands(oldCount)} of them only from an old backup`;
}
