import { attempt } from '../../api/attempt.ts';
import { boolOf, byText, listOf, rawOf, textOf, timeOf } from '../../api/lenient.ts';
import { gather, type Reading } from '../../api/reading.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/inventory.ts';

export interface Snapshot {
  readonly name: string;
  readonly parent: string | undefined;
  /** Depth in the snapshot tree; 0 for a root. */
  readonly depth: number;
  /** Seconds since the epoch; undefined when unknown. */
  readonly time: number | undefined;
  /** Whether the snapshot includes RAM; undefined for containers. */
  readonly vmState: boolean | undefined;
  /** Its notes; undefined if they are withheld. */
  readonly description: string | undefined;
  readonly hasDescription: boolean;
  /**
   * `prepare` while the snapshot is being created, or `delete` while it is being removed. May remain set if the operation failed.
   */
  readonly state: string | undefined;
}

export interface SnapshotTree {
  /** The snapshots in depth-first order, with older branches before newer ones. */
  readonly snapshots: readonly Snapshot[];
  /** The snapshot on which the guest's current state is based. */
  readonly parentOfCurrent: string | undefined;
}

/**
 * Reads a guest's snapshots, excluding the API's `current` pseudo-snapshot.
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/snapshot (VM.Audit).
 */
export async function readSnapshots(call: Call, guest: Guest): Promise<SnapshotTree> {
  const where = { node: guest.node, vmid: guest.vmid };
  const { data } = await call.get(`/nodes/{node}/${guest.type}/{vmid}/snapshot`, where);
  return parseSnapshots(data, call.session.showsNotes);
}

export function parseSnapshots(data: unknown, showsNotes = false): SnapshotTree {
  const byName = new Map<string, Omit<Snapshot, 'depth'>>();
  let parentOfCurrent: string | undefined;
  for (const row of listOf(data, 'snapshots')) {
    const name = textOf(row['name']);
    if (name === undefined) continue;
    const parent = textOf(row['parent']);
    if (name === 'current') {
      parentOfCurrent = parent;
      continue;
    }
    const description = cleanText(textOf(row['description'])?.trim() ?? '');
    byName.set(name, {
      name,
      parent,
      time: timeOf(row['snaptime']),
      vmState: boolOf(row['vmstate']),
      description: (showsNotes && description) || undefined,
      hasDescription: description !== '',
      state: textOf(row['snapstate']),
    });
  }
  return { snapshots: inTreeOrder(byName), parentOfCurrent };
}

/** Operations that the guest's storages support; a field is undefined if it could not be read. */
export interface GuestFeatures {
  readonly snapshot: boolean | undefined;
  readonly linkedClone: boolean | undefined;
  readonly fullClone: boolean | undefined;
}

/**
 * Whether the guest can be snapshotted and cloned now. Takes three requests.
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/feature (VM.Audit).
 */
export async function readGuestFeatures(call: Call, guest: Guest): Promise<Reading<GuestFeatures>> {
  const where = { node: guest.node, vmid: guest.vmid };
  const ask = (feature: 'snapshot' | 'clone' | 'copy'): Promise<Reading<boolean | undefined>> =>
    attempt(where, async () => {
      const { data } = await call.get(`/nodes/{node}/${guest.type}/{vmid}/feature`, where, { feature });
      return boolOf(rawOf(data)['hasFeature']);
    });
  return gather({ snapshot: ask('snapshot'), linkedClone: ask('clone'), fullClone: ask('copy') });
}

function inTreeOrder(byName: ReadonlyMap<string, Omit<Snapshot, 'depth'>>): readonly Snapshot[] {
  const oldestFirst = [...byName.values()].sort((a, b) => (a.time ?? 0) - (b.time ?? 0) || byText(a.name, b.name));
  // A snapshot whose parent was deleted becomes a root.
  const children = groupBy(oldestFirst, ({ parent }) => (parent !== undefined && byName.has(parent) ? parent : undefined));
  const ordered: Snapshot[] = [];
  const placed = new Set<string>();
  const place = (snapshot: Omit<Snapshot, 'depth'>, depth: number): void => {
    if (placed.has(snapshot.name)) return;
    placed.add(snapshot.name);
    ordered.push({ ...snapshot, depth });
    for (const child of children.get(snapshot.name) ?? []) place(child, depth + 1);
  };
  for (const root of children.get(undefined) ?? []) place(root, 0);
  // In a broken configuration, parent links can form a cycle. Add any snapshots that weren't reached from a root.
  for (const snapshot of oldestFirst) place(snapshot, 0);
  return ordered;
}
