import type { DemoData } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoWorld } from 'fake-proxmox/world/types.ts';

/** Returns a demo cluster's full data set, for tests to compare answers against. */
export function worldOf({ world }: Pick<DemoData, 'world'>): DemoWorld {
  if (!('areas' in world) || !('guests' in world)) throw new Error('this cluster was not made by startDemoCluster');
  // The cast is safe because only createWorld returns objects with an `areas` property.
  return world as DemoWorld;
}

/** Corrects the clock of pve2, whose alarm concerns the guests of both online nodes. Returns a function that undoes that. */
export function synchroniseClocks(demo) {
  const node = worldOf(demo).areas.maintenance.node('pve2');
  const { clockSkew } = node;
  node.clockSkew = 0;
  return () => {
    node.clockSkew = clockSkew;
  };
}
