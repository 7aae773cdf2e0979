/** Tells a storage that hangs from a node that is merely slow, by how the requests of one call fared. */

import { isHang, toApiError } from '../../api/errors.ts';
import type { ApiResponse } from '../../api/response.ts';
import { StillHangs } from '../api/hung-storages.ts';

/** A read hangs once it has taken this many times as long as the node's other reads usually do. */
const HANGS_AT = 5;

/** Stands for a node's list of storages, which touches them all. */
export const ALL_STORAGES = '';

interface Read {
  readonly node: string;
  /** Undefined if the read touches no storage. */
  readonly storage: string | undefined;
  readonly sent: number;
  /** Unset while there is no response, also after a time-out. */
  ended?: number;
  isAnswered?: boolean;
  /** It wasn't sent, because an earlier one hangs. */
  stillHangs?: boolean;
}

export interface StorageWatch {
  watch(node: string, storage: string | undefined, send: () => Promise<ApiResponse>): Promise<ApiResponse>;
  /** Those of these storages that can be why the node didn't list its storages in time. */
  suspectsAmong(node: string, storages: readonly string[]): readonly string[];
}

export function createStorageWatch(now: () => number): StorageWatch {
  const reads = new Set<Read>();
  const timeOf = ({ sent, ended = now() }: Read): number => ended - sent;

  async function watch(node: string, storage: string | undefined, send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    const read: Read = { node, storage, sent: now() };
    reads.add(read);
    try {
      const response = await send();
      // A response from the cache says nothing about the node as it is now.
      if (response.at < read.sent) reads.delete(read);
      read.ended = now();
      read.isAnswered = true;
      return response;
    } catch (thrown) {
      read.stillHangs = thrown instanceof StillHangs;
      if (!isHang(toApiError(thrown))) read.ended = now();
      throw thrown;
    }
  }

  function suspectsAmong(node: string, storages: readonly string[]): readonly string[] {
    const own = [...reads].filter((read) => read.node === node);
    const usual = lowerMiddle(own.filter(({ storage }) => storage === undefined).map(timeOf));
    const isOverdue = (read: Read): boolean => read.ended === undefined && timeOf(read) >= usual * HANGS_AT;
    const hangs = (storage: string): boolean =>
      own.some((read) => read.storage === storage && (read.stillHangs || isOverdue(read)));
    const hanging = storages.filter(hangs);
    if (hanging.length > 0 || !hangs(ALL_STORAGES)) return hanging;
    return storages.filter((storage) => !own.some((read) => read.storage === storage && read.isAnswered));
  }
  return { watch, suspectsAmong };
}

/** Never between two values: of a quick read and one that is stuck, the quick one is the usual. */
function lowerMiddle(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? 0;
}
