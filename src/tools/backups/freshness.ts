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

/** @param noun such as `visible guest` */
export function freshnessText(guests: readonly JudgedGuest[], noun: string, { hasMap = false } = {}): string {
  const those = (wanted: string): readonly JudgedGuest[] => guests.filter(({ today = 'unseen' }) => today === wanted);
  const [fresh, unseen] = [those('fresh'), those('unseen')];
  const all = guests.length === 1 ? `1 ${noun}` : `${thousands(guests.length)} ${noun}s`;
  if (unseen.length === guests.length) return `The backups of ${all} can't be confirmed.`;
  const share = fresh.length === guests.length && guests.length > 1 ? 'All' : `${thousands(fresh.length)} of`;
  const doubtful = fresh.filter(({ state }) => state === 'doubtful').length;
  const partial = fresh.filter(({ state }) => state === 'incomplete').length;
  const parts = [
    fresh.length === 0 ? 'No fresh backup was found' : `${share} ${all} ${fresh.length === 1 ? 'has' : 'have'} a fresh backup`,
    guests.some(({ source, today }) => source === 'task-logs' && today !== 'unseen') && 'going by the task logs',
    doubtful > 0 && `${doubtful} of them in doubt`,
    partial > 0 && `${partial} of them with volumes left out`,
  ];
  return sentences([
    parts.filter(Boolean).join(', '),
    !hasMap && guestsHave(those('none'), 'none'),
    !hasMap && guestsHave(those('old'), 'only an old one'),
    unseen.length > 0 && `Can't tell for ${vmidsText(unseen)}`,
  ]);
}
