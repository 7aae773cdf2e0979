/** The calls whose answers are kept in `answers/`. Their subjects come from the recording, and never from an answer. */
import { spread } from '../support/spread.ts';
import { loadRecordings, type RecordedRole, rowsOf } from './recording-set.ts';

type Args = Readonly<Record<string, unknown>>;
/** The arguments of each tool's calls. */
export type Calls = Readonly<Record<string, readonly Args[]>>;

function subjectsOf(role: RecordedRole) {
  const set = loadRecordings(role);
  const resources = rowsOf(set.find('/cluster/resources')) ?? [];
  const named = (key: string, rows = resources): Args[] =>
    [...new Set(rows.flatMap((row) => row[key] ?? []))].sort().map((value) => ({ [key]: value }));
  const nodes = named('node');
  const tasks = nodes.flatMap(({ node }) => rowsOf(set.find(`/nodes/${node}/tasks`, { limit: '500', source: 'all' })) ?? []);
  const failed = tasks.filter(({ status }) => status !== 'OK');
  const running = resources.filter(({ status }) => status === 'running');
  return {
    nodes,
    guests: named('vmid'),
    running: named('vmid', running),
    storages: named('storage'),
    failed: named('upid', failed),
  };
}

const each = (subjects: readonly Args[], more: Args): Args[] => subjects.map((subject) => ({ ...subject, ...more }));

/** What an administrator asks first. */
export function firstCalls(role: RecordedRole): Calls {
  const { nodes, guests } = subjectsOf(role);
  return {
    get_cluster_overview: [{}],
    check_health: [{}],
    check_backup_coverage: [{}],
    check_capacity: [{}],
    check_token_access: [{}],
    get_incident_timeline: [{}],
    get_ha_status: [{}],
    get_ceph_status: [{}],
    list_nodes: [{}],
    list_guests: [{}],
    list_storage: [{}],
    get_node_status: nodes.slice(0, 1),
    get_guest: spread(guests, 4),
  };
}

export function backupCalls(role: RecordedRole): Calls {
  const guests = spread(subjectsOf(role).guests, 4);
  return {
    get_cluster_overview: [{}],
    check_health: [{}, { area: ['backups'], severity: 'info' }],
    check_backup_coverage: [{}, { state: 'covered' }, ...guests],
    check_token_access: [{}],
    list_backup_jobs: [{}],
    list_guests: [{ fields: ['vmid', 'name', 'last_backup', 'backup_state'] }],
    list_storage_content: [{ content: 'backup' }],
    get_guest: each(guests, { sections: ['backups'] }),
  };
}

export function backupServerCalls(role: RecordedRole): Calls {
  return {
    ...backupCalls(role),
    get_backup_server: [{}, { datastore: 'main' }],
    list_backup_snapshots: [{}, { vmid: 520 }],
    list_backup_server_tasks: [{}, { state: 'failed' }],
  };
}

/** Every tool for a cluster, every guest and every node. */
export function broadCalls(role: RecordedRole): Calls {
  const { nodes, guests, running, storages, failed } = subjectsOf(role);
  const node = nodes.slice(0, 1);
  const few = spread(running, 3);
  const backups = backupCalls(role);
  return {
    ...firstCalls(role),
    ...backups,
    check_health: [
      ...backups.check_health,
      { deep: true, severity: 'info' },
      ...few,
      ...each(few.slice(0, 1), { area: ['backups'] }),
      ...node,
      ...each(node, { area: ['storage'] }),
    ],
    check_capacity: [{}, ...node, { memory: '4G', disk: '400M' }],
    search_inventory: [{ query: 'vlan 30' }, { query: 'cpu=host' }, { depends_on: `storage:${storages.at(-1)?.storage}` }],
    list_pools: [{}],
    get_node_status: [...nodes, ...each(nodes, { sections: ['reboot'] })],
    list_node_network: [{}],
    list_node_disks: node,
    list_guests: [
      {},
      ...backups.list_guests,
      { sort: 'mem', limit: 5 },
      { fields: ['vmid', 'ip', 'os', 'iso'] },
      { list: 'disks' },
    ],
    get_guest: [...guests, ...backups.get_guest, ...each(few, { sections: ['migration'] })],
    get_guest_config: few,
    get_guest_status: few,
    get_guest_network: few,
    list_snapshots: [{}],
    list_storage_content: [...backups.list_storage_content, ...spread(storages, 2)],
    list_recent_tasks: [{}, { state: 'problem' }],
    get_task: spread(failed, 6),
    get_incident_timeline: [{}, ...few],
    get_firewall_rules: [{}],
    explain_firewall_path: each(few, { source: '203.0.113.7', port: 22 }),
    get_metrics: each([...node, ...spread(running, 10), ...spread(storages, 2)], { timeframe: 'hour' }),
    list_replication: [{}],
    review_access: [{}],
    get_node_log: node,
    list_ceph_osds: [{}],
    get_sdn: [{}],
    list_updates: [{}],
    list_certificates: [{}],
    get_cluster_config: [{}],
    list_hardware: [{}],
  };
}
