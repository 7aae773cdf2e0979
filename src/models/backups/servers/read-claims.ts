/** Tells which cluster's guest a backup group belongs to, and whether that guest still exists. */

import { type CallContext, withTimeout } from '../../../api/call.ts';
import { toApiError } from '../../../api/errors.ts';
import { unreadGaps } from '../../../api/make-gaps.ts';
import { mergeGaps, type Reading, withGaps } from '../../../api/reading.ts';
import { type Identity, serversMatching } from '../../../pbs/api/read-identity.ts';
import { placeText } from '../../../pbs/datastores/place.ts';
import { groupName } from '../../../pbs/snapshots/read-groups.ts';
import { type Call, clusterCallsIn } from '../../../pve/api/call.ts';
import { guestCoverage } from '../../../pve/inventory/inventory-gaps.ts';
import { readInventory } from '../../../pve/inventory/read-inventory.ts';
import { readStorageDefinitions } from '../../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../../util/time/limits.ts';
import { asClause, type Words } from '../../../util/words/phrase.ts';
import type { Claim, ClaimsOn } from '../../backup-server/claims.ts';
import { canWrite, groupNameFor } from './listing.ts';

/** Returns a function that gives a group's claims: one for each configured cluster that backs up to it. */
export async function readClaims(context: CallContext, servers: readonly Identity[]): Promise<Reading<ClaimsOn>> {
  const clusters = await Promise.all(clusterCallsIn(context).map((call) => readClaimsOrGap(call, servers)));
  return withGaps<ClaimsOn>((group) => clusters.flatMap(({ data }) => data(group)), mergeGaps(...clusters));
}

async function readClaimsOrGap(call: Call, servers: readonly Identity[]): Promise<Reading<ClaimsOn>> {
  const toGap = (why: Words): Reading<ClaimsOn> =>
    withGaps(() => [], unreadGaps(true, `backups are not matched to the guests of cluster ${call.session.name} (${why})`));
  try {
    const claims = await withTimeout(call, LIMIT_MS.clusterOfBackups).wait(readClusterClaims(call, servers));
    return claims ?? toGap('it did not respond in time');
  } catch (thrown) {
    const error = toApiError(thrown);
    if (error.kind === 'cancelled') throw error;
    return toGap(asClause(error.words));
  }
}

async function readClusterClaims(call: Call, servers: readonly Identity[]): Promise<Reading<ClaimsOn>> {
  const cluster = call.session.name;
  const [definitions, { guests }, { coverage }] = await Promise.all([
    readStorageDefinitions(call),
    readInventory(call),
    guestCoverage(call),
  ]);
  const storages = definitions.data.flatMap(({ backupServer, namespace = '' }) => {
    const [match, secondMatch] = backupServer === undefined ? [] : serversMatching(backupServer, servers);
    if (backupServer === undefined || match === undefined || secondMatch !== undefined) return [];
    return [{ ...backupServer, server: match.server, place: placeText({ ...backupServer, namespace }) }];
  });
  const byName = new Map(guests.map((guest) => [groupNameFor(guest), guest]));
  const claimsOn: ClaimsOn = (group): readonly Claim[] => {
    const isWrittenByCluster = storages.some(
      ({ server, place, username }) => server === group.server && place === placeText(group) && canWrite(username, group),
    );
    if (!isWrittenByCluster || group.type === 'host') return [];
    const guest = byName.get(groupName(group));
    if (guest === undefined) return [{ cluster, guest: coverage === 'complete' ? 'gone' : 'unseen', name: undefined }];
    return [{ cluster, guest: guest.template ? 'template' : 'exists', name: guest.name }];
  };
  const hidden = `the token of cluster ${cluster} can't see all of its storages, so some backups may not be matched to its guests`;
  return withGaps(claimsOn, unreadGaps(definitions.coverage !== 'complete', hidden));
}
