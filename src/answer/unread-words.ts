/** Words what couldn't be read, for answers, the page and the report's message. Callers only choose what is worth naming. */

import type { Product } from '../api/product.ts';
import { type Hidden, type ReadProblem, USAGE_HISTORY, type Where } from '../api/reading.ts';
import { unique } from '../util/collections/unique.ts';
import { capitalise } from '../util/words/capitalise.ts';
import { counted, inSentence } from './units.ts';

const MAX_NAMED_PLACES = 2;
const MAX_DATA_NAMES = 4;

export const OUT_OF_TIME = 'time ran out before everything was read';

/** The reason in the gaps of a health check that has spared a large cluster. */
export const ONLY_SOME_GUESTS = 'only some guests were checked in detail';

const CLAUSES = {
  failed: (what: string) => `couldn't read ${what}`,
  skipped: (what: string) => `couldn't check ${what}`,
  'timed out': (what: string) => `couldn't read ${what} in time`,
  late: (what: string) => `time ran out while reading ${what}`,
  'failed and late': (what: string) => `time ran out, and ${what} couldn't be read`,
  lost: (what: string) => `can no longer read ${what}`,
  lasting: (what: string) => `still can't read ${what}`,
};

export function unreadClause(what: string, how: keyof typeof CLAUSES): string {
  return CLAUSES[how](what);
}

export function unreadSentence(what: string, how: keyof typeof CLAUSES): string {
  return capitalise(unreadClause(what, how));
}

/** Joins all that limits an answer in one sentence, so that no limit reads as a further fault. Undefined if nothing does. */
export function limitsSentence(clauses: readonly (string | false | undefined)[]): string | undefined {
  return capitalise(clauses.filter(Boolean).join(', and ')) || undefined;
}

/** Not in `CLAUSES`, because the script of the web page needs only this sentence. */
export function partlyUnread(subjects: readonly string[]): string {
  return `Couldn't read all data about ${inSentence(subjects)}`;
}

export function dataOn(data: string, place: string): string {
  return `${data} on ${place}`;
}

/**
 * Names a place, e.g. `storage nas on pve1`; undefined for the whole cluster. Saved reports hold these names, so don't
 * change them.
 */
export function placeName(where: Where): string | undefined {
  const field = narrowestField(where);
  if (field === undefined) return undefined;
  const name = `${NOUNS[field]} ${where[field]}`;
  if (field === 'datastore') return `${name} on ${where.server}`;
  return field === 'storage' && where.node !== undefined ? `${name} on ${where.node}` : name;
}

const NOUNS = { vmid: 'guest', storage: 'storage', datastore: 'datastore', server: 'backup server', node: 'node' } as const;
const NARROWEST_FIRST = ['vmid', 'storage', 'datastore', 'server', 'node'] as const;

/** Names what couldn't be read, e.g. `storage nas, or the graphs on pve1`. */
export function unreadText(problems: readonly ReadProblem[]): string {
  const unreadPlaces = problems.filter(affectsWholePlace);
  const unreadData = problems.filter((problem) => !affectsWholePlace(problem));
  return [inSentence(describePlaces(unreadPlaces), 'or'), describeUnreadData(unreadData)].filter(Boolean).join(', or ');
}

/**
 * Whether to call the whole place unread. For a storage or datastore, any failure does but that of its history. A node, guest
 * or server must be unreachable.
 */
export function affectsWholePlace({ where, kind, about }: ReadProblem): boolean {
  const field = narrowestField(where);
  if (field === 'storage' || field === 'datastore') return about?.join() !== USAGE_HISTORY;
  return field !== undefined && kind === 'unreachable';
}

/** Names the kinds of data, and their places if these are all of one type: `disks or services on pve1`. */
function describeUnreadData(problems: readonly ReadProblem[]): string {
  if (problems.length === 0) return '';
  const data = inSentence(unique(problems.flatMap(({ about = ['some data'] }) => about.map(clearerName))), 'or', MAX_DATA_NAMES);
  const [field, ...others] = unique(problems.map(({ where }) => narrowestField(where)));
  if (field === undefined || others.length > 0) return data;
  const places = inSentence(describePlaces(problems));
  return field === 'vmid' ? `${data} for ${places}` : dataOn(data, places);
}

const narrowestField = (where: Where) => NARROWEST_FIRST.find((field) => where[field] !== undefined);

function describePlaces(problems: readonly ReadProblem[]): readonly string[] {
  return NARROWEST_FIRST.flatMap((field) => {
    const names = sortedNames(problems.flatMap(({ where }) => (narrowestField(where) === field ? String(where[field]) : [])));
    if (names.length === 0) return [];
    if (field === 'node' || names.length > MAX_NAMED_PLACES) return namesOrCount(names, NOUNS[field]);
    return `${NOUNS[field]}${names.length === 1 ? '' : 's'} ${inSentence(names)}`;
  });
}

export function sortedNames(names: readonly string[]): readonly string[] {
  return unique(names).toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Returns `pve1 and pve2`, or `3 nodes` if there are too many to name. */
export function namesOrCount(names: readonly string[], noun: string): string {
  return names.length > MAX_NAMED_PLACES ? counted(names.length, noun) : inSentence(names);
}

/**
 * Says what the token can't see.
 *
 * @param product.filtersBy the privileges by which the API filters lists. A token that lacks one may still see part of a
 * list.
 */
export function hiddenClauses(hidden: readonly Hidden[], { filtersBy = [] }: Pick<Product, 'filtersBy'>): readonly string[] {
  const isFiltered = ({ privilege }: Hidden): boolean => filtersBy.includes(privilege);
  const [partlyHidden, whollyHidden] = [hidden.filter(isFiltered), hidden.filter((needs) => !isFiltered(needs))];
  const all = unique([...partlyHidden, ...whollyHidden].map(({ what }) => clearerName(what)));
  // Two privileges can hide the same data, as `backups` and as `backups on nas`. Keep only the more specific name.
  const names = all.filter((name) => !all.some((other) => other.startsWith(`${name} on `)));
  if (names.length === 0) return [];
  if (hidden.some(({ isTotal: hasNoPermissions }) => hasNoPermissions))
    return [`this token has no permissions, so it can't see ${inSentence(names, 'or', MAX_DATA_NAMES)}`];
  const named = names.length > MAX_DATA_NAMES ? [...names.slice(0, MAX_DATA_NAMES), 'other data'] : names;
  return [`this token can't see ${partlyHidden.length === 0 ? '' : 'all '}${inSentence(named, 'or')}`];
}

/** Better names for the text. The original names must stay, because saved reports and programs rely on them. */
const CLEARER_NAMES: ReadonlyMap<string, string> = new Map([
  ['available updates', 'the full list of updates'],
  ['configurations of containers with environment variables (a Proxmox VE bug hides them)', 'container settings'],
  ['backups of deleted guests', 'backups of removed guests'],
  [USAGE_HISTORY, 'the graphs'],
  ['the status', 'the live status'],
  ['settings that it inherits', 'inherited settings'],
  ['disks on storages', 'disk images'],
  ['whether logged backups still exist', 'whether logged backups still exist or verify'],
]);

export function clearerName(data: string): string {
  return CLEARER_NAMES.get(data) ?? data;
}
