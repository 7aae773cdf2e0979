/** Words what couldn't be read, for answers, the page and the report's message. Callers only choose what is worth naming. */

import type { Product } from '../api/product.ts';
import type { Hidden, ReadProblem, Where } from '../api/reading.ts';
import { unique } from '../util/collections/unique.ts';
import { counted, inSentence } from './units.ts';

const MAX_NAMED = 2;
const MAX_KINDS = 4;

export const OUT_OF_TIME = 'Time ran out before everything was read';

const SENTENCES = {
  failed: (what: string) => `Couldn't read ${what}`,
  skipped: (what: string) => `Couldn't check ${what}`,
  'timed out': (what: string) => `Couldn't read ${what} in time`,
  late: (what: string) => `Time ran out while reading ${what}`,
  'failed and late': (what: string) => `Time ran out, and ${what} couldn't be read`,
  lost: (what: string) => `Can no longer read ${what}`,
  lasting: (what: string) => `Still can't read ${what}`,
};

export function unreadSentence(what: string, how: keyof typeof SENTENCES): string {
  return SENTENCES[how](what);
}

/** Apart from the others, because the page's script needs only this one. */
export function partlyUnread(subjects: readonly string[]): string {
  return `Couldn't read all data about ${inSentence(subjects)}`;
}

export function dataOn(data: string, place: string): string {
  return `${data} on ${place}`;
}

/** Saved reports have these names, so they must stay as they are. Undefined for the cluster as a whole. */
export function placeName(where: Where): string | undefined {
  const part = partOf(where);
  if (part === undefined) return undefined;
  const name = `${NOUNS[part]} ${where[part]}`;
  if (part === 'datastore') return `${name} on ${where.server}`;
  return part === 'storage' && where.node !== undefined ? `${name} on ${where.node}` : name;
}

const NOUNS = { vmid: 'guest', storage: 'storage', datastore: 'datastore', server: 'backup server', node: 'node' } as const;
const NARROWEST_FIRST = ['vmid', 'storage', 'datastore', 'server', 'node'] as const;

/** For example `storage nas, or the usage history on pve1`. */
export function unreadText(problems: readonly ReadProblem[]): string {
  const wholes = problems.filter(hidesItsPlace);
  const parts = problems.filter((problem) => !hidesItsPlace(problem));
  return [inSentence(placesOf(wholes), 'or'), partsText(parts)].filter(Boolean).join(', or ');
}

/** One failed read doesn't hide a whole node or guest. */
function hidesItsPlace({ where, kind }: ReadProblem): boolean {
  const part = partOf(where);
  return part === 'storage' || part === 'datastore' || (part !== undefined && kind === 'unreachable');
}

function partsText(problems: readonly ReadProblem[]): string {
  if (problems.length === 0) return '';
  const data = inSentence(unique(problems.flatMap(({ about = ['some data'] }) => about)), 'and', MAX_KINDS);
  const [part, ...others] = unique(problems.map(({ where }) => partOf(where)));
  if (part === undefined || others.length > 0) return data;
  const places = inSentence(placesOf(problems));
  return part === 'vmid' ? `${data} for ${places}` : dataOn(data, places);
}

const partOf = (where: Where) => NARROWEST_FIRST.find((part) => where[part] !== undefined);

function placesOf(problems: readonly ReadProblem[]): readonly string[] {
  return NARROWEST_FIRST.flatMap((part) => {
    const names = sortedNames(problems.flatMap(({ where }) => (partOf(where) === part ? String(where[part]) : [])));
    if (names.length === 0) return [];
    if (part === 'node' || names.length > MAX_NAMED) return few(names, NOUNS[part]);
    return `${NOUNS[part]}${names.length === 1 ? '' : 's'} ${inSentence(names)}`;
  });
}

export function sortedNames(names: readonly string[]): readonly string[] {
  return unique(names).toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

export function few(names: readonly string[], noun: string): string {
  return names.length > MAX_NAMED ? counted(names.length, noun) : inSentence(names);
}

export function hiddenSentences(hidden: readonly Hidden[], { filtersBy = [] }: Pick<Product, 'filtersBy'>): readonly string[] {
  const isFiltered = ({ privilege }: Hidden): boolean => filtersBy.includes(privilege);
  const [partly, wholly] = [hidden.filter(isFiltered), hidden.filter((needs) => !isFiltered(needs))];
  const all = unique([...partly, ...wholly].map(({ what }) => what));
  // Two privileges can hide the same data, as `backups` and as `backups on nas`.
  const names = all.filter((name) => !all.some((other) => other.startsWith(`${name} on `)));
  if (names.length === 0) return [];
  if (hidden.some(({ isTotal }) => isTotal))
    return [`This token has no permissions, so it can't see ${inSentence(names, 'or', MAX_KINDS)}`];
  if (partly.length === 0) return [`This token can't see ${inSentence(names, 'or', MAX_KINDS)}`];
  return [`This token has a limited view of ${inSentence(names, 'and', MAX_KINDS)}`];
}
