import { createWorld } from 'fake-proxmox/world/create-world.ts';
import type { DemoGuest, DemoTask, DemoWorld } from 'fake-proxmox/world/types.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import { clusterTools } from './cluster-tools.ts';
import { spread } from './spread.ts';

export type Args = Readonly<Record<string, unknown>>;

/**
 * Example arguments for calling each tool on the demo cluster, used by the suites that cover all tools (contract, canary, faults,
 * clients, fuzz). test/contract/sweep/every-call.slow.test.ts fails if a tool has no entry.
 *
 * An entry lists the objects that the tool can query; `everyCall` varies the enums, booleans and sections.
 */
export type Examples = Readonly<Record<string, readonly Args[]>>;

/** The example arguments for one data set. */
export function examplesFor(world: DemoWorld): Examples {
  const whole: Args[] = [{}];
  const nodes = world.nodes.map(({ node }): Args => ({ node }));
  const guests = [...world.guests.values()];
  const vmids = guests.map(({ vmid }): Args => ({ vmid }));
  const containers = guests.filter(({ type }) => type === 'lxc').map(({ vmid }): Args => ({ vmid }));
  const namingSets = vmids.filter(({ vmid }) =>
    world.areas.firewall.guest(Number(vmid)).rules.some(({ source }) => String(source).startsWith('+dc/')),
  );
  const snapshots = guests.flatMap(({ vmid, detail }) => detail.snapshots.map(({ name }): Args => ({ vmid, snapshot: name })));
  const named = uniqueNames(guests).slice(0, 2);
  const byName = named.map((name): Args => ({ name }));
  const storages = world.storages.map(({ storage }): Args => ({ storage }));
  const upids = taskVariety(world).map(({ upid }): Args => ({ upid }));
  const pools = world.pools.map(({ poolid }): Args => ({ pool: poolid }));
  const vnets = world.areas.sdn.vnets.map(({ id }): Args => ({ scope: 'vnet', vnet: id }));
  const [guest] = guests;
  const tag = guests.find(({ tags }) => tags !== undefined)?.tags?.split(';')[0];

  const addresses = searchable(guests);
  const disks = world.nodes.flatMap(({ node }) =>
    world
      .disks(node)
      .disks.filter(({ health }, index) => index === 0 || health === 'FAILED!')
      .map(({ devpath }) => ({ node, devpath })),
  );
  const withTwoNics = guests.filter(({ type, detail }) => type === 'lxc' && 'net1' in detail.config);

  return {
    get_cluster_overview: whole,
    search_inventory: [
      ...[...named, ...addresses, tag ?? '1', String(guest?.vmid ?? 1)].map((query): Args => ({ query })),
      ...[...named, ...addresses].map((query): Args => ({ query, deep: true })),
      ...['10.20.0.0/24', 'vlan 20'].map((query): Args => ({ query })),
      ...dependedOn(world).map((depends_on): Args => ({ depends_on })),
    ],
    check_health: [...whole, ...nodes.slice(0, 1), ...vmids.slice(0, 1), { deep: true }, { ignored: true }],
    list_pools: [...whole, ...pools],
    list_nodes: [
      ...whole,
      { fields: ['node', 'version', 'kernel'] },
      { fields: 'sockets physical_cores cpu_model subscription subscription_ends address gateway dns timezone'.split(' ') },
    ],
    list_node_disks: [
      ...nodes,
      ...disks.map(({ node, devpath }): Args => ({ node, smart: devpath, health: true })),
      { health: true },
    ],
    get_metrics: [
      ...nodes,
      ...spread(vmids, 6),
      ...spread(storages, 3),
      ...[...nodes, ...containers.slice(0, 1)].map((args) => ({ ...args, series: ['all'], points: true })),
      ...world.nodes.flatMap(({ node }) => storages.slice(0, 2).map((args) => ({ ...args, node }))),
    ],
    get_ha_status: whole,
    list_replication: [...whole, ...nodes, ...world.areas.replication.jobs.map(({ id }): Args => ({ job: id }))],
    get_node_status: [
      ...nodes,
      ...nodes.map((args) => ({ ...args, sections: ['versions', 'subscription'] })),
      ...nodes.map((args) => ({ ...args, sections: ['reboot'] })),
    ],
    list_node_network: [{}, ...nodes],
    list_guests: [
      ...whole,
      ...nodes,
      ...pools,
      ...(tag === undefined ? [] : [{ tag }]),
      { query: named[0] ?? '1' },
      { fields: ['vmid', 'storages'] },
      { where: ['os~debian', 'memory>=1G'] },
      { by: 'tags', fields: ['disk_size', 'mem_used', 'cpus_used'] },
      { fields: 'ip mac bridge vlan gateway nic_model firewall os kernel hostname agent cpu_type vcpus'.split(' ') },
      { fields: ['cpus_used_30d', 'mem_used_30d'], limit: 3 },
      {
        fields: 'disks disk_size iso clone_of created stopped_since notes snapshots last_backup backup_state backup_source'.split(
          ' ',
        ),
      },
      { fields: 'args cipassword cicustom env hookscript lxc smbios1 sshkeys'.split(' ') },
      { list: 'disks' },
      { list: 'nics' },
      { sort: 'disk' },
    ],
    get_guest: [
      ...vmids,
      ...byName,
      ...spread(vmids, 6).map((args) => ({ ...args, sections: ['agent', 'backups'] })),
      ...vmids.map((args) => ({ ...args, sections: ['agent', 'snapshots', 'migration'] })),
      ...containers.slice(0, 3).map((args) => ({ ...args, sections: ['disks'] })),
      { vmid: vmids.slice(0, 3).map((args) => args['vmid']) },
    ],
    get_guest_config: [
      ...vmids,
      ...snapshots,
      ...containers.slice(0, 1).map((args) => ({ ...args, snapshot: 'not-there' })),
      ...vmids.map((args) => ({ ...args, notes: true })),
      ...[...vmids, ...snapshots].map((args) => ({ ...args, raw: true, notes: true })),
      { vmid: vmids.slice(0, 3).map((args) => args['vmid']), raw: true },
      ...byName,
    ],
    get_guest_status: [...vmids, ...byName],
    list_snapshots: [...vmids, ...byName, {}],
    get_guest_network: [...vmids, ...byName],
    list_storage: [...whole, ...nodes],
    list_storage_content: [
      ...storages,
      ...world.nodes.flatMap(({ node }) => storages.map((args) => ({ ...args, node }))),
      ...(guest === undefined ? [] : storages.map((args) => ({ ...args, vmid: guest.vmid, content: 'backup' }))),
      ...whole,
      { content: 'iso' },
      { unused: true },
      // Backups are summarised per guest only if there is no limit.
      { content: 'backup', limit: undefined },
    ],
    list_backup_jobs: whole,
    check_backup_coverage: [
      ...whole,
      ...pools.slice(0, 1),
      ...vmids.slice(0, 2),
      { state: 'stale' },
      { max_age: '2d' },
      { since: '30d' },
      { fields: ['vmid', 'days', 'reason'] },
    ],
    get_firewall_rules: [
      ...whole,
      { scope: 'cluster' },
      ...nodes.map((args) => ({ ...args, scope: 'node' })),
      ...vmids,
      ...vnets,
    ],
    list_recent_tasks: [
      ...whole,
      ...nodes,
      { since: '7d', until: '1h' },
      { type: 'vzdump' },
      { user: 'root@pam' },
      ...(guest === undefined ? [] : [{ vmid: guest.vmid }]),
    ],
    get_task: upids,
    check_token_access: whole,
    explain_firewall_path: [
      ...vmids
        .slice(0, 4)
        .flatMap((args): Args[] => [
          { ...args, source: '203.0.113.7', port: 443 },
          { ...args, source: 'any', protocol: 'icmp' },
          ...(args === vmids[1] ? [] : [{ ...args, source: String(vmids[1]?.['vmid'] ?? 'any'), port: 22 }]),
        ]),
      ...withTwoNics.map(({ vmid }) => ({ vmid, source: String(vmids[1]?.['vmid'] ?? 'any'), port: 22 })),
      ...[...containers.slice(0, 1), ...namingSets].map((args) => ({ ...args, source: '10.20.0.9', protocol: 'tcp', port: 22 })),
    ],
    check_capacity: [...whole, ...nodes, { deep: true }, ...storages.slice(0, 1), { memory: '16G', disk: '200G' }],
    review_access: [
      ...whole,
      { on: '/' },
      { user: 'root@pam' },
      ...world.acl
        .filter(({ path, type }) => path.startsWith('/pool/') && type === 'user')
        .map(({ ugid }): Args => ({ user: ugid })),
      ...vmids.slice(0, 3).map((args): Args => ({ on: String(args['vmid']) })),
      ...storages.slice(0, 2).map((args): Args => ({ on: `/storage/${args['storage']}` })),
      { on: '/', privilege: 'VM.Backup' },
      { list: 'logins' },
    ],
    get_incident_timeline: [...whole, ...nodes, ...vmids.slice(0, 2), ...containers.slice(0, 1), { since: '7d', until: '1h' }],
    get_node_log: [
      ...nodes,
      ...nodes.slice(0, 1).map((args) => ({ ...args, source: 'syslog' })),
      ...spread(vmids, 3),
      ...containers.slice(0, 1).map((args) => ({ ...args, source: 'firewall' })),
    ],
    get_ceph_status: whole,
    list_ceph_osds: [...whole, ...world.areas.ceph.osds.slice(0, 2).map(({ id }): Args => ({ osd: id }))],
    get_sdn: whole,
    list_hardware: [...whole, ...nodes],
    list_updates: [...whole, ...nodes],
    list_certificates: [...whole, ...nodes],
    get_cluster_config: whole,
  };
}

