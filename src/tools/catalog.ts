import { isToolChosen, type ToolChoice } from '../config/toolsets.ts';
import type { Tool } from '../toolkit/define-tool.ts';
import { checkTokenAccess } from './access/check-token-access.ts';
import { listPools } from './access/list-pools.ts';
import { reviewAccess } from './access/review-access.ts';
import { getBackupServer } from './backup-server/get-backup-server.ts';
import { listBackupServerTasks } from './backup-server/list-backup-server-tasks.ts';
import { listBackupSnapshots } from './backup-server/list-backup-snapshots.ts';
import { checkBackupCoverage } from './backups/check-backup-coverage.ts';
import { listBackupJobs } from './backups/list-backup-jobs.ts';
import { checkCapacity } from './capacity/check-capacity.ts';
import { getCephStatus } from './ceph/get-ceph-status.ts';
import { listCephOsds } from './ceph/list-ceph-osds.ts';
import { explainFirewallPath } from './firewall/explain-firewall-path.ts';
import { getFirewallRules } from './firewall/get-firewall-rules.ts';
import { listGuests } from './guest-list/list-guests.ts';
import { getGuest } from './guests/get-guest.ts';
import { getGuestConfig } from './guests/get-guest-config.ts';
import { getGuestNetwork } from './guests/get-guest-network.ts';
import { getGuestStatus } from './guests/get-guest-status.ts';
import { listSnapshots } from './guests/list-snapshots.ts';
import { getHaStatus } from './ha/get-ha-status.ts';
import { listReplication } from './ha/list-replication.ts';
import { checkHealth } from './health/check-health.ts';
import { getClusterOverview } from './health/get-cluster-overview.ts';
import { getNodeLog } from './logs/get-node-log.ts';
import { getClusterConfig } from './maintenance/get-cluster-config.ts';
import { listCertificates } from './maintenance/list-certificates.ts';
import { listUpdates } from './maintenance/list-updates.ts';
import { getMetrics } from './metrics/get-metrics.ts';
import { getNodeStatus } from './nodes/get-node-status.ts';
import { listHardware } from './nodes/list-hardware.ts';
import { listNodeDisks } from './nodes/list-node-disks.ts';
import { listNodeNetwork } from './nodes/list-node-network.ts';
import { listNodes } from './nodes/list-nodes.ts';
import { getSdn } from './sdn/get-sdn.ts';
import { searchInventoryTool } from './search/search-inventory.ts';
import { listStorage } from './storage/list-storage.ts';
import { listStorageContent } from './storage/list-storage-content.ts';
import { getTask } from './tasks/get-task.ts';
import { listRecentTasks } from './tasks/list-recent-tasks.ts';
import { getIncidentTimeline } from './timeline/get-incident-timeline.ts';

/** All tools, in the order in which clients list them. */
export const catalog: readonly Tool[] = [
  getClusterOverview,
  checkHealth,
  searchInventoryTool,
  listPools,
  listNodes,
  getNodeStatus,
  listNodeNetwork,
  listNodeDisks,
  listGuests,
  getGuest,
  getGuestConfig,
  getGuestStatus,
  listSnapshots,
  getGuestNetwork,
  listStorage,
  listStorageContent,
  listBackupJobs,
  checkBackupCoverage,
  listRecentTasks,
  getTask,
  getIncidentTimeline,
  getFirewallRules,
  explainFirewallPath,
  getMetrics,
  checkCapacity,
  getHaStatus,
  listReplication,
  reviewAccess,
  checkTokenAccess,
  getNodeLog,
  getCephStatus,
  listCephOsds,
  getSdn,
  listUpdates,
  listCertificates,
  getClusterConfig,
  listHardware,
  getBackupServer,
  listBackupSnapshots,
  listBackupServerTasks,
];

/** Returns the tools that are switched on. */
export function toolsOf(choice: ToolChoice): readonly Tool[] {
  return catalog.filter((tool) => isToolChosen(choice, tool));
}
