/** Labels a row with its cluster, for an answer about several. */

import type { Row } from './sections.ts';

export interface ClusterData<T> {
  readonly cluster: string;
  readonly data: T;
}

export function labelRow(cluster: string, row: Row): Row {
  return { cluster, ...Object.fromEntries(Object.entries(row).map(([key, value]) => [avoidClusterClash(key), value])) };
}

/** Renames a tool's own `cluster` column so that it doesn't clash with the one added by the merge. */
export function avoidClusterClash(key: string): string {
  return key === 'cluster' ? 'cluster_name' : key;
}
