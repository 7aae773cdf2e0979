import type { Settings } from '../config/settings.ts';
import { missingTools } from './missing-tools.ts';

/**
 * Whether answers can quote logs that a call didn't ask for. The setting must allow it, and the caller must have the tool that shows
 * a task's whole log: otherwise an excerpt would get round its toolsets.
 *
 * @param settings as limited to the caller
 * @param cluster undefined for the tools of a backup server
 */
export function quotesLogs(settings: Settings, cluster: string | undefined): boolean {
  if (settings.logExcerpts === false) return false;
  const { names: missing } = missingTools(settings);
  if (cluster === undefined) return !missing.has('list_backup_server_tasks');
  const clusterAllows = settings.clusters.get(cluster)?.toolsets?.includes('tasks') ?? true;
  return clusterAllows && !missing.has('get_task');
}
