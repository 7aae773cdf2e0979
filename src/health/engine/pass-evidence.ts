/** A fact's readings are the values that a response can lack without any error. A check passes an object only if it has them. */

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

/** Settings and lists, in which whatever is absent has been removed. */
export const COMPLETE: PassEvidence<unknown> = { objects: () => [] };
export const NODE_SETTINGS: PassEvidence<ReadonlyMap<string, unknown>> = perNode(() => ({}));
/** For a fact that no check has in `needs`: such a check would never pass. */
export const NO_PASS_EVIDENCE: PassEvidence<unknown> = whole(() => ({ state: undefined }));

/** A fact's `when` and `readings`, for settings or a list that needn't wait for a symptom. */
export const LISTING = { when: 'at once', passEvidence: COMPLETE } as const;
/** The same for a fact that checks have only in `also` or `uses`. */
export const EXTRA = { when: 'at once', passEvidence: NO_PASS_EVIDENCE } as const;

export function whole<T>(valuesOf: (data: T) => Values): PassEvidence<T> {
  return { objects: (data) => [{ name: EVERY_OBJECT, ...valuesOf(data) }] };
}

export function perNode<T>(valuesOf: (data: T) => Values): PassEvidence<ReadonlyMap<string, T>> {
  return { mustList: 'node', objects: (nodes) => [...nodes].map(([name, data]) => ({ name, ...valuesOf(data) })) };
}

export function perPart<T>(valuesOf: (part: T, node: string) => ObjectValues): PassEvidence<ReadonlyMap<string, readonly T[]>> {
  return {
    mustList: 'object',
    objects: (nodes) => [...nodes].flatMap(([node, parts]) => [{ name: node }, ...parts.map((part) => valuesOf(part, node))]),
  };
}

export function perGuest<T>(valuesOf: (detail: T) => Values): PassEvidence<ReadonlyMap<number, T>> {
  const valuesOrMissing = (detail: T | undefined): Values => (detail === undefined ? { state: undefined } : valuesOf(detail));
  return {
    objects: (details, { guests }) => guests.map(({ vmid }) => ({ name: String(vmid), ...valuesOrMissing(details.get(vmid)) })),
  };
}

/** A finding names a storage with or without its node, or only the node if it can't tell which storage hangs. */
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
