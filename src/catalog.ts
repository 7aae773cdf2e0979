import { checkBackupCoverage } from './analysis/backups/check-backup-coverage.ts';
import { getBackupServer } from './analysis/backups/servers/get-backup-server.ts';
import { listBackupSnapshots } from './analysis/backups/servers/list-backup-snapshots.ts';
import { getCephStatus } from './analysis/details/get-ceph-status.ts';
import { getGuest } from './analysis/details/get-guest.ts';
import { getGuestConfig } from './analysis/details/get-guest-config.ts';
import { getHaStatus } from './analysis/details/get-ha-status.ts';
import { getNodeStatus } from './analysis/details/get-node-status.ts';
import { getTask } from './analysis/details/get-task.ts';
import { listGuests } from './analysis/details/guest-list/list-guests.ts';
import { listRecentTasks } from './analysis/details/list-recent-tasks.ts';
import { listReplication } from './analysis/details/list-replication.ts';
import { listStorage } from './analysis/details/list-storage.ts';
import { listStorageContent } from './analysis/details/list-storage-content.ts';
import { checkHealth } from './analysis/health/check-health.ts';
import { getClusterOverview } from './analysis/health/get-cluster-overview.ts';
import { checkCapacity } from './analysis/placement/check-capacity.ts';
import { searchInventoryTool } from './analysis/search/search-inventory.ts';
import { getIncidentTimeline } from './analysis/timeline/get-incident-timeline.ts';
import { isChosen, type ToolChoice } from './config/toolsets.ts';
import { listBackupServerTasks } from './pbs/tools/list-backup-server-tasks.ts';
import { checkTokenAccess } from './pve/access/check-token-access.ts';
import { listPools } from './pve/access/list-pools.ts';
import { reviewAccess } from './pve/access/review-access.ts';
import { listBackupJobs } from './pve/backups/list-backup-jobs.ts';
import { listCephOsds } from './pve/ceph/list-ceph-osds.ts';
import { explainFirewallPath } from './pve/firewall/explain-firewall-path.ts';
import { getFirewallRules } from './pve/firewall/get-firewall-rules.ts';
import { getGuestNetwork } from './pve/guests/get-guest-network.ts';
import { getGuestStatus } from './pve/guests/get-guest-status.ts';
import { listSnapshots } from './pve/guests/list-snapshots.ts';
import { listHardware } from './pve/hardware/list-hardware.ts';
import { listNodeDisks } from './pve/hardware/list-node-disks.ts';
import { getNodeLog } from './pve/logs/get-node-log.ts';
import { getClusterConfig } from './pve/maintenance/get-cluster-config.ts';
import { listCertificates } from './pve/maintenance/list-certificates.ts';
import { listUpdates } from './pve/maintenance/list-updates.ts';
import { getMetrics } from './pve/metrics/get-metrics.ts';
import { listNodeNetwork } from './pve/nodes/list-node-network.ts';
import { listNodes } from './pve/nodes/list-nodes.ts';
import { getSdn } from './pve/sdn/get-sdn.ts';
import type { Tool } from './tool/define-tool.ts';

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

export function toolsOf(choice: ToolChoice): readonly Tool[] {
  return catalog.filter((tool) => isChosen(choice, tool));
}
