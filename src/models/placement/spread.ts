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
 * HA's rules (a guest's `constraints`) can restrict it to some nodes, keep it apart from other guests, or keep it together with
 * them in a *bundle*.
 */

import { byText } from '../../api/lenient.ts';
import type { HaResource } from '../../pve/ha/read-ha.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { HaConstraints } from './ha-constraints.ts';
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
  freeMemory: number;
  guestCount: number;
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
      { host, freeMemory: host.freeMemory ?? Number.POSITIVE_INFINITY, guestCount: host.load },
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

type NodeLookup = (sid: string) => string | undefined;

/** Places HA's guests one by one, as HA would. Rules name a guest by its `sid`, such as `vm:100`. */
function placeHaGuests(
  ha: HaModel,
  lostNode: string,
  guests: readonly Guest[],
  receivers: ReadonlyMap<string, ReceivingNode>,
  memoryOf: (guest: Guest) => number,
): readonly Move[] {
  const usableNodes = ha.usable.filter((node) => node !== lostNode);
  const leastLoadedFirst = weighsMemory(ha) ? byFreeShare : byGuestCount;
  const newNodeBySid = new Map<string, string>();
  // A guest is on its new node once this loop has placed it, and otherwise where it is active now.
  const plannedNodeOf: NodeLookup = (sid) => newNodeBySid.get(sid) ?? ha.active.get(sid);
  const moves: Move[] = [];
  for (const { guest, resource } of listGuestsToRecover(ha, guests)) {
    const constraints = ha.constraints?.get(resource.sid);
    const options = listNodesThatRulesAllow(ha, constraints, usableNodes, plannedNodeOf);
    // If a member of the guest's bundle was just placed on pve2, the guest goes there too. This narrows only today's choice, and
    // not the move's `options`: under another load, the whole bundle could go to pve3.
    const candidates = narrowToBundleNode(constraints, options, plannedNodeOf);
    // HA breaks a tie by comparing the names as text, so pve10 comes before pve2.
    const candidateReceivers = candidates.toSorted(byText).flatMap((node) => receivers.get(node) ?? []);
    // If its rules weren't read or can't be evaluated, it could go anywhere, so no node is charged with its memory.
    const receiver = isPredictable(constraints) ? pickBest(candidateReceivers, leastLoadedFirst) : undefined;
    if (receiver !== undefined) newNodeBySid.set(resource.sid, receiver.host.node);
    moves.push(placeGuest(guest, memoryOf(guest), receiver, options));
  }
  return moves;
}

/**
 * Returns the nodes that HA may choose for a guest. It avoids the guests that it is kept apart from, including those that were
 * just placed. If members of its bundle were already running on one of those nodes, it joins them.
 */
function listNodesThatRulesAllow(
  { active: nodesBeforeLoss }: HaModel,
  constraints: HaConstraints | undefined,
  usableNodes: readonly string[],
  plannedNodeOf: NodeLookup,
): readonly string[] {
  const allowed = allowedNodes(constraints, usableNodes, plannedNodeOf);
  return narrowToBundleNode(constraints, allowed, (sid) => nodesBeforeLoss.get(sid));
}

/** Returns the guest's move, and updates the receiver: it has one more guest, and less memory if that guest fits. */
function placeGuest(guest: Guest, memory: number, receiver: ReceivingNode | undefined, options?: readonly string[]): Move {
  if (receiver === undefined) return { guest, options, node: undefined, freeMemoryIfShort: undefined };
  const fits = memory <= receiver.freeMemory;
  receiver.guestCount += 1;
  if (fits) receiver.freeMemory -= memory;
  return { guest, options, node: receiver.host.node, freeMemoryIfShort: fits ? undefined : receiver.freeMemory };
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
  // With such a scheduler (CRS), the master's status reads like `active - static load CRS`.
  return status.managers.some((manager) => manager.role === 'master' && manager.status.includes('load CRS'));
}

function byGuestCount(a: ReceivingNode, b: ReceivingNode): number {
  return a.guestCount - b.guestCount;
}

function byFreeMemory(a: ReceivingNode, b: ReceivingNode): number {
  return b.freeMemory - a.freeMemory;
}

function byFreeShare(a: ReceivingNode, b: ReceivingNode): number {
  return b.freeMemory / (b.host.maxMem ?? 1) - a.freeMemory / (a.host.maxMem ?? 1);
}

/** Returns the receiver that sorts first in this order. On a tie, the earlier one wins. */
function pickBest(
  receivers: readonly ReceivingNode[],
  order: (a: ReceivingNode, b: ReceivingNode) => number,
): ReceivingNode | undefined {
  let best: ReceivingNode | undefined;
  for (const receiver of receivers) if (best === undefined || order(receiver, best) < 0) best = receiver;
  return best;
}
