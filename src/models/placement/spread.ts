/**
 * Predicts where the guests of a lost node would go, and whether they fit into the memory there. It needs no guest's
 * configuration.
 *
 * Suppose that pve1 fails. pve2 runs no guests and has 4 GiB free, and pve3 runs two HA guests and has 30 GiB free:
 *
 *     guest               goes to   because                       fits
 *     VM 100, 8 GiB, HA   pve2      it has the fewest guests      no
 *     VM 101, 8 GiB       pve3      it has the most free memory   yes
 *
 * HA's rules can restrict a guest to some nodes, and keep it together with other guests or apart from them. `constraints`
 * holds those rules.
 */

import { byText } from '../../api/lenient.ts';
import type { HaResource } from '../../pve/ha/read-ha.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { allowedNodes, type HaModel, isPredictable, isRequestedToRun, narrowToBundleNode } from './ha-rules.ts';
import { type Host, type Model, otherHosts } from './model.ts';

export interface Move {
  readonly guest: Guest;
  /** The nodes that HA's rules allow, of which it picks the least loaded. Undefined unless HA keeps the guest running. */
  readonly options: readonly string[] | undefined;
  /** The node that it would go to today; undefined if there is none, or if that is unknown. */
  readonly node: string | undefined;
  /** If the guest doesn't fit, the memory that would be left for it, in bytes. */
  readonly freeMemoryIfShort: number | undefined;
}

/** The move of a guest that HA keeps running. HA chooses its node, whereas an administrator chooses for any other guest. */
interface HaMove extends Move {
  readonly options: readonly string[];
}

export function isHaMove(move: Move | undefined): move is HaMove {
  return move?.options !== undefined;
}

export function lacksMemory({ freeMemoryIfShort }: Move): boolean {
  return freeMemoryIfShort !== undefined;
}

/**
 * A node that takes guests. Its figures change as they arrive. Unknown memory counts as enough here, and is reported
 * elsewhere.
 */
interface ReceivingNode {
  readonly host: Host;
  free: number;
  guests: number;
}

/**
 * Assigns a lost node's guests to the other nodes. HA's guests go first, in HA's order and to the node that HA picks, even
 * if that node is full. The others follow, largest first, to the node with the most free memory.
 *
 * @param memoryOf the memory that a guest takes, in bytes
 * @returns the moves by vmid
 */
export function distributeGuests(model: Model, lostNode: string, memoryOf = assignedMemory): ReadonlyMap<number, Move> {
  const { ha } = model;
  const guests = model.hosts.get(lostNode)?.guests ?? [];
  const receivers = new Map(
    otherHosts(model, lostNode).map((host): [string, ReceivingNode] => [
      host.node,
      { host, free: host.freeMemory ?? Number.POSITIVE_INFINITY, guests: host.load },
    ]),
  );
  const haMoves = ha === undefined ? [] : placeHaGuests(ha, lostNode, guests, receivers, memoryOf);
  const moves = new Map(haMoves.map((move) => [move.guest.vmid, move]));
  const allReceivers = [...receivers.values()];
  const otherGuests = guests.filter((guest) => isActive(guest) && !moves.has(guest.vmid));
  for (const guest of otherGuests.sort((a, b) => memoryOf(b) - memoryOf(a)))
    moves.set(guest.vmid, placeGuest(guest, memoryOf(guest), pickBest(allReceivers, byFreeMemory)));
  return moves;
}

