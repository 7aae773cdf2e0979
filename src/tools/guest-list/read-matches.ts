/**
 * Finds the guests that `list_guests` is asked for, and builds their table. For `where=bios=ovmf fields=vmid,bios,ip`:
 *
 * 1. The *search* reads each VM's `bios`, and keeps the VMs that match.
 * 2. The table takes `bios` from the search, and reads `ip` for one page of those VMs.
 *
 * The `population` is the guests to choose from. The *inventory* is the cluster's list of all guests, whose columns need no
 * further request. The *cursor*, `page.after`, is the sort key at which the previous page ended.
 */

import type { Row } from '../../answer/sections.ts';
import { compareSortKeys } from '../../answer/sort-key.ts';
import { withTimeout } from '../../api/call.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Fields, resolveFields } from '../common/fields.ts';
import type { Examined } from './apply-conditions.ts';
import { prepareBareValues } from './bare-values.ts';
import { withShownColumns, withTextLimitedTo } from './column-visibility.ts';
import type { Condition } from './conditions.ts';
import { fillTable, type TableAnswer } from './fill-table.ts';
import { askFor, findMatches, type Outcome, type Population } from './find-matches.ts';
import type { Filters } from './guest-filters.ts';
import { keyOf, type Listed, type Sort } from './guest-order.ts';
import { GUEST_FIELDS, isInInventory } from './guest-table.ts';

export interface MatchQuery {
  /** Those of `where=`, and the filters that are evaluated as conditions. */
  readonly conditions: readonly Condition[];
  readonly hasWhere: boolean;
  /** The filters as the call gave them, such as `status=stopped`. */
  readonly filters: Filters;
  readonly sort: Sort;
}

/** The question, and all that was found for it. */
export interface MatchList {
  readonly population: Population;
  readonly query: MatchQuery;
  readonly columns: ChosenColumns;
  /** What the search has found. */
  readonly outcome: Outcome;
  /** The guests that match. */
  readonly guests: readonly Guest[];
  readonly table: TableAnswer;
  /** True if only the guests after the cursor were compared, so that paging advances even if time runs out on every page. */
  readonly skipsEarlierGuests: boolean;
}

interface ChosenColumns {
  readonly fields: Fields;
  /** The columns of the conditions. */
  readonly compared: readonly string[];
  /** True if a condition compares a *detail*: a column that has no filter of its own, such as `bios` or `uptime`. */
  readonly comparesDetail: boolean;
  /** The columns that the text shows. Of the usual ones, it lists only those that a note or a suggested call can be about. */
  readonly shown: readonly string[];
}

/** The columns that have a filter, such as `tag=`. A condition on one of them gets the same table as that filter. */
const FILTER_COLUMNS: ReadonlySet<string> = new Set(['node', 'type', 'status', 'pool', 'tags', 'template']);
/** With a condition on a detail, the text shows only these and the compared columns, so that more rows fit. */
const BRIEF_COLUMNS = ['vmid', 'type', 'name', 'node', 'status'];
/** Those of the usual columns that notes and suggested calls are about. */
const EXPLAINED_COLUMNS = ['status', 'lock', 'mem'];
/** The columns that `where=` needs for its totals: "Together they have 38 CPUs and 80 GiB of memory; 2 running." */
const TOTALLED_COLUMNS = ['status', 'cpus', 'memory'];
/** The share of the call's time that the search gets, if `fields=` needs further reads afterwards. */
const SEARCH_SHARE = 2 / 3;
/**
 * Sorts after any cluster's name. A cursor that ends with it lies behind the guests of all clusters that have the same key,
 * so the next page skips none of them.
 */
const AFTER_ALL_CLUSTERS = '\uffff';

export async function readMatches(call: Call, population: Population, query: MatchQuery, page: PageRequest): Promise<MatchList> {
  const { inventory } = population;
  const { conditions, sort, hasWhere } = query;
  const columns = chooseColumns(query, page);
  const { fields, compared } = columns;
  const key = (row: Listed['row']) => keyOf(sort, row);

  // Limit: if the conditions need configurations, each page reads those of all the guests after its cursor.
  const { after } = page;
  const doConditionsNeedReads = conditions.some(({ column }) => column.needs.length > 0);
  const skipsEarlierGuests = after !== undefined && doConditionsNeedReads;
  const candidates = population.sortedBy(sort).filter(({ row }) => !skipsEarlierGuests || compareSortKeys(key(row), after) > 0);
  const question = askFor(conditions, hasWhere ? TOTALLED_COLUMNS : []);
  const outcome = await findMatches(leaveTimeForColumns(call, columns), population, candidates, question);

  // If time ran out, the next page continues after the last guest that was compared.
  const { matches, stop } = outcome;
  const unfinished = stop && { after: [...key(stop.after.row), AFTER_ALL_CLUSTERS], why: stop.why };
  const whereSearch = hasWhere ? { comparedColumns: compared, unfinished } : undefined;
  const bareValuesOf = await prepareBareValues(call, inventory, fields, page, compared);
  const plan = { key, fields, bareValuesOf, whereSearch };
  const table = await fillTable(call, inventory, withComparedCells(matches, compared), plan, page);

  return { population, query, columns, outcome, guests: matches.map(({ guest }) => guest), table, skipsEarlierGuests };
}

/** The compared columns and the one to sort by are made visible, even if they usually have to be asked for. */
function chooseColumns({ conditions, sort }: MatchQuery, page: PageRequest): ChosenColumns {
  const compared = unique(conditions.map(({ column }) => column.name));
  const comparesDetail = compared.some((name) => !FILTER_COLUMNS.has(name));
  const askedFields = resolveFields(GUEST_FIELDS, page.fields);
  const baseFields = comparesDetail ? withTextLimitedTo(askedFields, BRIEF_COLUMNS) : askedFields;
  const fields = withShownColumns(baseFields, [...compared, sort]);
  const shownByDefault = comparesDetail ? [...BRIEF_COLUMNS, ...compared, sort] : [...EXPLAINED_COLUMNS, sort];
  const hasFieldsArgument = fields.names.length > 0;
  return { fields, compared, comparesDetail, shown: hasFieldsArgument ? fields.names : shownByDefault };
}

/** Returns the call for the search. It has an earlier deadline if further columns must be read afterwards. */
function leaveTimeForColumns(call: Call, { fields, compared }: ChosenColumns): Call {
  const readsFurtherColumns = fields.names.some((name) => !isInInventory(name) && !compared.includes(name));
  return readsFurtherColumns ? withTimeout(call, call.remaining() * SEARCH_SHARE) : call;
}

/** Adds to each row the cells that the search has read, such as `bios: ovmf`. Those of the inventory are in the row already. */
function withComparedCells(matches: readonly Examined[], compared: readonly string[]): readonly Examined[] {
  const readNames = compared.filter((name) => !isInInventory(name));
  if (readNames.length === 0) return matches;
  const cellsOf = ({ values }: Examined): Row => Object.fromEntries(readNames.map((name) => [name, values.get(name)?.cell]));
  return matches.map((match) => ({ ...match, row: { ...match.row, ...cellsOf(match) } }));
}
