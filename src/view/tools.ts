/** The URI that chat clients load the view from. */
export const VIEW_URI = 'ui://mcp-proxmox/view';

/** Tools whose answers appear as a card in the chat. */
export const SHOWN_TOOLS: ReadonlySet<string> = new Set([
  'get_cluster_overview',
  'check_health',
  'check_backup_coverage',
  'get_metrics',
  'get_guest',
]);

/** Other tools that the view calls. */
const SUPPORTING_TOOLS: ReadonlySet<string> = new Set([
  'check_capacity',
  'check_token_access',
  'list_backup_jobs',
  'list_guests',
  'list_recent_tasks',
  'search_inventory',
]);

/** Whether the view can draw a tool's answer. */
export function isDrawn(tool: string): boolean {
  return SHOWN_TOOLS.has(tool) || SUPPORTING_TOOLS.has(tool);
}
