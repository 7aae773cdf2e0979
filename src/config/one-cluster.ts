import type { Settings } from './settings.ts';

/** Returns the settings for a command that works on one cluster. The others remain only to be asked which backups are theirs. */
export function narrowToCluster<S extends Settings>(settings: S, name: string): S {
  const clusters = [...settings.clusters];
  return {
    ...settings,
    clusters: new Map(clusters.filter(([each]) => each === name)),
    otherClusters: new Map(clusters.filter(([each]) => each !== name)),
  };
}