/** Tools that have example arguments. test/contract/sweep/every-call.slow.test.ts reports any that don't. */
export const coveredTools: readonly (readonly [name: string, tool: Tool])[] = ((): (readonly [string, Tool])[] => {
  const lacking = new Set(unmatched(examplesFor(createWorld({}))).tools);
  return clusterTools.filter(({ name }) => !lacking.has(name)).map((tool) => [tool.name, tool]);
})();

/** Returns a tool's example calls, or throws if it has none. */
export function examplesOf(tool: Tool, examples: Examples): readonly Args[] {
  const found = examples[tool.name];
  if (found === undefined || found.length === 0) {
    throw new Error(`${tool.name} has no example arguments: add an entry to test/support/examples.ts`);
  }
  return found;
}

/** Finds tools that have no examples, and examples for tools that don't exist. */
export function unmatched(examples: Examples): { readonly tools: string[]; readonly entries: string[] } {
  const names = new Set(clusterTools.map(({ name }) => name));
  return {
    tools: clusterTools.flatMap(({ name }) => ((examples[name]?.length ?? 0) === 0 ? [name] : [])),
    entries: Object.keys(examples).filter((name) => !names.has(name)),
  };
}

function uniqueNames(guests: readonly DemoGuest[]): string[] {
  const names = guests.flatMap(({ name }) => name ?? []);
  return names.filter((name) => names.filter((other) => other === name).length === 1);
}

