/** Answers "Is everything backed up?", for the text and the page alike. */

import { sentences } from '../../answer/summary.ts';
import { inSentence, thousands } from '../../answer/units.ts';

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

/** Worst first. `no-job` has no fresh backup, and `fresh-without-job` has one. */
const FRESHNESS = ['none', 'old', 'no-job', 'unseen', 'fresh-without-job', 'doubtful', 'incomplete', 'fresh'] as const;
export type Freshness = (typeof FRESHNESS)[number];

/** Returns the one group that a guest is counted in. Its state decides, and `today` can only make that worse. */
export function freshnessOf({ state, today }: JudgedGuest): Freshness {
  if (state === 'no-job') return today === 'fresh' ? 'fresh-without-job' : 'no-job';
  if (state === 'no-usable-backup-found' || today === 'none') return 'none';
  if (state === 'stale' || today === 'old') return 'old';
  if (today !== 'fresh') return 'unseen';
  if (state === 'doubtful' || state === 'incomplete') return state;
  return state === 'covered' ? 'fresh' : 'unseen';
}

function select(guests: readonly JudgedGuest[], ...groups: readonly Freshness[]): readonly JudgedGuest[] {
  return guests.filter((guest) => groups.includes(freshnessOf(guest)));
}

function countAll({ length }: readonly JudgedGuest[], noun: string): string {
  return length === 1 ? `1 ${noun}` : `${thousands(length)} ${noun}s`;
}

/** Words the bad news of a group. `who` names or counts its guests. */
const BAD_NEWS: Readonly<Record<Exclude<Freshness, 'fresh'>, (who: string, isOne: boolean) => string>> = {
  none: (who) => `No usable backup was found for ${who}`,
  old: (who) => `Backups are overdue for ${who}`,
  'no-job': (who, isOne) => `${who} ${isOne ? 'is' : 'are'} in no backup job, with no fresh backup seen`,
  unseen: (who) => `Can't tell for ${who}`,
  'fresh-without-job': (who, isOne) =>
    `${who} ${isOne ? 'is' : 'are'} in no backup job, but ${isOne ? 'has' : 'have'} a fresh backup`,
  doubtful: (who) => `Backups are in doubt for ${who}`,
  incomplete: (who) => `Backups leave out volumes of ${who}`,
};

/** One sentence about the worst group, for a page that shows the others below it. */
export function freshnessHeading(guests: readonly JudgedGuest[], noun: string): string {
  const worst = FRESHNESS.find((group) => select(guests, group).length > 0) ?? 'fresh';
  const all = countAll(guests, noun);
  const members = select(guests, worst);
  const { length } = members;
  const who = length === guests.length ? all : `${thousands(length)} of ${all}`;
  if (worst === 'unseen') return `The backups of ${who} can't be confirmed.`;
  if (worst !== 'fresh') return `${BAD_NEWS[worst](who, length === 1)}.`;
  const evidence = members.some(({ source }) => source === 'task-logs') ? ', going by the task logs' : '';
  return `${length === 1 ? `${all} has` : `All ${all} have`} a fresh backup${evidence}.`;
}

/**
 * Names or counts each guest once. The bad news comes first.
 *
 * @param noun such as `visible guest`
 */
export function freshnessText(guests: readonly JudgedGuest[], noun: string): string {
  if (select(guests, 'unseen').length === guests.length)
    return `Can't tell: the backups of ${countAll(guests, noun)} can't be confirmed.`;
  const badNews = (['none', 'old', 'no-job', 'unseen'] as const).map((group) => {
    const members = select(guests, group);
    return members.length > 0 && BAD_NEWS[group](vmidsText(members), members.length === 1);
  });
  return sentences([...badNews, goodNews(guests, countAll(guests, noun))]);
}

function goodNews(guests: readonly JudgedGuest[], all: string): string | false {
  const fresh = select(guests, 'fresh', 'fresh-without-job', 'doubtful', 'incomplete');
  // A guest whose job has failed it is counted among the bad news, even if it has a fresh backup from elsewhere.
  if (fresh.length === 0 && guests.some(({ today }) => today === 'fresh')) return false;
  const share = fresh.length === guests.length && guests.length > 1 ? 'All' : `${thousands(fresh.length)} of`;
  const among = (group: Freshness, words: string): string | false => {
    const { length } = select(fresh, group);
    return length > 0 && `${length} of them ${words}`;
  };
  const parts = [
    fresh.length === 0 ? 'No fresh backup was found' : `${share} ${all} ${fresh.length === 1 ? 'has' : 'have'} a fresh backup`,
    guests.some((guest) => guest.source === 'task-logs' && freshnessOf(guest) !== 'unseen') && 'going by the task logs',
    among('fresh-without-job', 'in no backup job'),
    among('doubtful', 'in doubt'),
    among('incomplete', 'with volumes left out'),
  ];
  return parts.filter(Boolean).join(', ');
}
