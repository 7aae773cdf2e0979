/** Chooses the table that `--output csv` writes without `--table`. It goes by the call alone, so a script's columns never change. */

type Args = Readonly<Record<string, unknown>>;

/** The main table of each tool's answers without a paged one. Of several, what was asked about decides which the answer has. */
const MAIN_TABLES: Readonly<Record<string, (args: Args) => readonly string[]>> = {
  check_capacity: ({ disk }) => [disk === undefined ? 'candidates' : 'candidate_storages'],
  check_token_access: () => ['areas'],
  explain_firewall_path: () => ['path'],
  get_backup_server: () => ['jobs'],
  get_ceph_status: () => ['versions'],
  get_cluster_config: () => ['members'],
  get_cluster_overview: () => ['findings'],
  get_firewall_rules: () => ['rules'],
  get_guest: () => ['guest'],
  get_guest_config: () => ['config', 'lines'],
  get_guest_network: () => ['addresses'],
  get_guest_status: () => ['status'],
  get_ha_status: () => ['resources'],
  get_metrics: ({ points, vmid, name }) => {
    if (String(points) === 'true') return ['points'];
    return [(vmid ?? name) === undefined ? 'sizes' : 'rates', 'sizes', 'rates', 'percentages', 'load'];
  },
  get_node_status: () => ['status'],
  get_sdn: () => ['vnets'],
  get_task: () => ['task'],
  list_backup_server_tasks: () => ['task'],
  list_node_disks: ({ smart }) => (smart === undefined ? ['disks'] : ['smart_attributes', 'smart']),
  list_storage_content: () => ['kinds', 'backups', 'configured_disks'],
  review_access: ({ user }) => (user === undefined ? [] : ['holders']),
};

/** The values of `sections=` whose main table has another name. */
const TABLES_OF_SECTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  get_ceph_status: { rules: 'placement', config: 'settings' },
  get_cluster_config: { corosync: 'members', notifications: 'targets', metrics: 'metric_servers' },
  get_firewall_rules: { options: 'state', groups: 'group_rules' },
  get_guest: { network: 'addresses', agent: 'filesystems', migration: 'targets' },
  get_node_status: { services: 'services_not_running', versions: 'packages', reboot: 'reboot_guests' },
  list_hardware: { guests: 'guest_devices', emulated: 'machines' },
};

/**
 * Returns the tables that can be the main one of an answer without a paged table. With `sections=`, it is that of the first
 * section that has a table.
 *
 * @param declared the tables that the tool can have
 */
export function mainTablesOf(tool: string, args: Args, declared: readonly string[]): readonly string[] {
  const sections = [args['sections'] ?? []].flat().flatMap((value) => String(value).split(','));
  const ofSections = sections.map((section) => TABLES_OF_SECTIONS[tool]?.[section] ?? section);
  const isDeclared = (name: string): boolean => declared.includes(name);
  const names = sections.length === 0 ? (MAIN_TABLES[tool]?.(args) ?? []) : ofSections.filter(isDeclared).slice(0, 1);
  // An answer about several guests has no records, but it has a row for each guest.
  return tool.startsWith('get_guest') && !names.some(isDeclared) ? ['guests'] : names;
}
