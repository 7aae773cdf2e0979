/**
 * Decides whether a request would hang on the same thing as a *lost* one, which its node never answered. If a listing of the NFS
 * share nas-backup is lost, that holds for another share on the same server, but not for the node's LVM.
 */

import { textOf } from '../../api/lenient.ts';
import type { GateRequest } from '../../api/product.ts';
import { resourcesOf, storageBackendOf } from './blocking.ts';
import type { Resource } from './endpoints.ts';
import type { Evidence } from './evidence.ts';
import type { UnboundedRequest } from './lost-requests.ts';
import { readStorageDefinition } from './node-signs.ts';

/** Whether the request needs something that the lost request may be hanging on. */
export async function hasSameCause(request: GateRequest, evidence: Evidence, lost: UnboundedRequest): Promise<boolean> {
  // The lost request's record is damaged, or names an endpoint that this release doesn't know. It may hang on anything.
  if (lost.request === undefined) return true;
  const [mayHang, needed] = await Promise.all([partsThatMayHang(lost.request, evidence), partsNeededBy(request, evidence)]);
  return needed.some((part) => mayHang.includes(part));
}

/**
 * Returns the parts that must respond for the request, such as `lvm`, `storage nas` or `server 10.0.0.5`.
 *
 * The resource `storages` stands for the state of all storages. Such a request needs LVM and ZFS, if the node has storages on
 * them. Its mounts are left out, because pvestatd's reports show that they work.
 */
async function partsNeededBy(request: GateRequest, { read, signs }: Evidence): Promise<readonly string[]> {
  const resources = resourcesOf(request);
  if (resources.includes('storages')) return [...resources, ...signs.storages.map(storageBackendOf).filter(isLvmOrZfs)];
  const storage = textOf(request.params?.['storage']);
  if (storage === undefined) return resources;
  const { type, server, portal, base } = (await readStorageDefinition(read, storage)) ?? {};
  const host = textOf(server ?? portal);
  // A storage can be built on another's volume, which `base` gives as `storage:volume`.
  const baseStorage = textOf(base)?.split(':')[0];
  const parts = [storage, baseStorage].map((name) => name && `storage ${name}`);
  return [...parts, host && `server ${host}`, storageBackendOf({ type: textOf(type) })].filter((part) => part !== undefined);
}

function isLvmOrZfs(resource: Resource | undefined): resource is 'lvm' | 'zfs' {
  return resource === 'lvm' || resource === 'zfs';
}

/**
 * Returns the parts that a lost request may be hanging on. If it asked for the state of all storages, those include ZFS, if in
 * use, and each storage that is on neither LVM nor ZFS. LVM is ruled out, because pvestatd would be stuck on it too. ZFS isn't:
 * pvestatd kills its ZFS programs after a timeout, and goes on reporting.
 */
async function partsThatMayHang(request: GateRequest, evidence: Evidence): Promise<readonly string[]> {
  const needed = await partsNeededBy(request, evidence);
  if (!needed.includes('storages')) return needed;
  const mounts = evidence.signs.storages.filter((storage) => !isLvmOrZfs(storageBackendOf(storage)));
  return [...needed.filter((part) => part !== 'lvm'), ...mounts.map(({ storage }) => `storage ${storage}`)];
}
