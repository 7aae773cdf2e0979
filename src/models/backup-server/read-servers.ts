/**
 * Reads the backup servers in two steps. Both `read-survey.ts` and the cluster's backup coverage use them, and within one call
 * they share the responses.
 *
 * 1. `readServers` reads each server's *setup*: the token's privileges, the datastores' names, and the sync and tape jobs. A sync
 * job becomes a *route* once its ends are matched to configured servers: the remote `home` may be the server `pbs`.
 * 2. `readServerGroups` lists the *groups* in the *places* that the caller wants. A place is a datastore and namespace, such as
 * `main/office`, and a group holds one guest's or host's snapshots there, such as `vm/100`.
 *
 * A server that fails costs only its own part of the result. The `gaps` say what is missing.
 */

import { attempt, attemptReading } from '../../api/attempt.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { coverageOf, type Gaps, mergeGaps, type Reading, withGaps } from '../../api/reading.ts';
import { onServer, type ServerCall } from '../../pbs/api/call.ts';
import { configuredIdentity, readIdentity } from '../../pbs/api/read-identity.ts';
import { type Rights, readRights } from '../../pbs/api/rights.ts';
import { type Place, placeText } from '../../pbs/datastores/place.ts';
import {
  type Datastore,
  lacksNamespace,
  placesOf,
  readDatastoreNames,
  readDatastores,
} from '../../pbs/datastores/read-datastores.ts';
import type { TapeJob } from '../../pbs/jobs/job.ts';
import { readRemotes, readSyncJobs, readTapeJobs } from '../../pbs/jobs/read-jobs.ts';
import { type Group, type GroupListing, readAllGroups } from '../../pbs/snapshots/read-groups.ts';
import { type CopyRoute, copyRoutes, type ServerPlace, type SyncSetup } from './copy-routes.ts';

/** A group (one guest's or host's snapshots), with the server that holds it. */
export interface ServerGroup extends Group, ServerPlace {}

/** A server that responded. From `SyncSetup` it has its name (`server`), addresses, sync jobs and remotes. */
export interface ServerSetup extends SyncSetup {
  readonly call: ServerCall;
  readonly datastores: readonly string[];
  readonly rights: Rights;
  readonly tapeJobs: readonly TapeJob[];
  /** True if the request for its sync jobs failed, so that `syncJobs` is empty. */
  readonly areSyncJobsUnread?: boolean;
}

export interface Servers {
  /**
   * Every configured server, even one that is off. Otherwise a storage or remote that points to it could be matched to another
   * server with the same certificate.
   */
  readonly all: readonly SyncSetup[];
  readonly reached: readonly ServerSetup[];
  readonly routes: readonly CopyRoute[];
  /** Whether every configured server showed all of its sync and tape jobs. */
  readonly showsAllCopyJobs: boolean;
  /** `servers` names those that couldn't be read at all, and `jobs` what the others didn't show of their jobs and remotes. */
  readonly gaps: Readonly<Record<'servers' | 'jobs', Gaps>>;
}

export async function readServers(calls: readonly ServerCall[]): Promise<Servers> {
  const readings = await Promise.all(calls.map(async (call) => ({ call, ...(await onServer(call, readSetup)) })));
  // `onServer` turns a failure into a reading without `data`, whose gaps say why.
  const failed = readings.filter(({ data }) => data === undefined);
  const succeeded = readings.filter(({ data }) => data !== undefined);
  const all = readings.map(({ call, data }) => data ?? setupOfUnreadServer(call));
  return {
    all,
    reached: readings.flatMap(({ call, data }) => (data === undefined ? [] : [{ ...data, call }])),
    routes: copyRoutes(all),
    showsAllCopyJobs: readings.every((reading) => coverageOf(reading) === 'complete'),
    gaps: { servers: mergeGaps(...failed), jobs: mergeGaps(...succeeded) },
  };
}

/** Of a server that couldn't be read, only what the settings say is known. */
function setupOfUnreadServer(call: ServerCall): SyncSetup {
  return { ...configuredIdentity(call), datastores: undefined, syncJobs: [], remotes: [] };
}

const readSetup = oncePerCall(async (call: ServerCall): Promise<Reading<Omit<ServerSetup, 'call'>>> => {
  // This goes first and alone, so that a server that is off or refuses the token is asked only once.
  const rights = await readRights(call);
  const [identity, datastores, sync, tape] = await Promise.all([
    readIdentity(call),
    readDatastoreNames(call),
    attemptReading(() => readSyncJobs(call)),
    attemptReading(() => readTapeJobs(call)),
  ]);
  const { data: syncJobs = [] } = sync;
  const hasRemote = syncJobs.some(({ source, target }) => source.remote !== undefined || target.remote !== undefined);
  const remotes = hasRemote ? await attempt({}, () => readRemotes(call)) : withGaps([]);
  const setup = { ...identity, rights, datastores, syncJobs, tapeJobs: tape.data ?? [], remotes: remotes.data ?? [] };
  return withGaps({ ...setup, areSyncJobsUnread: sync.data === undefined }, sync, tape, remotes);
});

/** A server with the groups of some of its places. `listed` names those places, and `complete` the ones listed in full. */
export interface ListedServer extends ServerSetup, GroupListing {
  /** The datastores that were opened. */
  readonly stores: readonly Datastore[];
  readonly groups: readonly ServerGroup[];
  readonly gaps: Readonly<Record<'datastores' | 'groups', Gaps>>;
}

/** Lists the groups in the wanted places. Each datastore is read by itself, so that one that hangs doesn't hold up the others. */
export async function readServerGroups(
  setup: ServerSetup,
  wantedDatastores: readonly string[],
  isWantedPlace: (place: ServerPlace) => boolean,
): Promise<ListedServer> {
  const { server, call } = setup;
  async function readDatastore(name: string) {
    const stores = await onServer(call, () => readDatastores(call, [name]));
    const places = placesOf(stores.data ?? []).filter((place) => isWantedPlace({ ...place, server }));
    return { stores, listing: await onServer(call, () => readAllGroups(call, places)) };
  }

  const names = setup.datastores.filter((name) => wantedDatastores.includes(name));
  const results = await Promise.all(names.map(readDatastore));
  const storeReadings = results.map(({ stores }) => stores);
  const listingReadings = results.map(({ listing }) => listing);
  const listings = listingReadings.flatMap(({ data }) => data ?? []);
  return {
    ...setup,
    stores: storeReadings.flatMap(({ data }) => data ?? []),
    groups: listings.flatMap(({ groups }) => groups.map((group) => ({ ...group, server }))),
    listed: new Set(listings.flatMap(({ listed }) => [...listed])),
    complete: new Set(listings.flatMap(({ complete }) => [...complete])),
    gaps: { datastores: mergeGaps(...storeReadings), groups: mergeGaps(...listingReadings) },
  };
}

/**
 * Whether all groups at a place are known: it was listed in full, or it doesn't exist. A sync job creates its target
 * namespace only when it first runs.
 */
export function isKnownAt({ stores, complete, rights }: ListedServer, place: Place): boolean {
  if (complete.has(placeText(place))) return true;
  return stores.some((store) => store.datastore === place.datastore && lacksNamespace(store, rights, place.namespace));
}
