/** Reads the file of accepted findings, which several clusters can share, and sorts its entries by whose they are. */

import type { Acceptance } from '../../config/settings.ts';
import { withCurrentIds } from '../accepted-findings.ts';
import type { AcceptContext } from './accept-context.ts';
import { editEntries, readEntries } from './edit-file.ts';
import { replacementKey } from './entries.ts';

export interface StoredEntries {
  /** For this cluster. */
  readonly own: readonly Acceptance[];
  /** For other clusters. */
  readonly other: readonly Acceptance[];
  /** For an address that may have been this cluster's. */
  readonly unsure: readonly Acceptance[];
  /** Adds entries, and removes those of this cluster that have the same key as an entry in `add` or `remove`. */
  change(add: readonly Acceptance[], remove: readonly Acceptance[]): Promise<void>;
}

/** @throws UnusableFile */
export async function readStoredEntries(context: AcceptContext): Promise<StoredEntries> {
  const entries = (await readEntries(context.file)).map(withCurrentIds);
  const matchCluster = await context.readClusterMatch(entries);
  return {
    own: entries.filter((entry) => matchCluster(entry) === 'own'),
    other: entries.filter((entry) => matchCluster(entry) === 'other'),
    unsure: entries.filter((entry) => matchCluster(entry) === 'unsure'),
    change(add, remove) {
      const keys = new Set([...add, ...remove].map(replacementKey));
      const removes = (entry: Acceptance): boolean =>
        keys.has(replacementKey(withCurrentIds(entry))) && matchCluster(entry) === 'own';
      return editEntries(context.file, { add, removes });
    },
  };
}
