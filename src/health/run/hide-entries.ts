/**
 * Hides the owner's *entries* from a caller who isn't allowed to see them. An entry *accepts* (silences) a finding, and can name a
 * guest and give a reason. Several clusters can share one file of entries, and an entry without a `cluster` applies to them all.
 *
 * Say that a caller can query `demo` but not `production`. A finding on `demo` that such an entry accepts is still shown as
 * accepted, but its reason becomes `hidden, because the entry may also concern another cluster`.
 */

import type { Acceptance } from '../../config/settings.ts';
import type { Call } from '../../pve/api/call.ts';
import type { HealthVerdict } from './judge.ts';

interface Outcome {
  readonly verdict: HealthVerdict;
  /** The error in the file of accepted findings, if it has one. */
  readonly acceptedFileError: string | undefined;
}

const HIDDEN_REASON = 'hidden, because the entry may also concern another cluster';
const HIDDEN_FILE_ERROR = "the server's log says why";

/** Applies to callers who bring their own token, or who can't query every configured cluster (`lacksClusters`). */
export function hideForeignEntries({ session, lacksClusters }: Call, outcome: Outcome): Outcome {
  const { isSupplied: isCallersToken, name, health } = session;
  if (!isCallersToken && !lacksClusters) return outcome;

  // An accepted finding stays in the answer, but shows its entry only if that can't concern another cluster.
  const isOnlyCluster = !lacksClusters && (health.hosts?.size ?? 1) === 1;
  const isOnlyForThisCluster: EntryTest = ({ cluster }) => isOnlyCluster || cluster === name;
  const verdict = hideReasons(outcome.verdict, isOnlyForThisCluster);

  // The same goes for the lists of entries. A caller with their own token gets none, as entries can name what it can't see.
  const canBeListed: EntryTest = (entry) => !isCallersToken && isOnlyForThisCluster(entry);
  // If the file has an error, say so, but without its text.
  const acceptedFileError = outcome.acceptedFileError && HIDDEN_FILE_ERROR;
  return { verdict: filterEntryLists(verdict, canBeListed), acceptedFileError };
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

/** Filters the lists of entries that no longer apply (`lapsed`), are in force, are too broad or are invalid (`skipped`). */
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
