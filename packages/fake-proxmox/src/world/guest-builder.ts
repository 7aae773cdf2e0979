import { createRandom } from './random.ts';
import type {
  AgentState,
  DemoGuest,
  DemoSnapshot,
  GuestConfig,
  GuestDetail,
  LxcInterface,
  PendingChange,
  PowerState,
} from './types.ts';
import { GIB, KIB, MIB, TIB } from './units.ts';

/** The specification of a guest; its live metrics are derived from its configuration and load. */
export interface GuestSpec {
  readonly vmid: number;
  readonly node: string;
  readonly pool?: string;
  readonly power: PowerState;
  readonly hastate?: string;
  /** The name and tags shown in /cluster/resources, if they differ from the configuration. */
  readonly indexName?: string;
  readonly indexTags?: string;
  /** Seconds since the last start. */
  readonly uptime?: number;
  /** Fraction of the guest's CPUs in use. */
  readonly cpu?: number;
  /** Fraction of the guest's memory in use. */
  readonly memUse?: number;
  /** Fraction of a running container's root file system in use. */
  readonly diskUse?: number;
  readonly config: GuestConfig;
  readonly changes?: Readonly<Record<string, PendingChange>>;
  readonly snapshots?: readonly DemoSnapshot[];
  readonly agent?: AgentState;
  readonly interfaces?: readonly LxcInterface[];
  readonly cloudinitChanges?: Readonly<Record<string, PendingChange>>;
}

/** A guest's CPU, memory and disk capacity. Separate from the configuration, which is built lazily for generated guests. */
export interface GuestCapacity {
  readonly cpus: number;
  readonly maxmem: number;
  readonly maxdisk: number;
  /** The part of `maxdisk` that a container can't write to. */
  readonly diskReserve?: number;
  readonly maxswap: number;
  readonly balloonMin?: number;
}

const OFF: AgentState = { kind: 'off' };
const UNIT: Readonly<Record<string, number>> = { K: KIB, M: MIB, G: GIB, T: TIB };

/** Converts a `size=` value such as `32G` or `931.5G` to bytes; 0 if there is none. */
export function sizeOf(volume: string): number {
  const match = /(?:^|,)size=(\d+(?:\.\d+)?)([KMGT])?/.exec(volume);
  if (!match) return 0;
  return Math.round(Number(match[1]) * (match[2] ? (UNIT[match[2]] ?? 1) : 1));
}

/** Returns the value of `key` as a string, or undefined if it is absent or a list of pairs. */
export function textOf(config: GuestConfig, key: string): string | undefined {
  const value = config[key];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
}

/** Parses a `memory` value such as `2048` or `current=2048`, in MiB. */
function memoryMiB(value: string | undefined, fallback: number): number {
  const digits = value?.match(/(?:^|current=)(\d+)/)?.[1];
  return digits === undefined ? fallback : Number(digits);
}

/** Size of a VM's boot disk in bytes; 0 if it has none. */
function bootDiskBytes(config: GuestConfig): number {
  const first = textOf(config, 'boot')?.match(/order=([a-z]+\d+)/)?.[1] ?? textOf(config, 'bootdisk');
  const keys = first === undefined ? [] : [first];
  for (const key of [...keys, 'scsi0', 'virtio0', 'sata0', 'ide0']) {
    const volume = textOf(config, key);
    if (volume !== undefined && !volume.includes('media=cdrom')) return sizeOf(volume);
  }
  return 0;
}

function qemuFigures(config: GuestConfig, hostCpus: number): GuestCapacity {
  const configured = Number(
    textOf(config, 'vcpus') ?? Number(textOf(config, 'sockets') ?? 1) * Number(textOf(config, 'cores') ?? 1),
  );
  const balloon = Number(textOf(config, 'balloon') ?? 0);
  return {
    cpus: Math.min(configured, hostCpus),
    maxmem: memoryMiB(textOf(config, 'memory'), 512) * MIB,
    maxdisk: bootDiskBytes(config),
    maxswap: 0,
    ...(balloon > 0 ? { balloonMin: balloon * MIB } : {}),
  };
}

/** The bytes that ext4 keeps of a volume, for root and for the kernel. The API counts them as free. */
export function ext4Reserve(volumeBytes: number): number {
  return Math.round(volumeBytes * 0.05 + Math.min(volumeBytes * 0.02, 16 * MIB));
}

