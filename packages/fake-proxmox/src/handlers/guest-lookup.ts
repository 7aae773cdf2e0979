import { DemoHttpError, type HandlerRequest } from '../types.ts';
import type { DemoGuest, DemoNode, DemoWorld, GuestType } from '../world/types.ts';
import { nodeOf, parameter } from './answers.ts';

/**
 * Returns the guest given in the path. A guest on another node or of the other type gives the same 500 as a missing one, because
 * the API only looks for the configuration file under the requested node and type.
 */
export function guestOf(world: DemoWorld, request: HandlerRequest, type: GuestType): DemoGuest {
  const { node } = nodeOf(world, request);
  const vmid = Number(parameter(request, 'vmid'));
  const guest = world.guests.get(vmid);
  if (guest !== undefined && guest.type === type && guest.node === node) return guest;
  const folder = type === 'qemu' ? 'qemu-server' : 'lxc';
  throw new DemoHttpError(500, `Configuration file 'nodes/${node}/${folder}/${vmid}.conf' does not exist`);
}

/** Returns the name shown in lists. An unnamed guest gets a name based on its id. */
export function shownName(guest: DemoGuest): string {
  return guest.name ?? (guest.type === 'qemu' ? `VM ${guest.vmid}` : `CT${guest.vmid}`);
}

/** After this many seconds without an update, metrics are hidden and the status becomes `unknown`. */
const FIGURES_TTL = 300;

/** When a node last reported metrics for itself, its guests and its storages (epoch seconds); undefined if missing or stale. */
export function metricsTime(node: DemoNode, now: number): number | undefined {
  const time = Math.min(now, node.figuresUntil ?? now);
  return node.unheard === true || now - time > FIGURES_TTL ? undefined : time;
}

/** When a guest's metrics were last reported (epoch seconds); undefined if they are missing or stale. */
export function guestMetricsTime(world: DemoWorld, guest: DemoGuest, now: number): number | undefined {
  const node = world.nodes.find((candidate) => candidate.node === guest.node);
  return node === undefined ? undefined : metricsTime(node, now);
}

/** Uptime in seconds; 0 if the guest isn't running. */
export function uptimeOf(guest: DemoGuest, now: number): number {
  return guest.startedAt === undefined ? 0 : Math.max(1, now - guest.startedAt);
}

/**
 * Shuffles rows deterministically for a given seed. The real API returns them in hash order, so a client that relies on the order
 * should fail here too.
 */
export function unordered<T>(rows: readonly T[], seed: number): T[] {
  const mixed = [...rows];
  let state = (seed * 2_654_435_761 + 12_345) >>> 0;
  for (let index = mixed.length - 1; index > 0; index--) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    const other = state % (index + 1);
    const [left, right] = [mixed[index], mixed[other]];
    if (left !== undefined && right !== undefined) {
      mixed[index] = right;
      mixed[other] = left;
    }
  }
  return mixed;
}
