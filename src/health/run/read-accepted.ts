/**
 * An entry (`Acceptance`) accepts findings, so that they raise no alarm. Several clusters can share the entries, so this
 * file selects those of the call's cluster, and hides those that the caller isn't allowed to see.
 */

import type { Acceptance, AcceptedEntries } from '../../config/settings.ts';
import {
  type ClusterMatch,
  type ConfiguredCluster,
  createClusterMatcher,
  guestsNamedIn,
  isStray,
  NO_MARKS,
  needsMarks,
} from '../../findings/accepted-cluster.ts';
import { allEntries } from '../../findings/accepting.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/read-inventory.ts';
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
  if (!entries.some((entry) => needsMarks(entry, thisCluster))) return createClusterMatcher(entries, thisCluster, NO_MARKS);
  // These entries name no configured cluster and record no identity, so the guests that they name are compared too.
  const unproven = entries.filter((entry) => isStray(entry, thisCluster) && entry.clusterIdentity === undefined);
  return createClusterMatcher(entries, thisCluster, await readClusterMarks(call, inventory, guestsNamedIn(unproven)));
}

export async function readAcceptedEntries(call: Call, inventory: Inventory): Promise<ClusterEntries> {
  const { entries, skipped: unusableEntries = [], fault: fileError } = await allEntries(call.session.health);
  const matchCluster = await readClusterMatch(call, inventory, entries);
  const thisCluster = configuredAs(call);
  return {
    entries: entries.filter((entry) => matchCluster(entry) === 'own'),
    unsure: entries.filter((entry) => matchCluster(entry) === 'unsure'),
    skipped: unusableEntries.filter(
      (entry) => entry.cluster === undefined || entry.cluster === thisCluster.name || isStray(entry, thisCluster),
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
 * Leaves out what isn't the caller's to see. An entry that doesn't name the caller's cluster may concern another, and any entry can
 * name what a caller's own token isn't allowed to see.
 */
export function hideForeignEntries({ session, lacksClusters }: Call, outcome: Outcome): Outcome {
  const { isSupplied: isCallersToken, name, health } = session;
  if (!isCallersToken && !lacksClusters) return outcome;
  const { verdict, acceptedFileError } = outcome;
  const isOnlyCluster = !lacksClusters && (health.hosts?.size ?? 1) === 1;
  const isOfThisCluster = ({ cluster }: Pick<Acceptance, 'cluster'>): boolean => isOnlyCluster || cluster === name;
  const canBeShown = (entry: Pick<Acceptance, 'cluster'>): boolean => !isCallersToken && isOfThisCluster(entry);
  const accepted = verdict.accepted.map((finding) =>
    isOfThisCluster(finding.entry)
      ? finding
      : { ...finding, reason: HIDDEN_REASON, entry: { id: finding.check.id, reason: HIDDEN_REASON } },
  );
  const { inForce, broad, skipped } = verdict.entries;
  return {
    verdict: {
      ...verdict,
      accepted,
      lapsed: verdict.lapsed.filter(({ entry }) => canBeShown(entry)),
      entries: {
        inForce: inForce.filter(({ entry }) => canBeShown(entry)),
        broad: broad.filter(({ entry }) => canBeShown(entry)),
        skipped: skipped.filter(canBeShown),
      },
    },
    acceptedFileError: acceptedFileError && HIDDEN_FILE_ERROR,
  };
}
