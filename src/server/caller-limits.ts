import type { CallContext, JournalAccess } from '../api/call.ts';
import { missingTools } from './missing-tools.ts';
import type { Runtime } from './runtime.ts';

/**
 * Returns which tools an answer can suggest to this caller, and which logs and settings it can quote unasked. Quoting
 * requires the tool that shows the same data in full, or an excerpt would get round the caller's toolsets.
 *
 * @param runtime as limited to the caller
 * @param cluster undefined for the tools of a backup server
 */
export function callerLimits(
  runtime: Runtime,
  cluster: string | undefined,
): Pick<CallContext, 'missing' | 'logExcerpts' | 'journal' | 'guestSettings'> {
  const unavailableTools = missingTools(runtime, cluster);
  const taskLogTool = cluster === undefined ? 'list_backup_server_tasks' : 'get_task';
  return {
    missing: unavailableTools,
    logExcerpts: runtime.settings.logExcerpts !== false && !unavailableTools.names.has(taskLogTool),
    journal: journalAccess(runtime, cluster),
    guestSettings: cluster !== undefined && !unavailableTools.names.has('get_guest'),
  };
}

/**
 * Decides whether answers can use the journal. They can't if the caller or the cluster has its own list of toolsets, and
 * that lacks `logs`. The server-wide list isn't consulted: it only chooses which tools are offered, and the owner has
 * consented by granting Sys.Syslog.
 */
function journalAccess({ settings, lacksLogs: callerLacksLogs }: Runtime, cluster: string | undefined): JournalAccess {
  if (callerLacksLogs === true || cluster === undefined) return 'needs-logs';
  const clusterAllows = settings.clusters.get(cluster)?.toolsets?.includes('logs') ?? true;
  if (!clusterAllows) return 'needs-logs';
  return settings.logExcerpts === false ? 'switched-off' : 'allowed';
}