/** Picks a guest IP address, MAC address and volume to search for. */
function searchable(guests: readonly DemoGuest[]): string[] {
  const agents = guests.flatMap(({ detail }) => (detail.agent.kind === 'answers' ? (detail.agent.facts.interfaces ?? []) : []));
  const ip = agents.flatMap((nic) => nic['ip-addresses'] ?? []).find((a) => !a['ip-address'].startsWith('127.'))?.['ip-address'];
  const settings = guests.flatMap(({ detail }) => Object.entries(detail.config));
  const nic = settings.find(([key]) => key === 'net0')?.[1];
  const disk = settings.find(([key]) => /^(?:scsi|virtio)0$/.test(key))?.[1];
  const mac = /(?:[0-9A-F]{2}:){5}[0-9A-F]{2}/i.exec(String(nic))?.[0];
  return [ip, mac, disk === undefined ? undefined : String(disk).split(',')[0]].filter((text) => text !== undefined);
}

/** Values for `depends_on`: every node, plus one example of every other dependency type. */
function dependedOn(world: DemoWorld): string[] {
  const named = (kind: string, id: string | undefined): string[] => (id === undefined ? [] : [`${kind}:${id}`]);
  return [
    ...world.nodes.map(({ node }) => `node:${node}`),
    ...named('storage', world.storages[0]?.storage),
    ...named('vnet', world.areas.sdn.vnets[0]?.id),
    ...world.areas.config.mappings.pci.slice(0, 1).map(({ id }) => `mapping:${String(id)}`),
    'bridge:vmbr0',
    'vlan:20',
  ];
}

/** Picks a varied sample of tasks: one for each combination of node, type and result, with and without a log. */
function taskVariety(world: DemoWorld): DemoTask[] {
  const kinds = new Map<string, DemoTask>();
  for (const task of [...world.tasks.values()].flat()) {
    const kind = `${task.node} ${task.type} ${task.status?.replace(/[:\d].*/, '') ?? 'running'} ${task.log() === undefined}`;
    if (!kinds.has(kind)) kinds.set(kind, task);
  }
  return [...kinds.values()];
}
