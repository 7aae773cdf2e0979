import type { DemoData } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoWorld } from 'fake-proxmox/world/types.ts';

/** Returns a demo cluster's full data set, for tests to compare answers against. */
export function worldOf({ world }: Pick<DemoData, 'world'>): DemoWorld {
  if (!('areas' in world) || !('guests' in world)) throw new Error('this cluster was not made by startDemoCluster');
  // The cast is safe because only createWorld returns objects with an `areas` property.
  return world as DemoWorld;
}
