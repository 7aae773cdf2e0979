/** Reads the file of accepted findings, which several clusters can share, and sorts its entries by whose they are. */

import type { Acceptance } from '../../config/settings.ts';
import { groupBy } from '../../util/collections/group-by.ts';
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
  /** Groups some of these entries by the path of the file that holds them. */
  byFile(entries: readonly Acceptance[]): ReadonlyMap<string, readonly Acceptance[]>;
  /** Adds entries, and removes those of this cluster that have the same key as an entry in `add` or `remove`. */
  change(add: readonly Acceptance[], remove: readonly Acceptance[]): Promise<void>;
}

/** @throws UnusableFile */
export async function readStoredEntries(context: AcceptContext): Promise<StoredEntries> {
  const { file, formerFile } = context;
  const formerEntries = new Set(formerFile === undefined ? [] : (await readEntries(formerFile)).map(withCurrentIds));
  const fileEntries = (await readEntries(file)).map(withCurrentIds);
  const entries = [...fileEntries, ...formerEntries];
  const matchCluster = await context.readClusterMatch(entries);
  return {
    own: entries.filter((entry) => matchCluster(entry) === 'own'),
    other: entries.filter((entry) => matchCluster(entry) === 'other'),
    unsure: entries.filter((entry) => matchCluster(entry) === 'unsure'),
    byFile: (some) => groupBy(some, (entry) => (formerFile !== undefined && formerEntries.has(entry) ? formerFile : file)),
    async change(add, remove) {
      const keys = new Set([...add, ...remove].map(replacementKey));
      const removes = (entry: Acceptance): boolean =>
        keys.has(replacementKey(withCurrentIds(entry))) && matchCluster(entry) === 'own';
      const removesFormer = formerFile !== undefined && [...formerEntries].some(removes);
      const changesOnlyFormer = removesFormer && add.length === 0 && !fileEntries.some(removes);
      if (!changesOnlyFormer) await editEntries(file, { add, removes });
      if (removesFormer) await editEntries(formerFile, { add: [], removes });
    },
  };
}
