/** Works out what a request can hang on, such as LVM or a storage, from its entry in endpoints.ts. The limiter acts on this. */
import type { RawResponse } from '../../api/http-client.ts';
import type { Blocking, GateRequest } from '../../api/product.ts';
import { endpointSpec, type Resource } from './endpoints.ts';
import type { ListedStorage } from './node-signs.ts';

/**
 * What messages call each resource, in the order in which their requests are sent. What is quick and seldom hangs comes
 * first, so that a hang costs an answer the least.
 */
const RESOURCE_NAMES: Readonly<Record<Resource, string>> = {
  network: 'the ports of its bridges',
  service: 'a system service',
  zfs: 'ZFS',
  lvm: 'LVM',
  disk: "a disk's SMART data",
  container: 'a container',
  storages: 'the state of its storages',
  storage: "a storage's content",
  ceph: 'Ceph',
  vm: 'a VM',
};
const RESOURCE_ORDER = Object.keys(RESOURCE_NAMES);

const BACKEND_BY_STORAGE_TYPE: Readonly<Record<string, Resource>> = {
  lvm: 'lvm',
  lvmthin: 'lvm',
  zfspool: 'zfs',
  rbd: 'ceph',
  cephfs: 'ceph',
};

/** Returns the resources that the request can hang on. With `skipsmart`, a list of disks doesn't read their SMART data. */
export function resourcesOf({ path, query = {} }: GateRequest): readonly Resource[] {
  const { blocks } = endpointSpec(path);
  if (blocks === 'nothing') return [];
  return blocks.on.filter((resource) => resource !== 'disk' || query['skipsmart'] === undefined);
}

/** Tells the limiter what the request can hang on, and how to rank it. Undefined if it can't hang. */
export function blockingOf(request: GateRequest): Blocking | undefined {
  const { blocks } = endpointSpec(request.path);
  if (blocks === 'nothing') return undefined;
  const resources = resourcesOf(request);
  const lastPosition = Math.max(...resources.map((resource) => RESOURCE_ORDER.indexOf(resource)));
  return {
    what: resources.map((resource) => RESOURCE_NAMES[resource]).join(' or '),
    isBounded: blocks.isBounded,
    // A request with several resources goes half a step later, because its hang wouldn't show which is the culprit.
    rank: resources.length > 1 ? lastPosition + 0.5 : lastPosition,
    isProof,
  };
}

/**
 * Whether the response proves that the resource no longer hangs. An error does too, since the failed program has ended,
 * unless the node gave up before it reached the resource.
 */
function isProof({ status, reason, body }: RawResponse): boolean {
  return status === 200 || (status === 500 && !/not online|unreachable|is disabled|ipcc_send_rec/.test(reason + body));
}

export function storageBackendOf({ type = '' }: Pick<ListedStorage, 'type'>): Resource | undefined {
  return Object.hasOwn(BACKEND_BY_STORAGE_TYPE, type) ? BACKEND_BY_STORAGE_TYPE[type] : undefined;
}

/** Those of a node's storages that would hang together with the request. */
export function storagesBehind(request: GateRequest, storages: readonly ListedStorage[]): readonly ListedStorage[] {
  const resources = resourcesOf(request);
  if (resources.includes('storages')) return storages;
  return storages.filter((listed) => {
    const backend = storageBackendOf(listed);
    return listed.storage === request.params?.['storage'] || (backend !== undefined && resources.includes(backend));
  });
}

/** Whether the request lists backups or a shared storage, which can time out although the storage is healthy. */
export function isLargeListing({ path, params, query }: GateRequest, storages: readonly ListedStorage[]): boolean {
  if (path.endsWith('/prunebackups') || query?.['content'] === 'backup') return true;
  return storages.some(({ storage, isShared }) => isShared && storage === params?.['storage']);
}
