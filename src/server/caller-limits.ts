import type { CallContext, JournalAccess } from '../api/call.ts';
import { missingTools } from './missing-tools.ts';
import type { Runtime } from './runtime.ts';

/**
 * Which tools the answers can suggest, and which logs and settings they can quote to a caller who didn't ask for them. That takes
 * the tool that shows them whole: otherwise an excerpt would get round the caller's toolsets.
 *
 * @param runtime as limited to the caller
 * @param cluster undefined for the tools of a backup server
 */
export function callerLimits(
  runtime: Runtime,
  cluster: string | undefined,
): Pick<CallContext, 'missing' | 'logExcerpts' | 'journal' | 'guestSettings'> {
  const missing = missingTools(runtime, cluster);
  const taskLogTool = cluster === undefined ? 'list_backup_server_tasks' : 'get_task';
  return {
    missing,
    logExcerpts: runtime.settings.logExcerpts !== false && !missing.names.has(taskLogTool),
    journal: journalAccess(runtime, cluster),
    guestSettings: cluster !== undefined && !missing.names.has('get_guest'),
  };
}

/**
 * The server's own toolsets don't count: they choose which tools are listed, and granting Sys.Syslog is the owner's consent. A list
 * for one caller or one cluster is a restriction.
 */
function journalAccess({ settings, lacksLogs }: Runtime, cluster: string | undefined): JournalAccess {
  if (lacksLogs === true || cluster === undefined) return 'needs-logs';
  const clusterAllows = settings.clusters.get(cluster)?.toolsets?.includes('logs') ?? true;
  if (!clusterAllows) return 'needs-logs';
  return settings.logExcerpts === false ? 'switched-off' : 'allowed';
}
