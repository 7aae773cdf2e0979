import { cleaned } from '../../answer/shown-text.ts';
import { boolOf, intOf, numberOf, type Raw, rawOf, tagsOf, textOf } from '../../api/lenient.ts';
import { cleanText } from '../../redact/plain-text.ts';
import type { Call } from '../api/call.ts';
import type { Guest, GuestType } from '../inventory/read-inventory.ts';

/** The current state of a guest, as reported by its node. */
export interface GuestStatus {
  readonly name: string | undefined;
  /** `running` or `stopped`. */
  readonly status: string;
  /** QEMU's state: `running`, `paused`, `prelaunch`, `postmigrate`, ...; VMs only. */
  readonly qmpStatus: string | undefined;
  /** True if nothing in the response came from QEMU, to which the API gives 3 s. `qmpStatus` is then a guess. */
  readonly isGuessed: boolean;
  /** When the response arrived, in seconds since the epoch. */
  readonly readAt: number;
  /** When the balloon driver last reported, by the node's clock. */
  readonly reportedAt: number | undefined;
  /** Seconds since the guest last accessed any of its disks. */
  readonly disksIdle: number | undefined;
  /** CPUs available to the guest, capped at the host's count. May be fractional if a CPU limit is set. */
  readonly cpus: number | undefined;
  /** In bytes. */
  readonly mem: number | undefined;
  readonly maxMem: number | undefined;
  /** Host memory used by the guest's process, in bytes (9.0 and later). */
  readonly memHost: number | undefined;
  /** The guest's current memory size after ballooning, in bytes. */
  readonly balloon: number | undefined;
  /** The memory that the guest's own system has, in bytes, if its balloon driver reports it. */
  readonly memSeen: number | undefined;
  /** What a VM's system has swapped since it booted, in bytes; undefined if nothing, or if no balloon driver reports it. */
  readonly swappedIn: number | undefined;
  readonly swappedOut: number | undefined;
  /** Minimum memory with ballooning, in bytes. */
  readonly balloonMin: number | undefined;
  readonly swap: number | undefined;
  readonly maxSwap: number | undefined;
  /** Root file system usage in bytes. Containers only, because the host can't see inside a VM. */
  readonly disk: number | undefined;
  /** Size of the boot disk or root file system, in bytes. */
  readonly maxDisk: number | undefined;
  /** In seconds. */
  readonly uptime: number | undefined;
  /** Network and disk I/O since the guest started, in bytes. */
  readonly netIn: number | undefined;
  readonly netOut: number | undefined;
  readonly diskRead: number | undefined;
  readonly diskWrite: number | undefined;
  /** Fraction (0..1) of the last 10 s in which some or all of the guest's tasks were stalled; from 9.0 on. */
  readonly pressure: Pressure | undefined;
  /** Whether the agent is enabled in the running configuration; VMs only. */
  readonly agent: boolean | undefined;
  readonly haManaged: boolean | undefined;
  readonly haState: string | undefined;
  readonly machine: string | undefined;
  readonly qemu: string | undefined;
  readonly pid: number | undefined;
  readonly lock: string | undefined;
  readonly template: boolean;
  readonly tags: readonly string[];
}

interface Pressure {
  readonly cpuSome: number | undefined;
  readonly ioSome: number | undefined;
  readonly ioFull: number | undefined;
  readonly memorySome: number | undefined;
  readonly memoryFull: number | undefined;
}

/** The fields that only QEMU's monitor can supply, in every release from 7 on. */
const FROM_MONITOR = ['running-qemu', 'running-machine', 'blockstat', 'proxmox-support', 'ballooninfo'];

/**
 * Reads a guest's live status.
 *
 * Source: GET /nodes/{node}/{qemu|lxc}/{vmid}/status/current (VM.Audit).
 */
export async function readGuestStatus(call: Call, guest: Guest): Promise<GuestStatus> {
  const where = { node: guest.node, vmid: guest.vmid };
  const { data, at } = await call.get(`/nodes/{node}/${guest.type}/{vmid}/status/current`, where);
  return parseGuestStatus(data, guest.type, at / 1000);
}

