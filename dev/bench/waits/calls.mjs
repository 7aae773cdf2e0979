/**
 * What is measured. `--only` matches a call's `name`. A call's place in its list decides the simulated hour at which it is made, so
 * add new ones at the end.
 */

export const PAGES = ['overview', 'guests', 'guest/VMID', 'backups', 'incidents', 'metrics'];

export const COMMANDS = [
  { name: '--help', argv: ['--help'] },
  { name: 'check', argv: ['check'] },
  { name: 'report', argv: ['report', '--out', 'report.html', '--fail-on', 'never'] },
];

const NODE_FIELDS = 'sockets physical_cores cpu_model subscription subscription_ends address gateway dns timezone'.split(' ');

const call = (tool, args = {}, name = tool) => ({ name, tool, args });

export const BACKUP_SERVER_CALLS = [call('get_backup_server'), call('list_backup_snapshots'), call('list_backup_server_tasks')];

/** Returns a call of each tool, and then of the options that make a tool read something quite different. */
export function clusterCalls({ node, vmid, upid }) {
  return [
    call('get_cluster_overview'),
    call('check_health'),
    call('search_inventory', { query: String(vmid) }),
    call('list_pools'),
    call('list_nodes'),
    call('get_node_status', { node }),
    call('list_node_network'),
    call('list_node_disks'),
    call('list_guests'),
    call('get_guest', { vmid }),
    call('get_guest_config', { vmid }),
    call('get_guest_status', { vmid }),
    call('list_snapshots'),
    call('get_guest_network', { vmid }),
    call('list_storage'),
    call('list_storage_content'),
    call('list_backup_jobs'),
    call('check_backup_coverage'),
    call('list_recent_tasks'),
    call('get_task', { upid }),
    call('get_incident_timeline'),
    call('get_firewall_rules'),
    call('explain_firewall_path', { source: '192.0.2.7', vmid, port: 22 }),
    call('get_metrics', { vmid }),
    call('check_capacity'),
    call('get_ha_status'),
    call('list_replication'),
    call('review_access'),
    call('check_token_access'),
    call('get_node_log', { node }),
    call('get_ceph_status'),
    call('list_ceph_osds'),
    call('get_sdn'),
    call('list_updates'),
    call('list_certificates'),
    call('get_cluster_config'),
    call('list_hardware'),
    call('list_nodes', { fields: NODE_FIELDS }, 'list_nodes fields=sockets,…'),
    call('list_storage_content', { unused: true }, 'list_storage_content unused=true'),
    call('check_backup_coverage', { since: '30d' }, 'check_backup_coverage since=30d'),
    call('review_access', { list: 'logins' }, 'review_access list=logins'),
  ];
}
