/** Answers `list_guests` with a row for each guest that its filters and conditions select. */

import type { Answer } from '../../answer/answer.ts';
import { priorityOf } from '../../answer/priority.ts';
import type { Row } from '../../answer/sections.ts';
import { compareSortKeys } from '../../answer/sort-key.ts';
import { withTimeout } from '../../api/call.ts';
import { mergeGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { HALTED } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { stepToAbsentNode } from '../../pve/inventory/outage.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { unique } from '../../util/collections/unique.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { type Fields, resolveFields } from '../common/fields.ts';
import { type FirstLines, firstLines, type Sentence } from '../common/first-lines.ts';
import { noGuestsVisible } from '../common/guest-text.ts';
import { prepareBareValues } from './bare-values.ts';
import type { Condition } from './conditions.ts';
import { askFor, findMatches, type Outcome, outagesOf, type Population, unknownValueGaps } from './find-matches.ts';
import type { Filters } from './guest-filters.ts';
import { keyOf, type Listed, leaderSentences, type Sort } from './guest-order.ts';
import {
  COUNTERS_SINCE,
  GUEST_FIELDS,
  guestRows,
  isCounter,
  isInInventory,
  withOnlyInText,
  withShownColumns,
} from './guest-table.ts';
import { countFiltered, countMatches, nameGuests, openingOf, totalsSentence } from './match-sentences.ts';
import { pendingNotes, queryNotes, templateNotes, unconfirmedNotes, usageNotes } from './query-notes.ts';
import { lockSteps, storageSteps } from './query-steps.ts';
import type { Examined } from './sift-guests.ts';
import { unknownRows, unknownTable } from './unknown-values.ts';

export interface MatchQuery {
  /** Those of `where=`, and the filters that are evaluated as conditions. */
  readonly conditions: readonly Condition[];
  /** The filters as they were given. Set only without `where=`, whose answer opens with its conditions and totals instead. */
  readonly plainFilters: Filters | undefined;
  readonly sort: Sort;
}

/** The columns behind the totals of `where=`. */
const COUNTED_COLUMNS = ['status', 'cpus', 'memory'];
/** The columns that have a filter, such as `tag=`. A condition on one of them gets the same table as that filter. */
const FILTER_COLUMNS: ReadonlySet<string> = new Set(['node', 'type', 'status', 'pool', 'tags', 'template']);
/** With any other condition, the text shows only these and the compared columns, so that more rows fit. */
const BRIEF_COLUMNS = ['vmid', 'type', 'name', 'node', 'status'];
/** Those of the usual columns that notes and steps are about. */
const EXPLAINED_COLUMNS = ['status', 'lock', 'mem'];
/** The share of the call's time for finding the guests, if `fields=` needs further reads afterwards. */
const SIFTING_SHARE = 2 / 3;
/**
 * Sorts after any cluster's name. A position that ends with it lies behind the guests of all clusters that have the same key,
 * so the next page skips none of them.
 */
const AFTER_ALL_CLUSTERS = '\uffff';

export async function listMatches(call: Call, population: Population, query: MatchQuery, page: PageRequest): Promise<Answer> {
  const { inventory, coverage } = population;
  const { conditions, sort } = query;
  const layout = chooseColumns(query, page);
  const { compared, isBrief, shownNames } = layout;
  const { outcome, tableAnswer, isContinued } = await readRows(call, population, query, layout, page);
  const { matches, undecided, stop, nodes } = outcome;

  const guests = matches.map(({ guest }) => guest);
  const usedNames = [...shownNames, ...compared, sort];
  const seesAllMatches = !isContinued && stop === undefined;
  const sortMatches = (order: Sort) => (order === sort ? matches : sortGuests(population, guests, order));
  const ranking = seesAllMatches ? leaderSentences(sort, sortMatches) : [];
  const isRanking = ranking.length > 0;
  const namesGuests = !isRanking && !isBrief;
  const showsState = shownNames.includes('status') || shownNames.includes('lock');
  const stuckGuest = namesGuests && showsState ? findHaltedOrLocked(guests) : undefined;
  const isSelection = conditions.length > 0 || Object.keys(population.filters).length > 0;
  const names = namesGuests ? nameGuests(guests, stuckGuest, isSelection) : [];
  const counterRemark = usedNames.some(isCounter) && COUNTERS_SINCE;
  const lines = openAnswer(population, query, outcome, { isContinued, ranking, names, counterRemark });

  const unknownGaps = unknownValueGaps(undecided);
  const gaps = mergeGaps(outcome.gaps, unknownGaps, tableAnswer.gaps);
  // The headline of `where=` already says what is unknown, and that time ended the search. It gets "Time ran out" added, as
  // that of a plain list does, if time ended only the read of further columns.
  const ranOutAfterSearch = stop === undefined && call.remaining() < LIMIT_MS.anotherGuest;
  const wordedGaps = query.plainFilters === undefined && !ranOutAfterSearch ? unknownGaps : undefined;
  const seesNoGuests = noGuestsVisible(inventory, coverage) !== undefined;
  const askedGaps = isBrief ? mergeGaps(outcome.gaps, unknownGaps) : unknownGaps;
  const outages = outagesOf(population, gaps);
  const hasOutage = outages.some(({ isLag }) => !isLag) || gaps.problems.some(({ isOffline }) => isOffline);
  // An outage raises the priority only of an overview, so that among several clusters it doesn't outrank another's match.
  const isOverview = !isSelection && !isRanking;
  return {
    ...tableAnswer,
    ...lines,
    output: { ...tableAnswer.output, unknown: unknownTable },
    sections: { ...tableAnswer.sections, unknown: undecided.length === 0 ? undefined : unknownRows(undecided) },
    gaps,
    gapsToHighlight: mergeGaps(askedGaps, tableAnswer.gapsToHighlight ?? NO_GAPS),
    gapsAlreadyInHeadline: seesNoGuests ? { ...NO_GAPS, hidden: coverage.hidden } : wordedGaps,
    outages,
    priority: priorityOf({ critical: [isOverview && hasOutage], warning: [stuckGuest !== undefined] }),
    notes: [
      ...(tableAnswer.notes ?? []),
      ...queryNotes(population, conditions, outcome),
      ...pendingNotes(conditions.map(({ column }) => column)),
      ...(isSelection ? templateNotes(guests) : []),
      ...usageNotes(usedNames, guests),
      ...unconfirmedNotes(shownNames, guests),
    ],
    next: [
      ...lockSteps(conditions, guests, stuckGuest),
      ...storageSteps(conditions, inventory),
      ...stepToAbsentNode(inventory, nodes),
    ],
  };
}

interface Layout {
  readonly fields: Fields;
  /** The columns of the conditions. */
  readonly compared: readonly string[];
  readonly isBrief: boolean;
  /** The columns of the text, as far as notes and steps are about them. */
  readonly shownNames: readonly string[];
}

function chooseColumns({ conditions, sort }: MatchQuery, page: PageRequest): Layout {
  const compared = unique(conditions.map(({ column }) => column.name));
  const isBrief = compared.some((name) => !FILTER_COLUMNS.has(name));
  const askedFields = resolveFields(GUEST_FIELDS, page.fields);
  const fields = withShownColumns(isBrief ? withOnlyInText(askedFields, BRIEF_COLUMNS) : askedFields, [...compared, sort]);
  const usualNames = isBrief ? [...BRIEF_COLUMNS, ...compared, sort] : [...EXPLAINED_COLUMNS, sort];
  return { fields, compared, isBrief, shownNames: fields.names.length > 0 ? fields.names : usualNames };
}

interface ReadRows {
  readonly outcome: Outcome;
  readonly tableAnswer: Omit<Answer, 'headline'>;
  /** True if only the guests after the cursor were compared, so that paging gets on even if time runs out on every page. */
  readonly isContinued: boolean;
}

/** Finds the matches, and then reads the further columns of this page's guests. */
async function readRows(
  call: Call,
  population: Population,
  { conditions, plainFilters, sort }: MatchQuery,
  { fields, compared }: Layout,
  page: PageRequest,
): Promise<ReadRows> {
  const { inventory } = population;
  const hasWhere = plainFilters === undefined;
  const key = (row: Listed['row']) => keyOf(sort, row);
  const { after } = page;
  // Limit: if the conditions need configurations, each page reads those of all the guests after its cursor.
  const isContinued = after !== undefined && conditions.some(({ column }) => column.needs.length > 0);
  const listed = population.sortedBy(sort).filter(({ row }) => !isContinued || compareSortKeys(key(row), after) > 0);
  const readsFurtherColumns = fields.names.some((name) => !isInInventory(name) && !compared.includes(name));
  const siftingCall = readsFurtherColumns ? withTimeout(call, call.remaining() * SIFTING_SHARE) : call;
  const outcome = await findMatches(siftingCall, population, listed, askFor(conditions, hasWhere ? COUNTED_COLUMNS : []));

  const { matches, stop } = outcome;
  const unfinished = stop && { after: [...key(stop.after.row), AFTER_ALL_CLUSTERS], why: stop.why };
  const bareValuesOf = await prepareBareValues(call, inventory, fields, page, compared);
  const plan = { key, fields, bareValuesOf, sifted: hasWhere ? { compared, unfinished } : undefined };
  const tableAnswer = await guestRows(call, inventory, withReadCells(matches, compared), plan, page);
  return { outcome, tableAnswer, isContinued };
}

interface OpeningParts {
  readonly isContinued: boolean;
  readonly ranking: readonly string[];
  readonly names: readonly Sentence[];
  readonly counterRemark: Sentence;
}

/** `where=` opens with its count, and adds the totals. Otherwise a ranking's leader comes first. */
function openAnswer(
  population: Population,
  { conditions, plainFilters }: MatchQuery,
  outcome: Outcome,
  { isContinued, ranking, names, counterRemark }: OpeningParts,
): FirstLines {
  const hasWhere = plainFilters === undefined;
  const namesConditions = hasWhere || outcome.isAllUnknown;
  const countText = namesConditions
    ? countMatches(population, outcome, conditions, isContinued)
    : countFiltered(population, outcome, plainFilters);
  const opening = openingOf(population, countText, outcome.undecided, outcome.stop);
  if (hasWhere) return firstLines([opening, ...ranking, ...names], counterRemark, totalsSentence(outcome.matches));
  return ranking.length > 0 ? firstLines(ranking, counterRemark, opening) : firstLines([opening, ...names], counterRemark);
}

/** Adds to each row the cells that its conditions have read. Those of the inventory are in the row already. */
function withReadCells(matches: readonly Examined[], compared: readonly string[]): readonly Examined[] {
  const readNames = compared.filter((name) => !isInInventory(name));
  if (readNames.length === 0) return matches;
  const cellsOf = ({ values }: Examined): Row => Object.fromEntries(readNames.map((name) => [name, values.get(name)?.cell]));
  return matches.map((match) => ({ ...match, row: { ...match.row, ...cellsOf(match) } }));
}

/** Picks these guests from the population's order, which is cached, because sorting thousands again would slow every call. */
function sortGuests(population: Population, guests: readonly Guest[], sort: Sort): readonly Listed[] {
  const wanted = new Set(guests);
  return population.sortedBy(sort).filter(({ guest }) => wanted.has(guest));
}

function findHaltedOrLocked(guests: readonly Guest[]): Guest | undefined {
  return guests.find(({ status }) => HALTED.has(status)) ?? guests.find(({ lock }) => lock !== undefined);
}
