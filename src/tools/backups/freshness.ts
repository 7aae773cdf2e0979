/** Answers "Is everything backed up?", for the text and the page alike. */

import { sentences } from '../../answer/summary.ts';
import { counted, inSentence, thousands } from '../../answer/units.ts';

const MAX_NAMED = 4;

/** The columns of check_backup_coverage that decide. */
type JudgedGuest = Readonly<Partial<Record<'vmid' | 'state' | 'today' | 'source', unknown>>>;

export function vmidsText(guests: readonly Pick<JudgedGuest, 'vmid'>[]): string {
  const vmids = guests.map(({ vmid }) => Number(vmid)).sort((a, b) => a - b);
  return inSentence(vmids, 'and', MAX_NAMED);
}

/** Such as `120 and 121 have none`. Nothing if there are no such guests. */
export function guestsHave(guests: readonly Pick<JudgedGuest, 'vmid'>[], what: string): string | false {
  return guests.length > 0 && `${vmidsText(guests)} ${guests.length === 1 ? 'has' : 'have'} ${what}`;
}

export type Freshness = 'fresh' | 'no-job' | 'none' | 'old' | 'unseen';

/** A guest's one verdict. What is known to be wrong outweighs the chance of a backup that wasn't seen. */
export function freshnessOf({ state, today }: JudgedGuest): Freshness {
  if (today === 'fresh' || today === 'old' || today === 'none') return today;
  if (state === 'no-usable-backup-found') return 'none';
  if (state === 'stale') return 'old';
  return state === 'no-job' ? state : 'unseen';
}

/**
 * The bad news comes first.
 *
 * @param noun such as `visible guest`
 */
export function freshnessText(guests: readonly JudgedGuest[], noun: string, { hasMap = false } = {}): string {
  const those = (wanted: Freshness): readonly JudgedGuest[] => guests.filter((guest) => freshnessOf(guest) === wanted);
  const named = (some: readonly JudgedGuest[]): string => (hasMap ? counted(some.length, 'guest') : vmidsText(some));
  const [none, old, unseen] = [those('none'), those('old'), those('unseen')];
  const jobless = guests.filter(({ state }) => state === 'no-job').length;
  const all = guests.length === 1 ? `1 ${noun}` : `${thousands(guests.length)} ${noun}s`;
  if (unseen.length === guests.length) return `The backups of ${all} can't be confirmed.`;
  return sentences([
    none.length > 0 && `No usable backup was found for ${named(none)}`,
    old.length > 0 && `Backups are overdue for ${named(old)}`,
    jobless > 0 && `${counted(jobless, 'guest is', 'guests are')} in no backup job`,
    unseen.length > 0 && `Can't tell for ${vmidsText(unseen)}`,
    goodNews(those('fresh'), guests, all),
  ]);
}

function goodNews(fresh: readonly JudgedGuest[], guests: readonly JudgedGuest[], all: string): string {
  const share = fresh.length === guests.length && guests.length > 1 ? 'All' : `${thousands(fresh.length)} of`;
  const among = (words: string, ...states: readonly unknown[]): string | false => {
    const { length } = fresh.filter(({ state }) => states.includes(state));
    return length > 0 && `${length} of them ${words}`;
  };
  const parts = [
    fresh.length === 0 ? 'No fresh backup was found' : `${share} ${all} ${fresh.length === 1 ? 'has' : 'have'} a fresh backup`,
    guests.some((guest) => guest.source === 'task-logs' && freshnessOf(guest) !== 'unseen') && 'going by the task logs',
    among("not on the job's storage", 'stale', 'no-usable-backup-found'),
    among('in doubt', 'doubtful'),
    among('with volumes left out', 'incomplete'),
  ];
  return parts.filter(Boolean).join(', ');
}
