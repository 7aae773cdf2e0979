import { describe, expect, it } from 'vitest';
import { createScene } from '../incidents/scene.ts';
import { createWorld } from './create-world.ts';
import type { DemoWorld } from './types.ts';

const now = Date.UTC(2026, 10, 30, 12);

/** The volume ids of the backups that a node's logs report as finished. */
function loggedBackups(world: DemoWorld, node: string): string[] {
  return (world.tasks.get(node) ?? []).flatMap((task) => {
    const [head = '', ...guests] = (task.log() ?? []).join('\n').split('INFO: Starting Backup');
    const storage = /--storage (\S+)/.exec(head)?.[1];
    const finished = guests.filter((text) => text.includes('INFO: Finished Backup'));
    return finished.map((text) => `${storage}:backup/${/archive '(?:.*\/dump\/)?(.*)'/.exec(text)?.[1]}`);
  });
}

/** The newest of each guest on each storage. Older ones may have been pruned. */
function newest(volids: readonly string[]): string[] {
  return [...new Map([...volids].sort().map((volid) => [volid.replace(/\d{4}[-_]\d\d[-_].*/, ''), volid])).values()];
}

describe.each([
  ['the hand-made cluster', createWorld({ now })],
  ['a generated cluster', createWorld({ now, nodes: 5, guests: 400 })],
  ['a scene', createScene({})],
])('%s', (_name, world) => {
  it.each(world.nodes.filter(({ online }) => online))('the logs of $node agree with the storages', ({ node }) => {
    const historyStart = world.tasks.get(node)?.at(-1)?.starttime ?? 0;
    const stored = world.storages
      .flatMap(({ storage }) => world.backups(storage, node))
      .filter(({ vmid, ctime }) => world.guests.get(vmid)?.node === node && ctime >= historyStart);
    expect(stored.length).toBeGreaterThan(3);
    expect(newest(loggedBackups(world, node))).toEqual(newest(stored.map(({ volid }) => volid)));
  });
});
