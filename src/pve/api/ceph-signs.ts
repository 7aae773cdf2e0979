/** Finds the warning sign that a storage on the cluster's own Ceph would hang, such as inactive placement groups in its pool. */

import { toApiError } from '../../api/errors.ts';
import { rowsOf } from '../../api/lenient.ts';
import type { GateReader } from '../../api/product.ts';
import { type CephMap, cephPlaceOf } from '../ceph-map/ceph-map.ts';
import { parseCephPools, parseCephStatus } from '../ceph-map/parse-ceph.ts';
import { stoppagesOf } from '../ceph-map/stoppages.ts';
import { isCephTimeout } from './http-error.ts';
import { ifReadable, type ListedStorage, MAX_SIGN_AGE_MS, readStorageDefinition } from './node-signs.ts';

/**
 * Says why listing a Ceph storage would hang, or returns undefined if nothing points to that. The storage's own state doesn't
 * show it, because pvestatd asks only Ceph's monitors, and goes on calling the storage active.
 */
export async function whyCephBlocks(
  read: GateReader,
  node: string,
  { storage, type }: ListedStorage,
): Promise<string | undefined> {
  if (type !== 'rbd' && type !== 'cephfs') return undefined;
  const place = cephPlaceOf({ type, ...(await readStorageDefinition(read, storage)) });
  // The storage isn't on this cluster's own Ceph, so that Ceph's status says nothing about it.
  if (place === undefined) return undefined;
  const response = await read({ path: '/cluster/ceph/status' }, MAX_SIGN_AGE_MS).catch((thrown: unknown) => toApiError(thrown));
  if (response instanceof Error)
    return response.kind === 'timeout' || isCephTimeout(response) ? "Ceph's status couldn't be read in time" : undefined;
  const status = parseCephStatus(response.data);
  // A stoppage is a fault that stops reads or writes.
  const whyReadsStop = (map: CephMap) => stoppagesOf(map, place).find(({ stopsReads }) => stopsReads)?.why;
  // Read the pools only if the status points to a stoppage, because they can only rule one out.
  if (whyReadsStop({ status }) === undefined) return undefined;
  const poolList = await ifReadable(read({ path: '/nodes/{node}/ceph/pool', params: { node } }, MAX_SIGN_AGE_MS));
  return whyReadsStop({ status, pools: poolList && parseCephPools(rowsOf(poolList.data)) });
}
