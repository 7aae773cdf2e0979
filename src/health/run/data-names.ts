/**
 * Names the data that a health check had to do without, for lines such as `Not checked: ...`.
 *
 * A *gap* is one piece of missing data, and `gap.what` names its kind. The wording depends on how much of that kind is missing:
 *
 *     certificates                none were read (`isWhollyMissing`)
 *     certificates (pve2, pve3)   those of these nodes are missing
 *     some certificates           a part is missing, but the gaps don't say where
 */

import { counted, shortList } from '../../answer/units.ts';
import type { Where } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import type { CheckGap, FactGap } from '../engine/missing-data.ts';

const MAX_NAMED = 3;
/** The name for a gap without a `what`. Only the inventory has no name of its own. */
export const INVENTORY = 'nodes, guests or storages';

/** Lists the kinds of data for a `Hidden:` line, such as `backup jobs, system services`. The privilege follows in that line. */
export function hiddenDataText(hidden: readonly CheckGap[]): string {
  return shortList(unique(hidden.map(({ what = INVENTORY }) => what)), MAX_NAMED);
}

/** The grouping key for all gaps in datastores. */
const DATASTORES = Symbol('datastores');

/** One name for each kind of data, in their order: `certificates`, `backups on storages (nas)`, `2 datastores (cold, usb)`. */
export function missingDataNames(checkGaps: readonly CheckGap[]): readonly string[] {
  // A backup server's datastore that can't be read lacks every kind of data, so the datastore is named instead.
  const kinds = groupBy(checkGaps, (gap) => (isInDatastores(gap) ? DATASTORES : gap.what));
  return [...kinds].flatMap(([what, gaps]) => {
    if (what === undefined) return [];
    return what === DATASTORES ? datastoresText(gaps) : withPlaces(what, gaps);
  });
}

function isInDatastores({ places }: CheckGap): boolean {
  return places?.every(({ datastore }) => datastore !== undefined) === true;
}

/** For example `datastore cold`, `2 datastores (cold, usb)` or, on two servers, `2 datastores (main on a, main on b)`. */
function datastoresText(gaps: readonly CheckGap[]): string {
  const places = gaps.flatMap(({ places = [] }) => places);
  const isOneServer = unique(places.map(({ server }) => server)).length === 1;
  const names = unique(places.map(({ server, datastore }) => (isOneServer ? datastore : `${datastore} on ${server}`) ?? ''));
  return names.length === 1
    ? `datastore ${names.join()}`
    : `${counted(names.length, 'datastore')} (${shortList(names, MAX_NAMED)})`;
}

/** Adds where the data is missing, unless none of it was read: `certificates (pve2)` or `some certificates`. */
function withPlaces(what: string, gaps: readonly CheckGap[]): string {
  if (gaps.every(({ isWhollyMissing }) => isWhollyMissing)) return what;
  const places = gaps.map(placeNamesOf);
  const isAnyPlaceUnknown = places.some((names) => names.length === 0);
  if (isAnyPlaceUnknown) return namePartOf(what);
  return `${what} (${shortList(unique(places.flat()), MAX_NAMED)})`;
}

/** Names where a gap's data is missing: by its `places`, else by the path of its missing privilege, else by its nodes. */
function placeNamesOf(gap: CheckGap): readonly string[] {
  const { places, nodes = [] } = gap;
  const names = places?.flatMap(placeName) ?? [];
  if (names.length > 0) return names;
  const deniedPlaces = listDeniedPaths(gap).flatMap((path) => placeInAclPath(path) ?? []);
  return deniedPlaces.length > 0 ? deniedPlaces : nodes;
}

/** Returns `guest 100` for `/vms/100`, `nas` for `/storage/nas` and `pve1` for `/nodes/pve1`. */
function placeInAclPath(path: string): string | undefined {
  const [, kind, id] = path.split('/');
  if (id === undefined) return undefined;
  if (kind === 'vms') return `guest ${id}`;
  return kind === 'storage' || kind === 'nodes' ? id : undefined;
}

/**
 * Lists the paths on which a gap's privilege is missing. A gap of guests 100 and 101 holds only `/vms/100`, so this adds
 * `/vms/101`.
 */
export function listDeniedPaths({ missingPrivilege, vmids }: FactGap): readonly string[] {
  if (missingPrivilege === undefined) return [];
  const { path } = missingPrivilege;
  const isOfFirstGuest = vmids !== undefined && path === `/vms/${vmids[0]}`;
  return isOfFirstGuest ? vmids.map((vmid) => `/vms/${vmid}`) : [path];
}

function placeName({ vmid, storage, server, node }: Where): readonly string[] {
  const name = vmid === undefined ? (storage ?? server ?? node) : `guest ${vmid}`;
  return name === undefined ? [] : [name];
}

/** The `what` of the backups. Some messages shorten it, but it can't be changed, because saved reports hold it. */
const BACKUPS = 'backups on storages';

/**
 * Names the data of a failed read by what its request asked for (`about`). A request to a storage is named by the gap's own
 * `what` instead, because a storage holds many kinds of data.
 */
export function nameFailedRead({ about: requestedData = [], what = INVENTORY, storageProblem }: FactGap): string {
  const isStorageRequest = storageProblem !== undefined;
  const name = isStorageRequest ? what : (requestedData[0] ?? what);
  return name === BACKUPS ? 'backups' : name;
}

/** Names data of which only a part is missing: `some certificates`, or `Ceph (in part)` where "some" doesn't fit. */
export function namePartOf(what: string): string {
  if (what === BACKUPS) return 'some backups';
  // "Some" fits before a plural, unless that begins with `the`, `whether` or a possessive.
  const isPlainPlural = what.endsWith('s') && !/^(?:the|whether|\w+'s) /.test(what);
  return isPlainPlural ? `some ${what}` : `${what} (in part)`;
}
