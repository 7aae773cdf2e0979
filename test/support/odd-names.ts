/** User names that Proxmox allows, and that mean something to a URL, an HTTP header or a shell. */

import { worldOf } from './demo-world.ts';
import { type Harness, type HarnessOptions, openHarness } from './harness.ts';

export const ODD_NAMES = [
  'ann@example.com',
  'ann_example.com#EXT#@example.org',
  'who?x=1&y',
  'a;b',
  '100%',
  '..%2F..%2Faccess',
  '..',
  'hey!you',
  'a@pve!b',
  String.raw`CORP\max3a`,
  "o'brien",
  '"quoted"',
  'a$(id)`id`',
  '<name>|~*',
  'jürgen',
  '山田',
];

export const IMPOSSIBLE_NAMES = ['a/b', '../../access/domains', 'a:b', 'a b', 'a\nb', 'a\0b', '\ud800'];

/** Opens the demo cluster and its backup server, after making `user` the one who ran all their tasks. */
export async function openWithTasksOf(user: string, options: HarnessOptions = {}) {
  const harness: Harness = await openHarness({ backupServer: {}, ...options });
  const tasks = [...[...worldOf(harness.demo).tasks.values()].flat(), ...harness.backupServer().world.tasks];
  for (const task of tasks)
    Object.assign(task, { user, tokenid: undefined, upid: task.upid.replace(/[^:]+:$/, () => `${user}:`) });
  return { harness, upids: new Set(tasks.map(({ upid }) => upid)) };
}
