/** Follows sync jobs from a storage's namespace to the places that they copy it to, over one job or several. */

import { placeText } from '../../../pbs/datastores/place.ts';
import type { CopyFinder, SyncedCopy } from '../../backup-server/copies.ts';
import { type CopyRoute, type RouteEnd, type ServerPlace, syncSourceOf, syncTargetOf } from '../../backup-server/copy-routes.ts';
import type { ServerGroup } from '../../backup-server/read-survey.ts';

export function placeKey(place: ServerPlace | RouteEnd): string {
  const remote = 'remote' in place ? `remote ${place.remote}` : '';
  return `${place.server ?? remote}\n${placeText(place)}`;
}

/** Returns a sync job's source or target as a place, or undefined if its server isn't configured. */
export function toConfiguredPlace(end: RouteEnd): ServerPlace | undefined {
  return end.server === undefined ? undefined : { server: end.server, datastore: end.datastore, namespace: end.namespace };
}

/** The places on configured servers that a place's backups reach. */
export function listSyncTargets(place: ServerPlace, routes: readonly CopyRoute[]): readonly ServerPlace[] {
  return routes.flatMap((route) => {
    const target = syncTargetOf(route, place);
    const next = target && toConfiguredPlace(target);
    if (next === undefined) return [];
    // A job is followed once, or one that copies a namespace to below itself would lead on for ever.
    const otherRoutes = routes.filter((other) => other !== route);
    return [next, ...listSyncTargets(next, otherRoutes)];
  });
}

/** The places from which jobs copy to a place. */
export function listSyncSources(place: ServerPlace, routes: readonly CopyRoute[]): readonly RouteEnd[] {
  return routes.flatMap((route) => syncSourceOf(route, place) ?? []);
}

/** Stands in for a group that a place lacks or can't list. The copies that were made of it can outlast it. */
export function emptyGroupAt({ server, datastore, namespace }: ServerPlace, { type, id }: ServerGroup): ServerGroup {
  return { server, datastore, namespace, type, id, count: 0, lastFinished: undefined, owner: undefined, comment: undefined };
}

/** Returns a group's copies, and the copies of those. `path` and `original` keep the recursion from going round in circles. */
export function listSyncedCopies(
  group: ServerGroup,
  copiesOf: CopyFinder,
  path: readonly SyncedCopy[] = [],
  original = group,
): readonly SyncedCopy[] {
  return copiesOf(group).synced.flatMap((copy) => {
    const { route, place, state } = copy;
    const visitedPlaces = [original, ...path.map((step) => step.place)].map(placeKey);
    if (visitedPlaces.includes(placeKey(place)) || path.some((step) => step.route === route)) return [];
    const next = toConfiguredPlace(place);
    if (next === undefined || state === 'filtered' || state === 'unseen') return [copy];
    return [copy, ...listSyncedCopies(copy.group ?? emptyGroupAt(next, group), copiesOf, [...path, copy], original)];
  });
}