function lxcFigures(config: GuestConfig, hostCpus: number): GuestCapacity {
  const rootfs = textOf(config, 'rootfs') ?? '';
  const configured = Number(textOf(config, 'cores') ?? textOf(config, 'cpulimit') ?? 0);
  return {
    cpus: Math.min(configured > 0 ? configured : hostCpus, hostCpus),
    maxmem: memoryMiB(textOf(config, 'memory'), 512) * MIB,
    maxdisk: sizeOf(rootfs),
    diskReserve: rootfs.includes('subvol-') ? 0 : ext4Reserve(sizeOf(rootfs)),
    maxswap: Number(textOf(config, 'swap') ?? 512) * MIB,
  };
}

/** Builds a guest from its specification. `now` is in epoch seconds, and `hostCpus` caps the guest's CPU count. */
export function buildGuest(type: DemoGuest['type'], spec: GuestSpec, now: number, hostCpus: number): DemoGuest {
  const { config } = spec;
  const figures = type === 'qemu' ? qemuFigures(config, hostCpus) : lxcFigures(config, hostCpus);
  const detail: GuestDetail = {
    config,
    changes: new Map(Object.entries(spec.changes ?? {})),
    snapshots: spec.snapshots ?? [],
    agent: spec.agent ?? OFF,
    interfaces: spec.interfaces ?? [],
    cloudinitChanges: new Map(Object.entries(spec.cloudinitChanges ?? {})),
  };
  const name = spec.indexName ?? textOf(config, type === 'qemu' ? 'name' : 'hostname');
  const tags = spec.indexTags ?? textOf(config, 'tags');
  const lock = textOf(config, 'lock');
  return assembleGuest(
    {
      vmid: spec.vmid,
      type,
      node: spec.node,
      ...(name === undefined ? {} : { name }),
      ...(spec.pool === undefined ? {} : { pool: spec.pool }),
      ...(tags === undefined ? {} : { tags }),
      ...(lock === undefined ? {} : { lock }),
      ...(spec.hastate === undefined ? {} : { hastate: spec.hastate }),
      template: Number(textOf(config, 'template') ?? 0) === 1,
      power: spec.power,
    },
    figures,
    {
      uptime: spec.uptime ?? 6 * 86_400 + spec.vmid * 61,
      cpu: spec.cpu ?? 0.04,
      memUse: spec.memUse ?? 0.5,
      diskUse: spec.diskUse ?? 0.3,
    },
    now,
    () => detail,
  );
}

export type GuestIdentity = Pick<
  DemoGuest,
  'vmid' | 'type' | 'node' | 'name' | 'pool' | 'tags' | 'lock' | 'hastate' | 'template' | 'power'
>;

export interface GuestLoad {
  readonly uptime: number;
  readonly cpu: number;
  readonly memUse: number;
  /** A share of what a container can write, so that a full one stops at the reserve. */
  readonly diskUse: number;
}

/** Builds a demo guest from its identity, capacity and load. `detail` is called once, on first use. */
export function assembleGuest(
  identity: GuestIdentity,
  figures: GuestCapacity,
  load: GuestLoad,
  now: number,
  detail: () => GuestDetail,
): DemoGuest {
  const alive = identity.power !== 'stopped';
  const container = identity.type === 'lxc';
  const counters = createRandom(identity.vmid * 7919);
  const count = (scale: number): number => (alive ? Math.floor(counters.next() * scale * load.uptime) : 0);
  const mem = alive ? Math.floor(figures.maxmem * load.memUse) : 0;
  let known: GuestDetail | undefined;
  return {
    ...identity,
    cpus: figures.cpus,
    cpu: alive && identity.power === 'running' ? load.cpu : 0,
    maxmem: figures.maxmem,
    mem,
    memhost: container ? 0 : alive ? Math.floor(Math.min(mem * 1.06, figures.maxmem * 1.02)) : 0,
    ...(figures.balloonMin === undefined ? {} : { balloonMin: figures.balloonMin }),
    maxswap: figures.maxswap,
    swap: container && alive ? Math.floor(figures.maxswap * 0.02) : 0,
    maxdisk: figures.maxdisk,
    disk: container && alive ? Math.floor((figures.maxdisk - (figures.diskReserve ?? 0)) * load.diskUse) : 0,
    netin: count(90_000),
    netout: count(70_000),
    diskread: count(40_000),
    diskwrite: count(120_000),
    startedAt: alive ? now - load.uptime : undefined,
    pid: alive ? 1200 + ((identity.vmid * 37) % 60_000) : undefined,
    get detail() {
      known ??= detail();
      return known;
    },
  };
}
