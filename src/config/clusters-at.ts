import type { HealthSettings } from './settings.ts';

/** Returns the names of the clusters that have this host in a URL, in the order of the settings. */
export function clustersAt(host: string, hosts: HealthSettings['hosts'] = new Map()): readonly string[] {
  return [...hosts].flatMap(([name, clusterHosts]) => (clusterHosts.includes(host.toLowerCase()) ? [name] : []));
}
