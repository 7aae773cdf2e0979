import { attempt, deniedAsHidden, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isOnline } from '../../pve/inventory/read-inventory.ts';
import { readNodeCpu } from '../../pve/nodes/read-node-cpu.ts';
import type { LastChange } from '../../pve/tasks/last-change.ts';
import { DAY } from '../../time/durations.ts';
import type { GuestQuestion } from './read-guest-details.ts';

/**
 * Names both processors if a VM's run here began with a migration between unlike ones: for a day, and while something is wrong.
 *
 * Source: GET /nodes/{node}/status, of both nodes.
 */
export async function readCpuChange(
  call: Call,
  { guest, inventory, lastChange }: GuestQuestion & { readonly lastChange: LastChange | undefined },
  isWrong: boolean,
): Promise<Reading<string | undefined>> {
  const { task, time = 0 } = lastChange ?? {};
  if (task?.type !== 'qmigrate' || !isOnline(inventory.nodes, task.node)) return NOT_ASKED;
  if (!isWrong && inventory.readAt - time > DAY) return NOT_ASKED;
  const { data: [own, other] = [], ...gaps } = await attempt({}, () =>
    Promise.all([task.node, guest.node].map((node) => readNodeCpu(call, node))),
  );
  const text = `it came from ${task.node} (${own?.model ?? 'unknown CPU'}) to ${guest.node} (${other?.model ?? 'unknown CPU'})`;
  return withGaps(own?.model === other?.model ? undefined : text, deniedAsHidden(gaps, 'node CPU models'));
}
