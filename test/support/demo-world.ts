import type { DemoData } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoWorld } from 'fake-proxmox/world/types.ts';

/** Returns a demo cluster's full data set, for tests to compare answers against. */
export function worldOf({ world }: Pick<DemoData, 'world'>): DemoWorld {
  if (!('areas' in world) || !('guests' in world)) throw new Error('this cluster was not made by startDemoCluster');
  // Only createWorld creates data sets with areas.
  return world as DemoWorld;
}
