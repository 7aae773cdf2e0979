/**
 * Selects the accepted findings that apply to this cluster.
 *
 * The owner *accepts* a finding, so that it raises no alarm, with an *entry* (`Acceptance`) such as `{ id, on: '203', cluster:
 * 'demo', reason }`. Several clusters can share one file of entries. For the cluster configured as `demo`, beside one called
 * `production`:
 *
 *     entry.cluster   match    meaning
 *     (none)          own      it applies to every cluster
 *     demo            own      it applies
 *     production      other    it is ignored
 *     old.example     unsure   no configured cluster has this address, and nothing shows which one had it
 *
 * The last entry would be `own` if it had recorded this cluster's *identity*: its own name and its certificate authority.
 */

import type { Acceptance, AcceptedEntries, SkippedEntry } from '../../config/settings.ts';
import {
  type ClusterMatch,
  type ConfiguredCluster,
  createClusterMatcher,
  guestsNamedIn,
  NO_CLUSTER_FEATURES,
  namesUnknownCluster,
  needsClusterFeatures,
} from '../../findings/accepted-cluster.ts';
import { allEntries } from '../../findings/accepting.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readClusterMarks } from './read-cluster-marks.ts';

export interface ClusterEntries extends AcceptedEntries {
  /** The entries that don't apply, but may have been written for this cluster at an earlier address. */
  readonly unsure: readonly Acceptance[];
}

/**
 * Returns a function that tells whether an entry belongs to this cluster. Sends requests only if the settings can't tell
 * that.
 */
export async function readClusterMatch(
  call: Call,
  inventory: Inventory,
  entries: readonly Acceptance[],
): Promise<(entry: Acceptance) => ClusterMatch> {
  const thisCluster = configuredAs(call);
  // The settings decide about every entry, so nothing has to be read from the cluster.
  if (!entries.some((entry) => needsClusterFeatures(entry, thisCluster)))
    return createClusterMatcher(entries, thisCluster, NO_CLUSTER_FEATURES);
  // If an entry names an unknown cluster and records no identity for it, the guests that it names help to recognise it.
  const withoutIdentity = entries.filter(
    (entry) => namesUnknownCluster(entry, thisCluster) && entry.clusterIdentity === undefined,
  );
  // These features identify a cluster whatever its address: its identity, its nodes' addresses and those guests.
  const clusterFeatures = await readClusterMarks(call, inventory, guestsNamedIn(withoutIdentity));
  return createClusterMatcher(entries, thisCluster, clusterFeatures);
}

export async function readAcceptedEntries(call: Call, inventory: Inventory): Promise<ClusterEntries> {
  const { acceptances, skipped: invalidEntries = [], fault: fileError } = await allEntries(call.session.health);
  const matchCluster = await readClusterMatch(call, inventory, acceptances);
  const thisCluster = configuredAs(call);
  // Invalid entries are passed on for a warning, unless they name another of the configured clusters.
  const mayBeForThisCluster = (entry: SkippedEntry): boolean =>
    entry.cluster === undefined || entry.cluster === thisCluster.name || namesUnknownCluster(entry, thisCluster);
  return {
    acceptances: acceptances.filter((entry) => matchCluster(entry) === 'own'),
    unsure: acceptances.filter((entry) => matchCluster(entry) === 'unsure'),
    skipped: invalidEntries.filter(mayBeForThisCluster),
    fault: fileError,
  };
}

function configuredAs({ session }: Call): ConfiguredCluster {
  return { name: session.name, hosts: session.health.hosts };
}
