/**
 * When a finding disappears, a report must know whether it was fixed, or whether its data is merely missing: a response can
 * lack a disk's temperature without any error. So each fact lists its objects, with the values that it has for each. An
 * object passes a check only if none of the values that the check needs is marked as missing, as in `{ state: undefined }`.
 */

import { EVERY_OBJECT, type FactValues, type ObjectValues } from '../../findings/fact-values.ts';
import { onStorage } from '../../findings/finding.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';

interface ClusterLists {
  readonly storages: readonly Storage[];
  readonly guests: readonly Guest[];
}

export interface PassEvidence<T> extends Pick<FactValues, 'mustList'> {
  objects(data: T, cluster: ClusterLists): readonly ObjectValues[];
}

type Values = Omit<ObjectValues, 'name'>;

/** For settings and lists, where no value can be missing: whatever is absent has been removed. */
export const COMPLETE: PassEvidence<unknown> = { objects: () => [] };
/** Like `COMPLETE`, but the object's node must have answered. */
export const NODE_SETTINGS: PassEvidence<ReadonlyMap<string, unknown>> = perNode(() => ({}));
/** Lets nothing pass, because every check needs a `state`. Only for facts that no check lists in `needs`. */
export const NO_PASS_EVIDENCE: PassEvidence<unknown> = forAllObjects(() => ({ state: undefined }));

/** The usual options of a fact that holds settings or a list, and is always read. */
export const LISTING = { when: 'at once', passEvidence: COMPLETE } as const;
/** The usual options of a fact that is always read, but that checks list only in `also` or `uses`. */
export const EXTRA = { when: 'at once', passEvidence: NO_PASS_EVIDENCE } as const;

/** For a fact with one set of values, on which all objects depend. */
export function forAllObjects<T>(valuesOf: (data: T) => Values): PassEvidence<T> {
  return { objects: (data) => [{ name: EVERY_OBJECT, ...valuesOf(data) }] };
}

/** For a fact with one set of values for each node. A node that didn't answer doesn't pass. */
export function perNode<T>(valuesOf: (data: T) => Values): PassEvidence<ReadonlyMap<string, T>> {
  return { mustList: 'node', objects: (nodes) => [...nodes].map(([name, data]) => ({ name, ...valuesOf(data) })) };
}

/** For a fact that lists the parts of each node, such as its disks. A part that is no longer listed doesn't pass. */
export function perPart<T>(valuesOf: (part: T, node: string) => ObjectValues): PassEvidence<ReadonlyMap<string, readonly T[]>> {
  return {
    mustList: 'object',
    objects: (nodes) => [...nodes].flatMap(([node, parts]) => [{ name: node }, ...parts.map((part) => valuesOf(part, node))]),
  };
}

/** For a fact with one set of values for each guest. A guest that wasn't read doesn't pass. */
export function perGuest<T>(valuesOf: (detail: T) => Values): PassEvidence<ReadonlyMap<number, T>> {
  const valuesOrMissing = (detail: T | undefined): Values => (detail === undefined ? { state: undefined } : valuesOf(detail));
  return {
    objects: (details, { guests }) => guests.map(({ vmid }) => ({ name: String(vmid), ...valuesOrMissing(details.get(vmid)) })),
  };
}

/**
 * Lists each storage under every name that a finding can have for it: `nas`, `pve1/nas`, or just `pve1` if the check can't
 * tell which storage hangs. A storage's `space` is missing on the nodes that can't reach it.
 */
export function perStorage<T>(valuesOf: (data: T, storage: Storage) => Values): PassEvidence<T> {
  const objectsFor = (data: T, storage: Storage): readonly ObjectValues[] => [
    ...[undefined, ...storage.nodes].map((node) => ({ ...onStorage(storage.storage, node), ...valuesOf(data, storage) })),
    ...storage.unreachableFrom.map((node) => ({ ...onStorage(storage.storage, node), space: undefined })),
    ...storage.nodes.map((name) => ({ name })),
  ];
  const enabledStorages = ({ storages }: ClusterLists): readonly Storage[] => storages.filter((s) => s.state !== 'disabled');
  return {
    mustList: 'object',
    objects: (data, cluster) => enabledStorages(cluster).flatMap((storage) => objectsFor(data, storage)),
  };
}
