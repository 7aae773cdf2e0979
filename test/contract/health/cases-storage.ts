import { forecastStorages } from '../../../src/models/metrics/forecast.ts';
import type { Storage } from '../../../src/pve/storage/read-storage.ts';
import {
  config,
  DAY,
  definition,
  detail,
  details,
  GIB,
  type GivenFacts,
  guest,
  node,
  replication,
  storage,
} from '../../support/health-facts.ts';
import type { Cases } from './case.ts';
import { withFurtherFaults } from './further-faults.ts';

const thin = (part: { used?: number; metadataUsed?: number; name?: string }) => ({
  thinPools: new Map([
    [
      'n1',
      [{ name: 'pve/data', size: 100 * GIB, used: 10 * GIB, metadataSize: 100, metadataUsed: 10, created: undefined, ...part }],
    ],
  ]),
});
const thinStore = definition('local-lvm', { plugin: 'lvmthin', shared: false, vgname: 'pve', thinpool: 'data' });
const tightTank = storage('tank', { nodes: ['n2'], used: 9 * GIB, total: 10 * GIB });
const onN3 = (part: Parameters<typeof thin>[0]) => new Map([['n3', thin(part).thinPools.get('n1') ?? []]]);

const root = { used: 10 * GIB, total: 100 * GIB };
const nodes = [node('n1'), node('n2')];

/** A directory with each node's figures, by default those of n1's root file system. */
function directory(place: string, part: Partial<Storage> = {}, figures: Readonly<Record<string, typeof root>> = { n1: root }) {
  const row = { storage: 'dir', plugin: 'dir', status: 'available', shared: false, content: [] } as const;
  const reports = Object.entries(figures).map(([name, use]) => ({ ...row, node: name, ...use }));
  return storage('dir', {
    plugin: 'dir',
    shared: reports.length > 1,
    nodes: Object.keys(figures),
    place,
    reports,
    ...figures['n1'],
    ...part,
  });
}

/** The forecast for a storage that has grown steadily for a month and has 20 GiB left. */
function growing(of: Storage, gibPerDay: number) {
  const points = Array.from({ length: 30 }, (_, day) => ({
    time: day * DAY,
    values: new Map([['used', day * gibPerDay * GIB]]),
  }));
  return forecastStorages([{ storage: of, points }], new Map([[of, 20 * GIB]]));
}

/** Guest 100 runs on n1 with one disk, and the given volumes lie on the local storage `tank` of a node. */
function holding(on: string, ...names: readonly string[]): GivenFacts {
  const all = names.map((name) => ({
    volid: `tank:${name}`,
    vmid: Number(name.split('-')[1]),
    size: GIB,
    storage: 'tank',
    node: on,
  }));
  return {
    volumes: { all, of: () => [], has: () => undefined },
    details: details(detail(guest(100), { scsi0: 'tank:vm-100-disk-0', scsi1: 'tank:vm-900-disk-0' })),
    fullScan: true,
    allGuests: [guest(100)],
    definitions: [],
    storages: [],
    replicas: { jobs: [], clockOffset: 0 },
  };
}

