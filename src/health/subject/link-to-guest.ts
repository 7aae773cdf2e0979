/**
 * Says how a finding that isn't about a guest itself reaches that guest. For VM 100 on pve1:
 *
 *     finding                             link
 *     pve1 is short of memory             its node
 *     the pool under scsi0 is degraded    its disks' storage
 *     the storage of its ISO is gone      the storage of its CD image or snippet
 *     a member of bond0 is down           its network
 *     VM 100 has a stale lock             none, because the finding is its own
 */

import type { Area, CheckFinding } from '../../findings/check.ts';
import type { Dependency } from '../../models/dependencies/dependencies.ts';
import type { Subject } from './define-subject.ts';
import type { Examined } from './examine-subject.ts';
import { isOfHaService, isOwn } from './subject.ts';

const DISKS = "its disks' storage";
const LINK_BY_AREA: Readonly<Partial<Record<Area, string>>> = {
  storage: DISKS,
  disks: DISKS,
  ceph: DISKS,
  network: 'its network',
};

/** Says how a finding that `concerns` a guest reaches it. Returns undefined for the guest's own, and if the subject is no guest. */
export function linkToGuest(result: CheckFinding, subject: Subject): string | undefined {
  const { guest, directDependencies } = subject;
  const { on, task } = result.finding;
  if (guest === undefined || task !== undefined || isOwn(result, subject)) return undefined;
  if (isOfHaService(result)) return 'HA, which manages it';
  const link = LINK_BY_AREA[result.check.area] ?? 'its node';
  const { mediaStorages = [] } = directDependencies;
  if (link !== DISKS || mediaStorages.length === 0) return link;
  // A finding about a pool or a disk doesn't say which of the guest's storages lie on it.
  if (on.storage === undefined) return 'a storage that it uses';
  return mediaStorages.includes(on.storage) ? 'the storage of its CD image or snippet' : link;
}

/** Returns the storages that hold a guest's disks, and lie on its node's own disks. */
export function localDiskStorages({ subject, dependencies }: Pick<Examined, 'subject' | 'dependencies'>): readonly Dependency[] {
  const { mediaStorages = [] } = subject.directDependencies;
  return dependencies.filter(({ name, localDisks }) => localDisks !== undefined && !mediaStorages.includes(name));
}
