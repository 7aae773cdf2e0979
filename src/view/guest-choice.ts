/** Which guests the list shows, and in which order. The choice is part of the address: `guests?node=pve1&sort=name`. */

import { HALTED } from '../pve/inventory/guest-state.ts';
import { unique } from '../util/collections/unique.ts';
import { number, type Row, text } from './answers.ts';
import { byName, trueFirst } from './format.ts';
import { type Child, type Element, h } from './tree.ts';

const KEYS = ['name', 'node', 'state', 'findings', 'sort'] as const;
type Key = (typeof KEYS)[number];
export type GuestChoice = Readonly<Partial<Record<Key, string>>>;

type Options = readonly (readonly [value: string, words: string])[];

/** Each value is the minimum severity, worst first. */
const FINDINGS: Options = [
  ['critical', 'Critical'],
  ['warning', 'Warning or worse'],
  ['info', 'Any finding'],
];
const SORTS: Options = [
  ['id', 'ID'],
  ['name', 'Name'],
  ['node', 'Node'],
  ['state', 'State'],
  ['findings', 'Findings'],
];
const SORTED_COLUMNS: Readonly<Record<string, string>> = { name: 'name', node: 'node', state: 'status' };

/** Drops a value that the form can't show as chosen. An unknown node or state stays, so that the tool can say so. */
export function parseGuestChoice(query: string): GuestChoice {
  const given = new URLSearchParams(query);
  const [name, node, state, findings, sort] = KEYS.map((key) => given.get(key)?.trim() || undefined);
  const among = (options: Options, value: string | undefined) => options.find(([each]) => each === value)?.[0];
  return { name, node, state, findings: among(FINDINGS, findings), sort: among(SORTS, sort) };
}

export function routeWithChoice(route: string, choice: GuestChoice): string {
  const pairs = KEYS.map((key): [string, string] => [key, choice[key] ?? '']);
  const query = String(new URLSearchParams(pairs.filter(([, value]) => value !== '')));
  return query === '' ? route : `${route}?${query}`;
}

/** The arguments with which list_guests applies the choice. It knows nothing of findings. */
export function filterArguments({ name, node, state }: GuestChoice): Row {
  return { query: name, node, status: state };
}

/**
 * Applies the rest of the choice. Guests that lack the sorted value come last.
 *
 * @param worstRank returns the position of a guest's worst finding among the severities, or a higher number if it has none
 */
export function selectAndSort(guests: readonly Row[], choice: GuestChoice, worstRank: (guest: Row) => number): readonly Row[] {
  const maxRank = FINDINGS.findIndex(([value]) => value === choice.findings);
  const column = SORTED_COLUMNS[choice.sort ?? ''];
  function compare(a: Row, b: Row): number {
    if (column === undefined) return choice.sort === 'findings' ? worstRank(a) - worstRank(b) : 0;
    const [first = '', second = ''] = [text(a, column), text(b, column)];
    return trueFirst(first !== '', second !== '') || byName(first, second);
  }
  // The tool takes all halted states for one, but the form offers each.
  const isInOtherState = (guest: Row): boolean => HALTED.has(choice.state ?? '') && text(guest, 'status') !== choice.state;
  return guests
    .filter((guest) => !isInOtherState(guest))
    .filter((guest) => choice.findings === undefined || worstRank(guest) <= maxRank)
    .sort((a, b) => compare(a, b) || (number(a, 'vmid') ?? 0) - (number(b, 'vmid') ?? 0));
}

/**
 * Draws the form, which `browser/screen.ts` turns into a new address at every change.
 *
 * @param guests all of them, so that the form offers every node and state
 */
export function choiceForm(route: string, choice: GuestChoice, guests: readonly Row[]): Element {
  const valuesOf = (column: string, chosen: string | undefined): Options =>
    unique([...guests.map((row) => text(row, column)), chosen].filter((value) => value !== undefined))
      .toSorted(byName)
      .map((value) => [value, value]);
  const select = (label: string, key: Key, options: Options): Child => {
    const drawn = options.map(([value, words]) =>
      h('option', { value, selected: value === (choice[key] ?? options[0]?.[0]) }, words),
    );
    return h('label', h('span', label), h('select', { name: key }, drawn));
  };
  const all = ['', 'All'] as const;
  return h(
    'form.choice',
    { 'data-route': route, 'aria-label': 'Filter and sort the guests' },
    h(
      'label',
      h('span', 'Name, ID or tag'),
      h('input', { type: 'search', name: 'name', value: choice.name, autocomplete: 'off' }),
    ),
    select('Node', 'node', [all, ...valuesOf('node', choice.node)]),
    select('State', 'state', [all, ...valuesOf('status', choice.state)]),
    select('Findings', 'findings', [all, ...FINDINGS]),
    select('Sort by', 'sort', SORTS),
  );
}