/** Places HA's guests one by one, as HA would. Rules name a guest by its `sid`, such as `vm:100`. */
function placeHaGuests(
  ha: HaModel,
  lostNode: string,
  guests: readonly Guest[],
  receivers: ReadonlyMap<string, ReceivingNode>,
  memoryOf: (guest: Guest) => number,
): readonly Move[] {
  const usableNodes = ha.usable.filter((node) => node !== lostNode);
  const order = weighsMemory(ha) ? byFreeShare : byGuestCount;
  // By `sid`, the nodes that the guests placed so far go to.
  const newNodes = new Map<string, string>();
  const nodeBeforeLoss = (sid: string) => ha.active.get(sid);
  const nodeNow = (sid: string) => newNodes.get(sid) ?? nodeBeforeLoss(sid);
  const moves: Move[] = [];
  for (const { guest, resource } of listGuestsToRecover(ha, guests)) {
    const constraints = ha.constraints?.get(resource.sid);
    // A guest's *bundle* is the guests that a rule keeps it together with. If some already run on an allowed node, it joins them.
    const options = narrowToBundleNode(constraints, allowedNodes(constraints, usableNodes, nodeNow), nodeBeforeLoss);
    // It also follows those that this loop has just placed. That doesn't narrow `options`, because their node depends on the load.
    const todaysOptions = narrowToBundleNode(constraints, options, nodeNow);
    // HA breaks a tie by comparing the names as text, so pve10 comes before pve2.
    const candidates = todaysOptions.toSorted(byText).map((node) => receivers.get(node));
    // If its rules weren't read or can't be evaluated, it could go anywhere, so no node is charged with its memory.
    const receiver = isPredictable(constraints) ? pickBest(candidates, order) : undefined;
    if (receiver !== undefined) newNodes.set(resource.sid, receiver.host.node);
    moves.push(placeGuest(guest, memoryOf(guest), receiver, options));
  }
  return moves;
}

/** Returns the guest's move, and updates the receiver: it has one more guest, and less memory if that guest fits. */
function placeGuest(guest: Guest, memory: number, receiver: ReceivingNode | undefined, options?: readonly string[]): Move {
  if (receiver === undefined) return { guest, options, node: undefined, freeMemoryIfShort: undefined };
  const fits = memory <= receiver.free;
  receiver.guests += 1;
  if (fits) receiver.free -= memory;
  return { guest, options, node: receiver.host.node, freeMemoryIfShort: fits ? undefined : receiver.free };
}

export function assignedMemory(guest: Guest): number {
  return guest.maxMem ?? 0;
}

/** Returns the guests that HA would recover, in its order: by their ids as text, such as `ct:200` before `vm:100`. */
function listGuestsToRecover(ha: HaModel, guests: readonly Guest[]): readonly { guest: Guest; resource: HaResource }[] {
  return guests
    .flatMap((guest) => {
      const resource = ha.resources.get(guest.vmid);
      return resource !== undefined && isRequestedToRun(resource) && resource.state !== 'error' ? [{ guest, resource }] : [];
    })
    .sort((a, b) => (a.resource.sid < b.resource.sid ? -1 : 1));
}

/**
 * Whether HA chooses nodes by their load, not by their number of guests. The static and dynamic schedulers weigh memory far
 * above CPU, so the model lets memory alone decide.
 */
function weighsMemory({ status }: HaModel): boolean {
  return status.managers.some((manager) => manager.role === 'master' && manager.status.includes('load CRS'));
}

function byGuestCount(a: ReceivingNode, b: ReceivingNode): number {
  return a.guests - b.guests;
}

function byFreeMemory(a: ReceivingNode, b: ReceivingNode): number {
  return b.free - a.free;
}

function byFreeShare(a: ReceivingNode, b: ReceivingNode): number {
  return b.free / (b.host.maxMem ?? 1) - a.free / (a.host.maxMem ?? 1);
}

/** Returns the receiver that sorts first in this order. On a tie, the earlier one wins. */
function pickBest(
  receivers: readonly (ReceivingNode | undefined)[],
  order: (a: ReceivingNode, b: ReceivingNode) => number,
): ReceivingNode | undefined {
  let best: ReceivingNode | undefined;
  for (const receiver of receivers)
    if (receiver !== undefined && (best === undefined || order(receiver, best) < 0)) best = receiver;
  return best;
}
