/** A fact's readings are the values that a response can lack without any error. A check passes an object only if it has them. */

import { EVERY_OBJECT, type FactValues, type ObjectValues } from '../../findings/fact-values.ts';
import { onStorage } from '../../findings/finding.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';

interface Around {
  readonly storages: readonly Storage[];
  readonly guests: readonly Guest[];
}

export interface PassEvidence<T> extends Pick<FactValues, 'mustList'> {
  objects(data: T, around: Around): readonly ObjectValues[];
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

export function perPart<T>(readingsOf: (part: T, node: string) => ObjectValues): PassEvidence<ReadonlyMap<string, readonly T[]>> {
  return {
    mustList: 'object',
    objects: (nodes) => [...nodes].flatMap(([node, parts]) => [{ name: node }, ...parts.map((part) => readingsOf(part, node))]),
  };
}

export function perGuest<T>(valuesOf: (detail: T) => Values): PassEvidence<ReadonlyMap<number, T>> {
  const valuesIn = (detail: T | undefined): Values => (detail === undefined ? { state: undefined } : valuesOf(detail));
  return { objects: (details, { guests }) => guests.map(({ vmid }) => ({ name: String(vmid), ...valuesIn(details.get(vmid)) })) };
}

/** A finding names a storage with or without its node, or only the node if it can't tell which storage hangs. */
export function perStorage<T>(valuesOf: (data: T, storage: Storage) => Values): PassEvidence<T> {
  const readingsOf = (data: T, one: Storage): readonly ObjectValues[] => [
    ...[undefined, ...one.nodes].map((node) => ({ ...onStorage(one.storage, node), ...valuesOf(data, one) })),
    ...one.unreachableFrom.map((node) => ({ ...onStorage(one.storage, node), space: undefined })),
    ...one.nodes.map((name) => ({ name })),
  ];
  const enabledIn = ({ storages }: Around): readonly Storage[] => storages.filter((s) => s.state !== 'disabled');
  return { mustList: 'object', objects: (data, around) => enabledIn(around).flatMap((one) => readingsOf(data, one)) };
}
