/** What a request can block on, going by its endpoint's declaration. */
import type { RawResponse } from '../../api/http-client.ts';
import type { Blocking, GateRequest } from '../../api/product.ts';
import { endpointSpec, type Resource } from './endpoints.ts';
import type { ListedStorage } from './node-signs.ts';

/** In the order in which they get a slot. What is quick and seldom hangs comes first, so that a hang costs an answer the least. */
const RESOURCE_NAMES: Readonly<Record<Resource, string>> = {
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

/** The programs that a type of storage is run by. */
const BACKEND_BY_STORAGE_TYPE: Readonly<Record<string, Resource>> = {
  lvm: 'lvm',
  lvmthin: 'lvm',
  zfspool: 'zfs',
  rbd: 'ceph',
  cephfs: 'ceph',
};

export function resourcesOf({ path, query = {} }: GateRequest): readonly Resource[] {
  const { blocks } = endpointSpec(path);
  if (blocks === 'nothing') return [];
  return blocks.on.filter((resource) => resource !== 'disk' || query['skipsmart'] === undefined);
}

export function blockingOf(request: GateRequest): Blocking | undefined {
  const { blocks } = endpointSpec(request.path);
  if (blocks === 'nothing') return undefined;
  const resources = resourcesOf(request);
  return {
    what: resources.map((resource) => RESOURCE_NAMES[resource]).join(' or '),
    isBounded: blocks.isBounded,
    // The loss of a request with a single resource shows which one hangs, so that request goes first.
    rank: Math.max(...resources.map((resource) => RESOURCE_ORDER.indexOf(resource))) + (resources.length > 1 ? 0.5 : 0),
    isProof,
  };
}

/** A program that has failed has ended. But with these errors, the node gave up before it reached what may hang. */
function isProof({ status, reason, body }: RawResponse): boolean {
  return status === 200 || (status === 500 && !/not online|unreachable|is disabled|ipcc_send_rec/.test(reason + body));
}

export function runBy({ type = '' }: Pick<ListedStorage, 'type'>): Resource | undefined {
  return Object.hasOwn(BACKEND_BY_STORAGE_TYPE, type) ? BACKEND_BY_STORAGE_TYPE[type] : undefined;
}

/** Those of a node's storages that would hang together with the request. */
export function storagesBehind(request: GateRequest, storages: readonly ListedStorage[]): readonly ListedStorage[] {
  const resources = resourcesOf(request);
  if (resources.includes('storages')) return storages;
  return storages.filter((listed) => {
    const backend = runBy(listed);
    return listed.storage === request.params?.['storage'] || (backend !== undefined && resources.includes(backend));
  });
}
