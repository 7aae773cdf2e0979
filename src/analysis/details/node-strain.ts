/** Names what presses on a node, and the guests behind it. */

import { counted, formatBytes, formatPercent, formatRate, inSentence, shareOf, sum } from '../../answer/units.ts';
import { type ThresholdName, thresholdOf } from '../../config/health-thresholds.ts';
import type { HealthSettings } from '../../config/settings.ts';
import { labelOf } from '../../pve/inventory/guest-names.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Node } from '../../pve/inventory/read-inventory.ts';
import type { NodeStatus } from '../../pve/nodes/read-node-status.ts';
import type { DiskUse } from './read-disk-use.ts';

export interface Strain {
  readonly what: string;
  /** The guests that take most of what is short, the greediest first. */
  readonly guests?: readonly string[] | undefined;
}

export interface NodeLoad {
  readonly node: Node;
  readonly status: NodeStatus;
  readonly ioDelay: number | undefined;
  /** The part of the used memory that ZFS would give back. */
  readonly cache: number | undefined;
  /** True if the memory only looks short, because the size of the ZFS cache is unknown. */
  readonly mayBeCache?: boolean;
  /** By vmid. */
  readonly diskUse?: ReadonlyMap<number, DiskUse> | undefined;
}

const MAX_GUESTS = 3;
/** A guest that takes less strains no node. */
const BUSY = { cores: 0.25, bytes: 2 ** 28, bytesPerSecond: 2 ** 17, traffic: 10 * 2 ** 20 };
/** The shares of its CPUs from which a node is busy, and from which a rise in its history still holds. */
const BUSY_NODE = 0.5;
const BUSIER_NODE = 0.2;
/** A guest is named from this part of what is in use. */
const LARGE_PART = 0.15;

export function nodeStrains(
  { node, status, ioDelay, cache = 0, mayBeCache = false, diskUse }: NodeLoad,
  all: readonly Guest[],
  thresholds: HealthSettings['thresholds'],
): readonly Strain[] {
  const guests = all.filter((guest) => guest.node === node.node && isActive(guest));
  const isOver = (share: number | undefined, limit: ThresholdName): share is number =>
    share !== undefined && share * 100 >= thresholdOf(thresholds, limit);
  const byCpu = greediest(guests, coresOf, BUSY.cores, cpusText);
  const byMemory = greediest(guests, ({ mem }) => mem, BUSY.bytes, formatBytes);
  const byDisk = busiestOnDisks(guests, diskUse);
  const load = status.load.at(-1);
  const memory = shareOf((status.memory.used ?? 0) - cache, status.memory.total);
  // A container at its limit reads its own files again and again, which loads the node's disks while its memory is free.
  const strains: Strain[] = guests
    .filter(({ type, mem, maxMem }) => type === 'lxc' && isOver(shareOf(mem, maxMem), 'guest-memory'))
    .map((guest) => ({ what: `container ${labelOf(guest)} is at its memory limit of ${formatBytes(guest.maxMem ?? 0)}` }));
  if (isOver(ioDelay, 'io-wait-warning')) strains.push({ what: `IO delay ${formatPercent(ioDelay)}`, guests: byDisk });
  if (isOver(shareOf(load, status.cpus), 'load-warning'))
    strains.push({ what: `load ${load} on ${status.cpus} CPUs`, guests: byCpu });
  if (isOver(node.cpu, 'cpu-warning')) strains.push({ what: 'little CPU left', guests: byCpu });
  if (isOver(memory, 'memory-warning') && !mayBeCache) strains.push({ what: 'little memory left', guests: byMemory });
  return strains;
}

/** Heavy traffic that the guests' disks don't account for can end on a share of the node. */
function busiestOnDisks(guests: readonly Guest[], use: NodeLoad['diskUse']): readonly string[] | undefined {
  const diskOf = ({ vmid }: Guest): number | undefined => use?.get(vmid)?.disk;
  const trafficOf = ({ vmid }: Guest): number => use?.get(vmid)?.network ?? 0;
  const least = Math.max(BUSY.traffic, 2 * sum(guests.map(diskOf)));
  const byDisk = greediest(guests, diskOf, BUSY.bytesPerSecond, formatRate);
  const heaviest = guests.toSorted((a, b) => trafficOf(b) - trafficOf(a))[0];
  if (byDisk === undefined || heaviest === undefined || trafficOf(heaviest) < least) return byDisk;
  const byTraffic = `${labelOf(heaviest)} (${formatRate(trafficOf(heaviest))} over the network, which matters if it uses a share of this node)`;
  const hasDiskUser = guests.some((guest) => (diskOf(guest) ?? 0) >= BUSY.bytesPerSecond);
  return hasDiskUser ? [...byDisk, byTraffic] : [byTraffic];
}

/**
 * For the headline of a node that is busy, or busier than it was: who uses its CPUs. A steady load is no fault, so it
 * gets no verdict, and no words at all if many guests share it.
 *
 * @param hasRisen whether its history shows a lasting rise
 */
export function busyClause({ node, cpu = 0, maxCpu = 0 }: Node, all: readonly Guest[], hasRisen: boolean): readonly string[] {
  if (cpu < (hasRisen ? BUSIER_NODE : BUSY_NODE)) return [];
  const used = cpu * maxCpu;
  const guests = all.filter((guest) => guest.node === node && isActive(guest));
  const users = usersText(guests, used);
  if (hasRisen) return [`busier than it was: ${cpusText(used)} in use, ${users ?? 'spread over many guests'}`];
  return users === undefined ? [] : [`${cpusText(used)} in use, ${users}`];
}

/** Undefined if the guests share the load. */
function usersText(guests: readonly Guest[], used: number): string | undefined {
  if (sum(guests.map((guest) => coresOf(guest) ?? 0)) < used / 2) return 'mostly not by the guests that this token sees';
  const large = guests.filter((guest) => (coresOf(guest) ?? 0) >= used * LARGE_PART);
  const named = greediest(large, coresOf, 0, cpusText);
  return named === undefined ? undefined : `above all by ${inSentence(named)}`;
}

function cpusText(cpus: number): string {
  return `${cpus.toFixed(1)} CPUs`;
}

function coresOf({ cpu, maxCpu = 0 }: Guest): number | undefined {
  return cpu === undefined ? undefined : cpu * maxCpu;
}

/** Undefined if no guest's use is known. */
function greediest(
  guests: readonly Guest[],
  useOf: (guest: Guest) => number | undefined,
  least: number,
  format: (use: number) => string,
): readonly string[] | undefined {
  const measured = guests.flatMap((guest) => {
    const use = useOf(guest);
    return use === undefined ? [] : [{ guest, use }];
  });
  if (measured.length === 0) return undefined;
  const busy = measured.filter(({ use }) => use >= least).sort((a, b) => b.use - a.use);
  if (busy.length === 0) return [`none of the ${counted(measured.length, 'guest')} measured takes much`];
  return busy.slice(0, MAX_GUESTS).map(({ guest, use }) => `${labelOf(guest)} (${format(use)})`);
}
