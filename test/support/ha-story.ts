/** Gives the demo cluster a past of moves and fencings. Its nodes pve1 (HA's master) and pve2 are online, and pve3 is offline. */

import type { DemoRole } from 'fake-proxmox/types.ts';
import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { TaskList } from 'fake-proxmox/world/tasks-data.ts';
import { onTestFinished } from 'vitest';
import { DAY } from '../../src/util/time/durations.ts';
import { worldOf } from './demo-world.ts';
import { openHarness } from './harness.ts';

export interface StoryTask {
  readonly node: string;
  readonly type: string;
  readonly id?: number;
  readonly ago: number;
  readonly seconds?: number;
  /** `HA` runs as root, and says so in its log. */
  readonly who?: string;
  readonly status?: string;
  readonly log?: readonly string[];
}

export interface Story {
  readonly role?: DemoRole;
  /** These replace all tasks, and the journals. */
  readonly tasks?: readonly StoryTask[];
  readonly journals?: Readonly<Record<string, readonly JournalRow[]>>;
  /** In seconds, by node or vmid. The others have run for a month. */
  readonly uptimes?: Readonly<Record<string, number>>;
  /** Guests that are stopped, in HA's error state. */
  readonly failed?: readonly number[];
  /** How long ago pve3's HA manager was last heard of. */
  readonly lostAgo?: number;
  readonly inMaintenance?: string;
}

export const MONTH = 30 * DAY;

export async function openStory(story: Story) {
  const { role = 'logs', tasks = [], journals = {}, uptimes = {}, failed = [], lostAgo = MONTH } = story;
  const h = await openHarness({ role });
  onTestFinished(() => h.close());
  const world = worldOf(h.demo);
  const now = Math.floor(world.now / 1000);
  for (const node of world.nodes) {
    Object.assign(node, { bootedAt: now - (uptimes[node.node] ?? MONTH), services: {} });
    if (node.node === story.inMaintenance) Object.assign(node, { hastate: 'maintenance' });
    const list = new TaskList(node.node);
    for (const { ago, id, who, log = [], seconds = 3, ...task } of tasks.filter((one) => one.node === node.node)) {
      const last = task.status === undefined ? 'TASK OK' : `TASK ERROR: ${task.status}`;
      const lines = [...(who === 'HA' ? ['task started by HA resource agent'] : []), ...log, last];
      list.add({
        ...task,
        id: String(id ?? ''),
        starttime: now - ago,
        seconds,
        who: who === 'HA' ? 'root@pam' : who,
        log: () => lines,
      });
    }
    world.tasks.set(node.node, list.sorted());
    giveJournal(world, node.node, [[2 * DAY, 'systemd[1]: Started cron.service.'], ...(journals[node.node] ?? [])]);
  }
  for (const guest of world.guests.values()) {
    if (guest.startedAt !== undefined) Object.assign(guest, { startedAt: now - (uptimes[guest.vmid] ?? MONTH), lock: undefined });
    if (failed.includes(guest.vmid))
      Object.assign(guest, { power: 'stopped', hastate: 'error', startedAt: undefined, pid: undefined });
  }
  // With it, only an administrator can read the container's configuration.
  delete world.guests.get(200)?.detail.config['env'];
  const { resources, lrms } = world.areas.ha;
  for (const resource of resources.filter(({ vmid }) => failed.includes(vmid))) Object.assign(resource, { state: 'error' });
  for (const lrm of lrms) Object.assign(lrm, { lastSeen: lrm.node === 'pve3' ? now - lostAgo : undefined });
  return {
    h,
    world,
    upidOf: (type: string) => [...world.tasks.values()].flat().find((task) => task.type === type)?.upid,
    async ask(tool: string, args: Record<string, unknown> = {}) {
      const { structured = {} } = await h.call(tool, args, { form: 'structured', maxChars: 100_000 });
      return structured;
    },
  };
}

export function knet(ago: number, text: string): JournalRow {
  return [ago, `corosync[1240]:   [KNET  ] ${text}`];
}
