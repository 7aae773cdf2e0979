import { describe, expect, test } from 'vitest';
import { guestOf } from '../../../test/support/guest-of.ts';
import { modelFrom, type SmallCluster } from '../../../test/support/small-cluster.ts';
import { parseBackupJobs } from '../../pve/backups/read-jobs.ts';
import { type GuestConfig, parseGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { parseHaGroups, parseHaRules, parseHaStatus } from '../../pve/ha/read-ha.ts';
import { parseReplicationRow } from '../../pve/ha/read-replication.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { parseMappings } from '../../pve/nodes/read-mappings.ts';
import { parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { parseSdnObjects } from '../../pve/sdn/read-sdn.ts';
import { parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { dependentGuest } from './dependent-guests.ts';
import { type Dependent, dependentObjects } from './impact.ts';
import { impactNext, impactNotes } from './impact-notes.ts';
import { predictNodeLoss } from './node-loss.ts';
import { type ImpactFacts, parseTarget } from './read-impact-facts.ts';

const inventory = parseInventory([
  { type: 'node', node: 'n1', status: 'online' },
  { type: 'node', node: 'n2', status: 'online' },
  { type: 'node', node: 'n3', status: 'offline' },
  { type: 'storage', storage: 'nas', node: 'n1', status: 'available', shared: 1 },
  { type: 'storage', storage: 'nas', node: 'n2', status: 'unknown', shared: 1 },
  { type: 'storage', storage: 'lvm', node: 'n1', status: 'available' },
  { type: 'storage', storage: 'lvm', node: 'n2', status: 'available' },
]);
const storages = parseStorageDefinitions([
  { storage: 'nas', type: 'nfs', content: 'images,backup', path: '/mnt/pve/nas' },
  { storage: 'lvm', type: 'lvmthin', content: 'images' },
  { storage: 'only', type: 'zfspool', nodes: 'n1' },
]);

const facts = (on: string, rest: Partial<ImpactFacts> = {}): ImpactFacts => ({
  target: parseTarget(on),
  inventory,
  storages,
  ...rest,
});
const vm = (config: Record<string, unknown>): GuestConfig => parseGuestConfig(config, 'qemu');
const ct = (config: Record<string, unknown>): GuestConfig => parseGuestConfig(config, 'lxc');
const effect = (on: ImpactFacts, guest: Partial<Guest>, config?: GuestConfig): string | undefined => {
  const all = { ...guestOf(), ...guest, ...(config === undefined ? {} : { type: config.type }) };
  return dependentGuest(on, all, config)?.effect;
};

describe('a storage', () => {
  const nas = facts('storage:nas');
  const stopped = { status: 'stopped' };
  test.each<[string, Partial<Guest>, GuestConfig, string | undefined]>([
    ['boot disk', {}, vm({ boot: 'order=scsi0', scsi0: 'nas:100/a.raw,size=8G' }), 'would stop working: no boot disk'],
    ['second disk', {}, vm({ boot: 'order=scsi0', scsi0: 'lvm:a', scsi1: 'nas:100/b.raw' }), 'would get I/O errors on scsi1'],
    ['root file system', {}, ct({ rootfs: 'nas:subvol' }), 'would stop working: no root file system'],
    ['mount point', {}, ct({ rootfs: 'lvm:a', mp0: 'nas:b,mp=/srv' }), 'would get I/O errors on mp0'],
    ['a directory on it', {}, ct({ rootfs: 'lvm:a', mp0: '/mnt/pve/nas/scans,mp=/srv' }), 'would get I/O errors on mp0'],
    ['a directory with a similar path', {}, ct({ rootfs: 'lvm:a', mp0: '/mnt/pve/nas2/scans,mp=/srv' }), undefined],
    ['EFI variables', {}, vm({ scsi0: 'lvm:a', efidisk0: 'nas:e' }), 'would get I/O errors on efidisk0'],
    ['not running', stopped, vm({ scsi0: 'nas:100/a.raw' }), 'would fail to start'],
    [
      'template',
      { ...stopped, template: true },
      vm({ scsi0: 'nas:base-100-disk-0' }),
      'the template and its linked clones would be lost',
    ],
    [
      'ISO, running',
      {},
      vm({ scsi0: 'lvm:a', ide2: 'nas:iso/x.iso,media=cdrom' }),
      'would keep running, but would fail to restart without the image in ide2',
    ],
    [
      'ISO, stopped',
      stopped,
      vm({ scsi0: 'lvm:a', ide2: 'nas:iso/x.iso,media=cdrom' }),
      'would fail to start without the image in ide2',
    ],
    [
      'snippet',
      {},
      vm({ scsi0: 'lvm:a', hookscript: 'nas:snippets/h.pl' }),
      'would keep running, but would fail to restart without its hookscript file',
    ],
    [
      'hibernation state',
      stopped,
      vm({ scsi0: 'lvm:a', vmstate: 'nas:s' }),
      'would lose its hibernation state and boot from scratch',
    ],
    ['unused volume', {}, vm({ scsi0: 'lvm:a', unused0: 'nas:u' }), 'would only lose an unused volume'],
    ['nothing on it', {}, vm({ scsi0: 'lvm:a', ide2: 'none,media=cdrom' }), undefined],
    ['a storage with a similar name', {}, vm({ scsi0: 'nas2:a' }), undefined],
  ])('%s', (_name, guest, config, expected) => {
    expect(effect(nas, guest, config)).toBe(expected);
  });

  test('shows how each guest uses the storage, with sizes', () => {
    const config = vm({ scsi0: 'nas:a,size=8G', ide2: 'nas:iso/x.iso,media=cdrom', unused0: 'nas:u' });
    expect(dependentGuest(nas, guestOf(), config)?.why).toEqual(['scsi0 (8 GiB)', 'ide2: x.iso mounted', 'unused0, not in use']);
  });

  test('lists backup jobs that write to it, and marks disabled ones', () => {
    const jobs = parseBackupJobs([
      { id: 'a', storage: 'nas', enabled: 1 },
      { id: 'b', storage: 'nas', enabled: '0' },
      { id: 'c', storage: 'other' },
    ]);
    expect(dependentObjects({ ...nas, jobs }).map((d) => [d.id, d.status, d.effect])).toEqual([
      ['a', 'enabled', 'the job would fail'],
      ['b', 'disabled', 'no effect: the job is disabled'],
    ]);
    expect(dependentObjects(nas)).toEqual([]);
  });

  test("notes which nodes can't reach the storage, and whether it is node-local", () => {
    expect(impactNotes(nas)).toMatchInlineSnapshot(`
      [
        "Storage nas can't be reached from n2 now: guests there that use it are already affected.",
      ]
    `);
    expect(impactNext(nas).map(String)).toMatchInlineSnapshot(`
      [
        "list_storage_content storage=nas content=backup lists the backups on it",
      ]
    `);
    expect(impactNotes(facts('storage:lvm'))).toMatchInlineSnapshot(`
      [
        "Each node has its own "lvm" storage; a failure on one node affects only the guests there.",
      ]
    `);
  });
});

describe('a node', () => {
  const ha = {
    status: parseHaStatus([{ id: 'service:vm:100', type: 'service', sid: 'vm:100', state: 'started', node: 'n1', group: 'g' }]),
    rules: parseHaRules([
      { rule: 'pinned', type: 'node-affinity', nodes: 'n1', resources: 'vm:102', strict: 1 },
      { rule: 'off', type: 'node-affinity', nodes: 'n1', resources: 'vm:103', strict: 1, disable: 1 },
      { rule: 'prefers', type: 'node-affinity', nodes: 'n1:2,n2:1', resources: 'vm:100' },
      { rule: 'elsewhere', type: 'node-affinity', nodes: 'n2', resources: 'vm:104', strict: 1 },
    ]),
    groups: undefined,
    placement: 'rules' as const,
  };
  const replication = [
    { id: '101-0', guest: 101, source: 'n1', target: 'n2', last_sync: 1 },
    { id: '107-0', guest: 107, source: 'n1', target: 'n2', last_sync: 0 },
    { id: '105-0', guest: 105, source: 'n2', target: 'n1', last_sync: 1 },
    { id: '106-0', guest: 106, source: 'n2', target: 'n1', disable: 1 },
    { id: '108-0', guest: 108, source: 'n2', target: 'n1', last_sync: 0 },
  ].flatMap(parseReplicationRow);
  const n1 = facts('node:n1', { ha, replication });
  test('lists jobs, rules, replication and resources unique to this node', () => {
    const all = dependentObjects({
      ...n1,
      jobs: parseBackupJobs([{ id: 'j', node: 'n1' }, { id: 'k' }]),
      mappings: parseMappings(
        [
          { id: 'gpu', map: ['node=n1,path=0000:01:00.0'] },
          { id: 'both', map: ['node=n1', 'node=n2'] },
        ],
        'pci',
      ),
      zones: parseSdnObjects(
        [
          { zone: 'z', type: 'simple', nodes: 'n1' },
          { zone: 'everywhere', type: 'simple' },
        ],
        'zone',
      ),
    });
    expect(all.map((d) => `${d.kind} ${d.id}: ${d.effect}`)).toMatchInlineSnapshot(`
      [
        "HA rule off: no effect: the rule is disabled",
        "HA rule pinned: its resources would have no node to run on",
        "HA rule prefers: would lose one of its nodes, leaving n2",
        "backup job j: the job would not run",
        "mapping gpu: guests that use it would be unable to start on any node",
        "replication 105-0: replication would stop, and the replica would be unavailable",
        "replication 106-0: no effect: the job is disabled",
        "replication 108-0: no effect: the job has never succeeded",
        "storage only: its contents would be unavailable",
        "zone z: its VNets exist only here",
      ]
    `);
  });

  test('lists the HA groups that include it', () => {
    const groups = parseHaGroups([
      { group: 'both', nodes: 'n1:2,n2:1' },
      { group: 'elsewhere', nodes: 'n2' },
      { group: 'pinned', nodes: 'n1', restricted: 1 },
      { group: 'prefers', nodes: 'n1' },
    ]);
    const rows = dependentObjects(facts('node:n1', { storages: [], ha: { ...ha, rules: [], groups } }));
    expect(rows.map(({ id, effect }) => [id, effect])).toEqual([
      ['both', 'would lose one of its nodes, leaving n2'],
      ['pinned', 'its resources would have no node to run on'],
      ['prefers', 'would lose its preferred node'],
    ]);
  });

  test("a single node's storages aren't listed as unique to it", () => {
    const single = parseInventory([{ type: 'node', node: 'n1', status: 'online' }]);
    expect(dependentObjects(facts('node:n1', { inventory: single }))).toEqual([]);
  });

  const notes = (nodes: NonNullable<SmallCluster['nodes']>) =>
    impactNotes({ ...n1, loss: predictNodeLoss(modelFrom({ nodes }), 'n1') });
  test('reports whether the cluster stays quorate, and who is fenced if not', () => {
    expect(notes({ n1: {}, n2: {}, n3: {} })).toMatchInlineSnapshot(`
      [
        "Without n1 the cluster would have 2 of 3 votes (2 needed): it would keep quorum.",
      ]
    `);
    expect(notes({ n1: {}, n2: { lrm: 'active' }, n3: { offline: true } })).toEqual([
      expect.stringMatching(/^Without n1 the cluster would have 1 of 3 votes \(2 needed\): it would lose quorum/),
      'HA would then also fence n2, stopping all guests there.',
    ]);
    expect(notes({ n1: { offline: true }, n2: {}, n3: {} })).toMatchInlineSnapshot(`
      [
        "n1 is currently offline, so its guests are already affected.",
      ]
    `);
  });
});

describe('networks', () => {
  const zones = parseSdnObjects(
    [
      { zone: 'campus', type: 'vlan', bridge: 'vmbr0' },
      { zone: 'tunnel', type: 'vxlan' },
    ],
    'zone',
  );
  const vnets = parseSdnObjects(
    [
      { vnet: 'office', zone: 'campus', tag: 20 },
      { vnet: 'far', zone: 'tunnel', tag: 20 },
    ],
    'vnet',
  );
  const networks = [
    {
      node: 'n1',
      interfaces: parseInterfaces([
        { iface: 'vmbr0', type: 'bridge', cidr: '10.0.0.1/24' },
        { iface: 'vmbr0.20', type: 'vlan', 'vlan-id': '20', 'vlan-raw-device': 'vmbr0', cidr: '10.2.0.1/24' },
        { iface: 'eno1', type: 'eth' },
      ]),
    },
  ];
  const rest = { zones, vnets, networks, allBridgesVisible: true };
  const why = (on: string, config: GuestConfig, guest: Partial<Guest> = {}): readonly string[] | undefined => {
    const found: Dependent | undefined = dependentGuest(facts(on, rest), { ...guestOf(), ...guest }, config);
    return found === undefined ? undefined : [...found.why, found.effect];
  };
  test.each<[string, string, GuestConfig, readonly string[] | undefined]>([
    ['the only interface', 'bridge:vmbr0', vm({ net0: 'virtio=A,bridge=vmbr0' }), ['net0', 'would lose network access']],
    [
      'one of two interfaces',
      'bridge:vmbr0',
      vm({ net0: 'virtio=A,bridge=vmbr0,tag=5', net1: 'virtio=B,bridge=vmbr1' }),
      ['net0 VLAN 5', 'would lose net0 but keep net1'],
    ],
    [
      'a link that is down',
      'bridge:vmbr0',
      vm({ net0: 'virtio=A,bridge=vmbr0,link_down=1' }),
      ['net0 (link down)', 'no effect: link down'],
    ],
    [
      'a VNet that uses the bridge',
      'bridge:vmbr0',
      ct({ net0: 'name=eth0,bridge=office' }),
      ['net0 via VNet office', 'would lose network access'],
    ],
    ['a VNet in a VXLAN zone', 'bridge:vmbr0', vm({ net0: 'virtio=A,bridge=far' }), undefined],
    ['the VNet itself', 'vnet:far', vm({ net0: 'virtio=A,bridge=far' }), ['net0', 'would lose network access']],
    [
      'a VLAN used via a tag',
      'vlan:20',
      vm({ net0: 'virtio=A,bridge=vmbr0,tag=20' }),
      ['net0 on vmbr0', 'would lose network access'],
    ],
    [
      'a VLAN used via a VNet',
      'vlan:20',
      vm({ net0: 'virtio=A,bridge=office' }),
      ['net0 via VNet office', 'would lose network access'],
    ],
    ['a VXLAN with the same number', 'vlan:20', vm({ net0: 'virtio=A,bridge=far' }), undefined],
    [
      'a trunk',
      'vlan:20',
      vm({ net0: 'virtio=A,bridge=vmbr0,trunks=10;15-25' }),
      ['net0 (trunk) on vmbr0', 'would lose network access'],
    ],
    ['another bridge', 'bridge:vmbr0', vm({ net0: 'virtio=A,bridge=vmbr01' }), undefined],
  ])('%s', (_name, on, config, expected) => {
    expect(why(on, config)).toEqual(expected);
  });
  test("a stopped guest can't start without its bridge", () => {
    const config = vm({ net0: 'virtio=A,bridge=vmbr0,tag=20' });
    expect(why('bridge:vmbr0', config, { status: 'stopped' })?.at(-1)).toMatchInlineSnapshot(`"would fail to start"`);
    expect(why('vlan:20', config, { status: 'stopped' })?.at(-1)).toBe('no immediate effect');
  });
  test('lists affected node addresses, zones and VNets', () => {
    const objects = (on: string) =>
      dependentObjects(facts(on, { ...rest, memberIps: new Map([['n1', '10.0.0.1']]) })).map(
        (d) => `${d.kind} ${d.id}: ${d.why.join()}: ${d.effect}`,
      );
    expect(objects('bridge:vmbr0')).toMatchInlineSnapshot(`
      [
        "node n1: vmbr0: 10.0.0.1/24,vmbr0.20: 10.2.0.1/24: would lose its cluster address",
        "zone campus: uses this bridge: would cut off VNet "office"",
      ]
    `);
    expect(objects('vlan:20')).toMatchInlineSnapshot(`
      [
        "node n1: vmbr0.20: 10.2.0.1/24: would lose this address",
        "vnet office: uses this VLAN in zone campus: would stop carrying traffic",
      ]
    `);
    expect(objects('bridge:vmbr9')).toEqual([]);
  });
  test('lists the nodes that have the bridge', () => {
    expect(impactNotes(facts('bridge:vmbr0', rest))[0]).toContain('is a bridge on n1');
    expect(impactNotes(facts('bridge:vmbr9', rest))).toEqual(['No bridge vmbr9 on n1.']);
    // Bridges are hidden from tokens without SDN.Audit, so a missing bridge isn't reported.
    expect(impactNotes(facts('bridge:vmbr9', { ...rest, allBridgesVisible: false }))).toEqual([]);
  });
});

describe('a mapping', () => {
  const gpu = facts('mapping:gpu', { mappings: parseMappings([{ id: 'gpu', map: ['node=n2', 'node=n1'] }], 'pci') });
  test.each<[string, Partial<Guest>, GuestConfig, string | undefined]>([
    ['running', {}, vm({ hostpci0: 'mapping=gpu,pcie=1' }), 'would lose hostpci0 and fail to restart'],
    ['stopped', { status: 'stopped' }, vm({ usb0: 'mapping=gpu' }), 'would fail to start'],
    ['a directory', {}, vm({ virtiofs0: 'dirid=gpu,cache=auto' }), 'would lose virtiofs0 and fail to restart'],
    [
      'a directory without the dirid= prefix',
      {},
      vm({ virtiofs0: 'gpu,cache=auto' }),
      'would lose virtiofs0 and fail to restart',
    ],
    ['another mapping', {}, vm({ hostpci0: 'mapping=gpu2' }), undefined],
    ['a device passed through by address', {}, vm({ hostpci0: '0000:01:00.0' }), undefined],
  ])('%s', (_name, guest, config, expected) => {
    expect(effect(gpu, guest, config)).toBe(expected);
  });
  test('lists the nodes on which the mapping is defined', () => {
    expect(impactNotes(gpu)).toMatchInlineSnapshot(`
      [
        "Mapping gpu is defined on n1 and n2.",
      ]
    `);
    expect(impactNotes(facts('mapping:gpu'))).toEqual([]);
    expect(dependentGuest(gpu, guestOf(), undefined)).toBeUndefined();
  });
});
