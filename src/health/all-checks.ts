import type { CheckInfo } from '../findings/check.ts';
import { accessChecks } from './access/checks.ts';
import { backupChecks } from './backups/checks.ts';
import { backupServerChecks } from './backups/server-checks.ts';
import { cephChecks } from './ceph/checks.ts';
import { clusterChecks } from './cluster/checks.ts';
import { diskChecks } from './disks/checks.ts';
import { zfsChecks } from './disks/zfs.ts';
import type { Check } from './engine/define-check.ts';
import { firewallChecks } from './firewall/checks.ts';
import { guestChecks } from './guests/checks.ts';
import { deadVmChecks } from './guests/dead-vms.ts';
import { guestConfigChecks } from './guests/guest-configs.ts';
import { guestConflictChecks } from './guests/guest-conflicts.ts';
import { guestFileSystemChecks } from './guests/guest-file-systems.ts';
import { guestStartChecks } from './guests/guest-starts.ts';
import { haChecks } from './ha/checks.ts';
import { failoverChecks } from './ha/failover.ts';
import { replicationChecks } from './ha/replication.ts';
import { journalChecks } from './journal/checks.ts';
import { networkChecks } from './network/checks.ts';
import { nodeAddressChecks } from './network/node-addresses.ts';
import { unappliedChangeChecks } from './network/unapplied-changes.ts';
import { certificateChecks } from './nodes/certificates.ts';
import { nodeChecks } from './nodes/checks.ts';
import { hangChecks } from './nodes/hangs.ts';
import { nodeMemoryChecks } from './nodes/node-memory.ts';
import { nodeServiceChecks } from './nodes/node-services.ts';
import { notificationChecks } from './notifications/checks.ts';
import { unreadCheck } from './run/unread-check.ts';
import { storageChecks } from './storage/checks.ts';
import { silentStorageChecks } from './storage/silent-storage.ts';
import { storageSpaceChecks } from './storage/storage-space.ts';
import { taskChecks } from './tasks/checks.ts';
import { updateChecks } from './updates/checks.ts';
import { versionChecks } from './updates/versions.ts';

/** All health checks, by area. */
export const healthChecks: readonly Check[] = [
  ...clusterChecks,
  ...nodeAddressChecks,
  ...nodeMemoryChecks,
  ...nodeChecks,
  ...nodeServiceChecks,
  ...journalChecks,
  ...hangChecks,
  ...versionChecks,
  ...certificateChecks,
  ...storageChecks,
  ...storageSpaceChecks,
  ...silentStorageChecks,
  ...diskChecks,
  ...zfsChecks,
  ...haChecks,
  ...failoverChecks,
  ...replicationChecks,
  ...backupChecks,
  ...backupServerChecks,
  ...taskChecks,
  ...guestChecks,
  ...deadVmChecks,
  ...guestConfigChecks,
  ...guestFileSystemChecks,
  ...guestStartChecks,
  ...guestConflictChecks,
  ...firewallChecks,
  ...accessChecks,
  ...notificationChecks,
  ...updateChecks,
  ...cephChecks,
  ...unappliedChangeChecks,
  ...networkChecks,
];

/** The health checks plus `dataUnreadable`, which compares two runs, so only a report can complete it. */
export const knownChecks: readonly CheckInfo[] = [...healthChecks, unreadCheck];
