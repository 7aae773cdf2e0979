import type { TimelineEvent } from '../../models/incidents/timeline.ts';
import { type HaStatus, silentFor } from '../../pve/ha/read-ha.ts';
import type { Node } from '../../pve/inventory/read-inventory.ts';

/**
 * Creates an event at the last heartbeat of each unresponsive HA manager. HA keeps no history, so no other past events are known.
 */
export function haEvents(status: HaStatus, nodes: readonly Node[], now: number): readonly TimelineEvent[] {
  return status.managers.flatMap((m): TimelineEvent[] => {
    const { heartbeat } = m;
    if (heartbeat === undefined || silentFor(m, status, now * 1000) === undefined) return [];
    const down = nodes.find((n) => n.node === m.node)?.status !== 'online';
    const role = m.role === 'master' ? 'HA master' : 'HA LRM';
    return [
      {
        time: heartbeat,
        source: 'ha',
        grade: 'error',
        node: m.node,
        vmid: undefined,
        what: `the ${role} on ${m.node} stopped sending heartbeats${down ? '; the node is offline now' : ', although the node is up'}`,
      },
    ];
  });
}

/** Lists the HA resources that currently have a problem, optionally only of one guest or node. */
export function haNow(
  status: HaStatus,
  { vmid, node }: { vmid?: number | undefined; node?: string | undefined },
): readonly string[] {
  return status.resources
    .filter((r) => (vmid === undefined || r.vmid === vmid) && (node === undefined || r.node === node))
    .filter((r) => ['error', 'fence', 'recovery', 'freeze'].includes(r.state))
    .map((r) => `${r.sid} ${r.state}`);
}
