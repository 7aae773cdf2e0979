/**
 * Every name that a release used and that has changed since. Programs written against that release keep working, because these
 * tables are applied where calls come in and answers go out: no tool knows an old name.
 */

/** Old key → today's key, as they stand in structured output. */
type Renames = Readonly<Record<string, string>>;

export interface EarlierNames {
  readonly sections?: Renames;
  /** For each section, by today's name. */
  readonly keys?: Readonly<Record<string, Renames>>;
  /** For each section, the columns that structured output has always had, though text shows them only on request. */
  readonly kept?: Readonly<Record<string, readonly string[]>>;
}

const CPUS = { cores: 'cpus' };
const GUEST_SIZE = { ...CPUS, disk_bytes: 'boot_disk_bytes' };
const MAPPING = { about: 'comment', id: 'mapping' };
const MOVES = { ha: 'ha_recovery', live: 'live_migration', switched_off: 'offline_migration' };
const SNAPSHOT = { stuck: 'unfinished' };
const REBOOT = { newer_kernel_waits: 'reboot_pending' };

export const EARLIER_NAMES: Readonly<Record<string, EarlierNames>> = {
  check_backup_coverage: {
    keys: { guests: { may_be_s: 'max_age_s', storage: 'backup_storage' } },
    kept: { guests: ['encrypted', 'protected', 'retention', 'size', 'verified'] },
  },
  check_capacity: {
    keys: {
      cluster: { ...CPUS, vcpus_per_core: 'vcpus_per_cpu' },
      nodes: {
        ...CPUS,
        active: 'active_guests',
        if_down: 'if_node_fails',
        left_out: 'no_room',
        quorum: 'quorum_if_node_fails',
        vcpus_per_core: 'vcpus_per_cpu',
      },
      sizing: CPUS,
      storages: { plugin: 'type' },
    },
  },
  check_health: { sections: { not_checked: 'incomplete_checks' }, keys: { incomplete_checks: { how: 'run' } } },
  check_token_access: {
    sections: { excess: 'excess_privileges' },
    keys: { grants: { opens: 'gives_access_to', run: 'command' } },
  },
  get_ceph_status: {
    keys: {
      ceph: { groups: 'pgs', used_share_pct: 'full_pct' },
      pools: { groups: 'pgs', groups_wanted: 'pgs_optimal' },
      versions: { of: 'kind', who: 'where' },
    },
  },
  get_cluster_config: { keys: { mappings: MAPPING, targets: { place: 'destination' } } },
  get_cluster_overview: { keys: { cluster: { mem_assigned_pct: 'mem_allocated_pct' } } },
  get_firewall_rules: {
    sections: { groups: 'group_rules' },
    keys: { macros: { about: 'description' }, state: { enabled: 'firewall' } },
  },
  get_guest: {
    sections: { possible: 'capabilities' },
    keys: {
      backups: { size_bytes: 'newest_size_bytes' },
      capabilities: { full_clone: 'can_clone_full', linked_clone: 'can_clone_linked', snapshot: 'can_snapshot' },
      firewall: { filters: 'filtered_nics' },
      guest: { clock_ahead: 'clock_offset_from_api_node_s' },
      migration: { ...MOVES, copies_bytes: 'data_to_copy_bytes' },
      replication: { fails: 'failures', last: 'last_sync' },
      snapshots: SNAPSHOT,
      targets: MOVES,
    },
  },
  get_guest_config: { keys: { config: { defaults: 'not_set', disk_bytes: 'boot_disk_bytes' } } },
  get_guest_status: { keys: { status: { disk_size_bytes: 'boot_disk_bytes', mem_counted_by: 'mem_reported_by' } } },
  get_ha_status: { keys: { ha: { armed: 'fencing' }, resources: { wanted: 'requested' } } },
  get_metrics: {
    sections: { numbers: 'load', shares: 'percentages' },
    keys: { load: { limit: 'cpus' }, span: { holes: 'gaps' } },
  },
  get_node_status: {
    sections: { backup: 'backup_defaults' },
    keys: {
      services_not_running: { about: 'description', unit: 'unit_state' },
      status: { io_wait_pct: 'io_delay_pct', threads: 'cpus' },
      time: { ahead: 'clock_offset_from_mcp_server_s', ahead_of_entry: 'clock_offset_from_api_node_s' },
      versions: REBOOT,
    },
  },
  get_task: {
    sections: { relevant: 'log_excerpt', touched: 'related_objects' },
    keys: { related_objects: { state: 'current_state' }, task: { started: 'start' }, why: { causes: 'possible_causes' } },
  },
  list_backup_jobs: { keys: { jobs: { mail: 'notified_on_failure', selects: 'selection' } } },
  list_ceph_osds: { keys: { osds: { groups: 'pgs' } } },
  list_guests: { keys: { guests: GUEST_SIZE } },
  list_hardware: {
    sections: { guests: 'guest_devices' },
    keys: { mappings: MAPPING, mdev: { about: 'description' } },
    kept: { pci: ['ids'] },
  },
  list_node_network: { keys: { interfaces: { vlan_aware: 'bridge_vids' } } },
  list_nodes: { keys: { nodes: CPUS } },
  list_pools: {
    keys: {
      guests: GUEST_SIZE,
      pools: { disk_bytes: 'boot_disks_bytes', with_nested: 'guests_including_nested' },
      storages: { status: 'state' },
    },
  },
  list_replication: { keys: { jobs: { every_s: 'interval_s' } } },
  list_snapshots: { keys: { snapshots: SNAPSHOT } },
  list_storage: {
    keys: { storages: { not_from: 'unreachable_from', place: 'location', plugin: 'type' } },
    kept: { storages: ['retention'] },
  },
  list_updates: { keys: { nodes: { ...REBOOT, security: 'from_debian' } } },
  review_access: {
    keys: {
      acl: { below: 'propagates' },
      // Programs treat `fix` as a line to paste, so it maps to the read-only command.
      findings: { fix: 'command' },
      groups: { entries: 'permissions' },
      holders: { below: 'propagates', may: 'can' },
      summary: { entries: 'permissions', own_roles: 'custom_roles' },
      tokens: { separate: 'privilege_separated' },
    },
  },
  search_inventory: { keys: { dependents: { lost: 'effect' } } },
};

/** Old id → today's id. An old id is never given to another check. */
export const EARLIER_CHECK_IDS: ReadonlyMap<string, string> = new Map([
  ['PVE-C05', 'PVE-N11'],
  ['PVE-C06', 'PVE-N12'],
  ['PVE-C07', 'PVE-N13'],
  ['PVE-C08', 'PVE-N14'],
  ['PVE-C09', 'PVE-N15'],
]);

/** Returns today's id for a check id as a user wrote it, with or without its prefix. */
export function currentCheckId(written: string): string {
  const id = written.trim().toUpperCase();
  return EARLIER_CHECK_IDS.get(id) ?? EARLIER_CHECK_IDS.get(`PVE-${id}`) ?? written;
}
