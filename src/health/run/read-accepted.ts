/**
 * Selects the accepted findings that apply to this cluster, and hides those that the caller isn't allowed to see.
 *
 * The owner *accepts* a finding, so that it raises no alarm, with an *entry* (`Acceptance`) such as `{ id: 'PVE-G03', on:
 * '203', cluster: 'demo', reason: '...' }`. Several clusters can share one file of entries. For the cluster configured as
 * `demo`, beside one called `production`:
 *
 *     entry.cluster   match    meaning
 *     (none)          own      it applies to every cluster
 *     demo            own      it applies
 *     production      other    it is ignored
 *     old.example     unsure   no configured cluster has this address, and nothing shows which one had it
 *
 * The last entry would be `own` if it had recorded this cluster's *identity*: its own name and its certificate authority.
 */

import type { Acceptance, AcceptedEntries } from '../../config/settings.ts';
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
import type { HealthVerdict } from './judge.ts';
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
  // The *marks* identify a cluster whatever its address: its identity, its nodes' addresses and those guests.
  const marks = await readClusterMarks(call, inventory, guestsNamedIn(withoutIdentity));
  return createClusterMatcher(entries, thisCluster, marks);
}

export async function readAcceptedEntries(call: Call, inventory: Inventory): Promise<ClusterEntries> {
  const { acceptances, skipped: unusableEntries = [], fault: fileError } = await allEntries(call.session.health);
  const matchCluster = await readClusterMatch(call, inventory, acceptances);
  const thisCluster = configuredAs(call);
  return {
    acceptances: acceptances.filter((entry) => matchCluster(entry) === 'own'),
    unsure: acceptances.filter((entry) => matchCluster(entry) === 'unsure'),
    // Invalid entries are passed on for a warning, unless they name another of the configured clusters.
    skipped: unusableEntries.filter(
      (entry) => entry.cluster === undefined || entry.cluster === thisCluster.name || namesUnknownCluster(entry, thisCluster),
    ),
    fault: fileError,
  };
}

function configuredAs({ session }: Call): ConfiguredCluster {
  return { name: session.name, hosts: session.health.hosts };
}

interface Outcome {
  readonly verdict: HealthVerdict;
  /** The error in the file of accepted findings, if it has one. */
  readonly acceptedFileError: string | undefined;
}

const HIDDEN_REASON = 'hidden, because the entry may also concern another cluster';
const HIDDEN_FILE_ERROR = "the server's log says why";

/**
 * Removes the entries that the caller isn't allowed to see, because they can name guests and give reasons. That concerns
 * callers who bring their own token, or who can't query every configured cluster (`lacksClusters`).
 */
export function hideForeignEntries({ session, lacksClusters }: Call, outcome: Outcome): Outcome {
  const { isSupplied: isCallersToken, name, health } = session;
  if (!isCallersToken && !lacksClusters) return outcome;

  // An accepted finding stays in the answer, but shows its entry only if that can't concern another cluster.
  const isOnlyCluster = !lacksClusters && (health.hosts?.size ?? 1) === 1;
  const isOnlyForThisCluster: EntryTest = ({ cluster }) => isOnlyCluster || cluster === name;
  const verdict = hideReasons(outcome.verdict, isOnlyForThisCluster);

  // The same goes for the lists of entries. A caller with their own token gets none, as entries can name what it can't see.
  const canBeListed: EntryTest = (entry) => !isCallersToken && isOnlyForThisCluster(entry);
  return { verdict: filterEntryLists(verdict, canBeListed), acceptedFileError: outcome.acceptedFileError && HIDDEN_FILE_ERROR };
}

type EntryTest = (entry: Pick<Acceptance, 'cluster'>) => boolean;

/** Keeps all accepted findings, but replaces each entry that can't be shown, and its reason, with a placeholder. */
function hideReasons(verdict: HealthVerdict, canBeShown: EntryTest): HealthVerdict {
  const accepted = verdict.accepted.map((finding) =>
    canBeShown(finding.entry)
      ? finding
      : { ...finding, reason: HIDDEN_REASON, entry: { id: finding.check.id, reason: HIDDEN_REASON } },
  );
  return { ...verdict, accepted };
}

function filterEntryLists(verdict: HealthVerdict, canBeShown: EntryTest): HealthVerdict {
  const { inForce, broad, skipped } = verdict.entries;
  return {
    ...verdict,
    lapsed: verdict.lapsed.filter(({ entry }) => canBeShown(entry)),
    entries: {
      inForce: inForce.filter(({ entry }) => canBeShown(entry)),
      broad: broad.filter(({ entry }) => canBeShown(entry)),
      skipped: skipped.filter(canBeShown),
    },
  };
}