const firstFaults: Cases = {
  'PVE-S01': {
    repaired: { storages: [storage('nfs')] },
    fires: {
      storages: [
        storage('nfs', { state: 'inactive' }),
        storage('pbs', { state: 'inactive', content: ['backup'] }),
        storage('local', { state: 'inactive', shared: false, nodes: ['n2'] }),
        storage('unused', { state: 'inactive', shared: false, nodes: ['n3'] }),
      ],
      allGuests: [guest(100), guest(200, { node: 'n2' })],
      storageMap: {
        inventory: { nodes, guests: [], storages: [] },
        definitions: [],
        configs: [{ guest: guest(200, { node: 'n2' }), config: config('qemu', { scsi0: 'local:200/a.raw' }) }],
      },
    },
    on: ['n2/local', 'n3/unused:warning', 'nfs', 'pbs:warning'],
    near: [{ storages: [storage('a'), storage('b', { state: 'disabled' }), storage('c', { state: 'unknown' })] }],
  },
  'PVE-S02': {
    fires: { storages: [storage('nfs', { unreachableFrom: ['n2'] })] },
    on: ['nfs'],
    second: { storages: [storage('nfs', { unreachableFrom: ['n2', 'n3'] })] },
    near: [{ storages: [storage('nfs')] }],
  },
  'PVE-S03': {
    fires: {
      storages: [
        ...['a', 'fast', 'reserved'].map((name) => storage(name, { used: 86 * GIB })),
        storage('b', { used: 96 * GIB }),
        storage('thick', { plugin: 'lvm', used: 97 * GIB }),
      ],
      nodes,
      fillings: [
        ...growing(storage('fast', { used: 86 * GIB }), 4),
        { storage: storage('reserved'), free: 0, forecast: undefined },
      ],
    },
    on: ['a:warning', 'b', 'fast', 'reserved', 'thick:info'],
    near: [
      {
        storages: [
          storage('a', { used: 84 * GIB }),
          storage('b', { used: undefined, total: undefined }),
          storage('c', { used: 99 * GIB, state: 'inactive' }),
          // `local` is on the root file system, whose usage is already checked for the node.
          storage('local', { plugin: 'dir', shared: false, used: 99 * GIB, total: 100 * GIB }),
        ],
        nodes: [node('n1', { disk: 99 * GIB, maxDisk: 100 * GIB })],
      },
    ],
  },
  'PVE-S04': {
    fires: { definitions: [definition('a', { nodes: ['n9'] }), definition('b', { nodes: ['n1', 'n9'] })], nodes: [node('n1')] },
    on: ['a', 'b:info'],
    near: [{ definitions: [definition('a', { nodes: ['n1'] }), definition('b')], nodes: [node('n1')] }],
  },
  'PVE-S05': { fires: thin({ metadataUsed: 85 }), on: ['n1 pve/data:warning'], near: [thin({ metadataUsed: 70 })] },
  'PVE-S06': {
    fires: { ...thin({ used: 96 * GIB }), allStorages: [] },
    on: ['n1 pve/data'],
    near: [
      { ...thin({ used: 96 * GIB }), allStorages: [thinStore] },
      { ...thin({}), allStorages: [] },
    ],
  },
  'PVE-S07': {
    fires: {
      thinPools: new Map([...thin({ used: 90 * GIB }).thinPools, ['n2', thin({ used: 60 * GIB }).thinPools.get('n1') ?? []]]),
      definitions: [thinStore],
      details: details(
        detail(guest(100), { scsi0: 'local-lvm:vm-100-disk-0,size=160G' }),
        detail(guest(101, { node: 'n2' }), { scsi0: 'local-lvm:vm-101-disk-0,size=160G' }),
      ),
      fullScan: true,
    },
    on: ['n1 pve/data', 'n2 pve/data:info'],
    near: [
      {
        ...thin({}),
        definitions: [thinStore],
        details: details(detail(guest(100), { scsi0: 'local-lvm:vm-100-disk-0,size=140G', scsi1: 'nfs:100/x.raw,size=900G' })),
        fullScan: true,
      },
      {
        ...thin({}),
        definitions: [thinStore],
        details: details(detail(guest(100, { node: 'n2' }), { scsi0: 'local-lvm:vm-100-disk-0,size=900G' })),
        fullScan: true,
      },
    ],
  },
  'PVE-S08': {
    repaired: { fillings: growing(storage('a'), 0.5), storages: [storage('a')], nodes },
    fires: {
      fillings: [
        ...growing(storage('a'), 4),
        ...growing(storage('b', { total: 200 * GIB }), 2),
        { storage: storage('no-room', { total: 400 * GIB }), free: 0, forecast: undefined },
      ],
      nodes,
    },
    on: ['a:warning', 'b:warning', 'no-room'],
    near: [
      { fillings: growing(storage('slow'), 0.5), nodes },
      { fillings: growing(storage('nearly-full', { used: 90 * GIB }), 4), nodes },
    ],
  },
  'PVE-S09': {
    repaired: { storages: [directory('/mnt/usb', { storage: 'usb' }, { n1: { ...root, total: 900 * GIB } })], nodes },
    fires: {
      storages: [
        directory('/mnt/usb', { storage: 'usb' }),
        directory('/mnt/nas', {}, { n1: { used: GIB, total: 900 * GIB }, n2: root }),
      ],
      nodes,
    },
    on: ['n1/usb:warning', 'n2/dir'],
    near: [
      { storages: [directory('/var/lib/vz')], nodes },
      { storages: [directory('/mnt/usb', { mountPoint: '/mnt/usb' })], nodes },
      { storages: [directory('/mnt/usb', {}, { n1: { ...root, total: 900 * GIB } })], nodes },
    ],
  },
  'PVE-S10': {
    fires: {
      storages: [
        directory('/mnt/data', {}, { n1: { used: GIB, total: 900 * GIB }, n2: { used: 400 * GIB, total: 900 * GIB } }),
        directory('/var/lib/vz', { storage: 'local' }, { n1: root, n2: root }),
      ],
      nodes,
    },
    on: ['dir', 'local'],
    near: [
      {
        storages: [directory('/mnt/data', {}, { n1: { used: GIB, total: 900 * GIB }, n2: { used: 2 * GIB, total: 900 * GIB } })],
        nodes,
      },
    ],
  },
  'PVE-S11': {
    repaired: { ...holding('n2'), storages: [tightTank] },
    fires: { ...holding('n2', 'vm-100-disk-0'), storages: [tightTank] },
    on: ['n2/tank'],
    second: { ...holding('n2', 'vm-100-disk-0', 'vm-100-disk-1'), storages: [tightTank] },
    near: [
      holding('n1', 'vm-100-disk-0', 'vm-900-disk-0', 'vm-100-state-before', 'vm-100-fleece-0', 'vm-9999-pvc-1f2e'),
      { ...holding('n2', 'vm-100-disk-0'), replicas: { jobs: [replication('100-0')], clockOffset: 0 } },
      { ...holding('n2', 'vm-100-disk-0'), replicas: undefined },
      { ...holding('n2', 'vm-100-disk-0'), allGuests: [guest(100, { lock: 'migrate' })] },
      { ...holding('n1', 'vm-100-disk-7'), running: [{ type: 'qmmove', id: '100' }] },
      // The configuration of guest 101 wasn't read, and it may list the volume.
      { ...holding('n1', 'vm-555-disk-0'), allGuests: [guest(100), guest(101)] },
    ],
  },
};

export const cases = withFurtherFaults(firstFaults, {
  'PVE-S01': { storages: [storage('local', { state: 'inactive', shared: false, nodes: ['n3'] })] },
  'PVE-S03': { storages: [storage('c', { used: 90 * GIB })] },
  'PVE-S04': { definitions: [definition('c', { nodes: ['n9'] })] },
  'PVE-S05': { thinPools: onN3({ metadataUsed: 85 }) },
  'PVE-S06': { thinPools: onN3({ used: 96 * GIB }) },
  'PVE-S07': {
    thinPools: onN3({ used: 90 * GIB }),
    details: details(detail(guest(102, { node: 'n3' }), { scsi0: 'local-lvm:vm-102-disk-0,size=160G' })),
  },
  'PVE-S08': { fillings: growing(storage('c', { total: 300 * GIB }), 2) },
  'PVE-S09': { storages: [directory('/mnt/usb', { storage: 'usb' }, { n2: root })] },
  'PVE-S10': { storages: [directory('/srv', { storage: 'srv' }, { n1: root, n2: root })] },
});
