import { accessChecks } from './access.ts';
import { backupChecks } from './backups.ts';
import { cephChecks } from './ceph.ts';
import { certificateChecks } from './certificates.ts';
import { clusterChecks } from './cluster.ts';
import { deadVmChecks } from './dead-vms.ts';
import type { Check } from './define-check.ts';
import { diskChecks } from './disks.ts';
import { failoverChecks } from './failover.ts';
import { firewallChecks } from './firewall.ts';
import { guestConfigChecks } from './guest-configs.ts';
import { guestConflictChecks } from './guest-conflicts.ts';
import { guestFileSystemChecks } from './guest-file-systems.ts';
import { guestStartChecks } from './guest-starts.ts';
import { guestChecks } from './guests.ts';
import { haChecks } from './ha.ts';
import { hangChecks } from './hangs.ts';
import { journalChecks } from './journal.ts';
import { networkChecks } from './network.ts';
import { nodeAddressChecks } from './node-addresses.ts';
import { nodeMemoryChecks } from './node-memory.ts';
import { nodeServiceChecks } from './node-services.ts';
import { nodeChecks } from './nodes.ts';
import { notificationChecks } from './notifications.ts';
import { backupServerChecks } from './pbs.ts';
import { replicationChecks } from './replication.ts';
import { silentStorageChecks } from './silent-storage.ts';
import { storageChecks } from './storage.ts';
import { storageSpaceChecks } from './storage-space.ts';
import { taskChecks } from './tasks.ts';
import { updateChecks } from './updates.ts';
import { versionChecks } from './versions.ts';
import { zfsChecks } from './zfs.ts';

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
  ...networkChecks,
];