export function parseGuestStatus(data: unknown, type: GuestType, readAt = 0): GuestStatus {
  const row = rawOf(data);
  const status = textOf(row['status']) ?? 'unknown';
  // Guests that aren't running report meaningless zeros.
  const live = status === 'running';
  const whileLive = (value: unknown): number | undefined => (live ? numberOf(value) : undefined);
  const balloon = rawOf(row['ballooninfo']);
  const memSeen = whileLive(positive(balloon['total_mem']));
  const ha = rawOf(row['ha']);
  return {
    name: cleaned(row['name']),
    status,
    qmpStatus: type === 'qemu' ? textOf(row['qmpstatus']) : undefined,
    readAt,
    // Without its service, Windows' driver sends one empty report at each boot, so its silence means nothing.
    reportedAt: memSeen && positive(balloon['last_update']),
    disksIdle: idleTimeOf(rawOf(row['blockstat'])),
    isGuessed: type === 'qemu' && row['qmpstatus'] === 'running' && FROM_MONITOR.every((key) => row[key] === undefined),
    cpus: numberOf(row['cpus']),
    mem: whileLive(row['mem']),
    maxMem: numberOf(row['maxmem']),
    memHost: type === 'qemu' ? whileLive(row['memhost']) : undefined,
    balloon: whileLive(balloon['actual'] ?? row['balloon']),
    memSeen,
    swappedIn: whileLive(positive(balloon['mem_swapped_in'])),
    swappedOut: whileLive(positive(balloon['mem_swapped_out'])),
    balloonMin: numberOf(row['balloon_min']),
    swap: whileLive(row['swap']),
    maxSwap: numberOf(row['maxswap']),
    disk: type === 'lxc' ? whileLive(row['disk']) : undefined,
    maxDisk: positive(row['maxdisk']),
    uptime: whileLive(row['uptime']),
    netIn: whileLive(row['netin']),
    netOut: whileLive(row['netout']),
    diskRead: whileLive(row['diskread']),
    diskWrite: whileLive(row['diskwrite']),
    pressure: live ? parsePressure(row) : undefined,
    agent: type === 'qemu' ? (boolOf(row['agent']) ?? false) : undefined,
    haManaged: boolOf(ha['managed']),
    haState: cleaned(ha['state']),
    machine: cleaned(row['running-machine']),
    qemu: cleaned(row['running-qemu']),
    pid: intOf(row['pid']),
    lock: cleaned(row['lock']),
    template: boolOf(row['template']) ?? false,
    tags: tagsOf(row['tags']).map((tag) => cleanText(tag)),
  };
}

/** A disk that was never read or written says nothing about the guest. */
function idleTimeOf(disks: Raw): number | undefined {
  const isUsed = (disk: Raw): boolean => numberOf(disk['rd_bytes']) !== 0 || numberOf(disk['wr_bytes']) !== 0;
  const used = Object.values(disks).map(rawOf).filter(isUsed);
  const nanoseconds = used.flatMap((disk) => numberOf(disk['idle_time_ns']) ?? []);
  return nanoseconds.length === 0 ? undefined : Math.min(...nanoseconds) / 1e9;
}

function parsePressure(row: Raw): Pressure | undefined {
  const share = (key: string): number | undefined => {
    const percent = numberOf(row[key]);
    return percent === undefined ? undefined : percent / 100;
  };
  const pressure = {
    cpuSome: share('pressurecpusome'),
    ioSome: share('pressureiosome'),
    ioFull: share('pressureiofull'),
    memorySome: share('pressurememorysome'),
    memoryFull: share('pressurememoryfull'),
  };
  return Object.values(pressure).every((value) => value === undefined) ? undefined : pressure;
}

function positive(value: unknown): number | undefined {
  const found = numberOf(value);
  return found === undefined || found <= 0 ? undefined : found;
}
