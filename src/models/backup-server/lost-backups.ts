/**
 * Notices backups that have vanished with their mount. The server keeps a datastore open, and lists the empty mount point without
 * an error. Only the figures of its last garbage collection tell what was there.
 *
 * Say that run counted 4 *index files* on the datastore `main` (a backup has one for each disk or archive), and today `main`
 * lists no backup. The answer then has a *gap*, a note on missing data:
 *
 *     It shows no backups, although its last garbage collection counted some: is it mounted?
 *
 * If that run counted nothing, no loss is reported. A *group* holds one guest's backups.
 */

import { sum } from 'd3-array';
import { shortList } from '../../answer/units.ts';
import { problemGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { onServer } from '../../pbs/api/call.ts';
import { placeText } from '../../pbs/datastores/place.ts';
import type { Datastore } from '../../pbs/datastores/read-datastores.ts';
import { collectionOf, readCollectionRows } from '../../pbs/jobs/read-collections.ts';
import { hasFinished } from './group-verdict.ts';
import type { DatastoreReport, ReportPart, Reports, ServerReport } from './read-reports.ts';
import type { ListedServer } from './read-servers.ts';

export interface Loss {
  /** How many index files the last garbage collection counted. A backup has one for each disk or archive. */
  readonly counted: number;
  /** About how many there are now. */
  readonly left: number;
  /** These may have held the missing backups. */
  readonly emptyNamespaces: readonly string[];
  /** True if the token can't read the ACL, so that a NoAccess entry would look the same. */
  readonly mayBeHidden: boolean;
}

/** Below this share of the counted files, backups count as lost. Pruning between two garbage collections seldom leaves less. */
const MIN_SHARE_LEFT = 1 / 2;

/**
 * Returns the namespaces that look like an empty mount point: without backups, and without namespaces below them. Returns
 * none unless the whole datastore was listed.
 */
function emptyNamespacesOf({ datastore, namespaces = [] }: Datastore, server: ListedServer): readonly string[] {
  const { complete: fullyListedPlaces, rights } = server;
  const isFullyListed = namespaces.every((namespace) => fullyListedPlaces.has(placeText({ datastore, namespace })));
  const isPartlyHidden = rights.canSeeAll('backups', 'Datastore.Audit', `/datastore/${datastore}`).hidden.length > 0;
  if (!isFullyListed || isPartlyHidden) return [];
  const withBackups = new Set(groupsWithBackups(datastore, server).map(({ namespace }) => namespace));
  const withChildren = new Set(namespaces.flatMap(parentOf));
  return namespaces.filter((namespace) => !withBackups.has(namespace) && !withChildren.has(namespace));
}

function groupsWithBackups(datastore: string, { groups }: ListedServer): ListedServer['groups'] {
  return groups.filter((group) => group.datastore === datastore && hasFinished(group));
}

/** Returns `prod` for `prod/pve`, the root (`''`) for `prod`, and nothing for the root. */
function parentOf(namespace: string): readonly string[] {
  return namespace === '' ? [] : [namespace.split('/').slice(0, -1).join('/')];
}

/** Reports a loss if a namespace is empty, and less than half of the `counted` index files are left. */
function detectLoss(store: Datastore, server: ListedServer, counted: number | undefined): Loss | undefined {
  const emptyNamespaces = emptyNamespacesOf(store, server);
  if (counted === undefined || emptyNamespaces.length === 0) return undefined;
  // Estimate the index files, by assuming that each of a group's snapshots has as many as its newest, and at least one.
  const groups = groupsWithBackups(store.datastore, server);
  const left = sum(groups, ({ count: snapshotCount, indexFiles = 1 }) => snapshotCount * Math.max(1, indexFiles));
  const isAclUnreadable = server.rights.ownAcl === undefined;
  return left < counted * MIN_SHARE_LEFT ? { counted, left, emptyNamespaces, mayBeHidden: isAclUnreadable } : undefined;
}

export function findDatastoreLoss(store: DatastoreReport, { survey: server }: ServerReport): Loss | undefined {
  return detectLoss(store, server, store.garbageCollection?.job.figures?.indexFiles);
}

/** Returns `shows no backups`, or `shows no backups in office` if the datastore still has some elsewhere. */
export function lossText({ left, emptyNamespaces }: Loss): string {
  return left === 0 ? 'shows no backups' : `shows no backups in ${shortList(emptyNamespaces, 3)}`;
}

export function lossQuestion({ mayBeHidden }: Loss): string {
  return `is it mounted${mayBeHidden ? ', or does a NoAccess entry hide them from this token' : ''}?`;
}

/**
 * Adds a gap for each datastore that has lost backups. Those backups can't be checked, and may still have their problems, so
 * every verdict on their datastore is incomplete.
 */
export function withLossGaps(allReports: Reports): Reports {
  const { reports, gaps } = allReports;
  const lossGaps = reports.flatMap((report) =>
    report.datastores.flatMap((store) => toLossGaps(store, report.survey, findDatastoreLoss(store, report))),
  );
  const addLossGaps = (part: ReportPart): Gaps => mergeGaps(gaps[part], ...lossGaps);
  return {
    ...allReports,
    gaps: { ...gaps, datastores: addLossGaps('datastores'), jobs: addLossGaps('jobs'), backups: addLossGaps('backups') },
  };
}

/**
 * Reads such gaps for an answer that has no other use for garbage collection. Asks only about datastores with an empty
 * namespace.
 */
export async function readLossGaps(server: ListedServer): Promise<Gaps> {
  const suspectStores = server.stores.filter((store) => emptyNamespacesOf(store, server).length > 0);
  if (suspectStores.length === 0) return mergeGaps();
  const { data: collections, ...readGaps } = await onServer(server.call, (call) => readCollectionRows(call, suspectStores));
  const lossGaps = suspectStores.flatMap((store) => {
    // Before 3.2 the count is taken from the datastore's usage. That isn't passed here, so such a server shows no loss.
    const lastCollection = collections && collectionOf(store.datastore, collections, undefined, []);
    return toLossGaps(store, server, detectLoss(store, server, lastCollection?.figures?.indexFiles));
  });
  return mergeGaps(readGaps, ...lossGaps);
}

function toLossGaps({ datastore }: Datastore, { server }: ListedServer, loss: Loss | undefined): readonly Gaps[] {
  if (loss === undefined) return [];
  const message = `It ${lossText(loss)}, although its last garbage collection counted ${loss.left === 0 ? 'some' : 'many more'}: ${lossQuestion(loss)}`;
  return [problemGaps([{ where: { server, datastore }, kind: 'upstream', message }])];
}
