import { cleaned } from '../../answer/shown-text.ts';
import { boolOf, fractionOf, intOf, numberOf, type Raw, rawOf, textOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';
import { isStartedOnlyForBackup } from '../inventory/guest-state.ts';
import type { Guest, GuestType } from '../inventory/inventory.ts';

/** The current state of a guest, as reported by its node. */
export type GuestStatus = Readonly<ReturnType<typeof parseGuestStatus>>;

/** The fields that only QEMU's monitor can supply, in every release from 7 on. */
const MONITOR_FIELDS = ['running-qemu', 'running-machine', 'blockstat', 'proxmox-support', 'ballooninfo'];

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

export function parseGuestStatus(data: unknown, type: GuestType, readAt = 0) {
  const row = rawOf(data);
  const lock = cleaned(row['lock']);
  const qmpStatus = type === 'qemu' ? textOf(row['qmpstatus']) : undefined;
  const status = isStartedOnlyForBackup(qmpStatus, lock) ? 'stopped' : (textOf(row['status']) ?? 'unknown');
  // Guests that aren't running report meaningless zeros.
  const isRunning = status === 'running';
  const ifRunning = (value: unknown): number | undefined => (isRunning ? numberOf(value) : undefined);
  const balloon = rawOf(row['ballooninfo']);
  const memSeen = ifRunning(positive(balloon['total_mem']));
  const ha = rawOf(row['ha']);
  return {
    name: cleaned(row['name']),
    /** `running` or `stopped`. */
    status,
    /** QEMU's state: `running`, `paused`, `prelaunch`, `postmigrate`, ...; VMs only. */
    qmpStatus,
    /** When the response arrived, in seconds since the epoch. */
    readAt,
    /**
     * When the balloon driver last reported, by the node's clock. Undefined if the report has no memory figures: without its
     * service, Windows' driver sends just one empty report per boot, so its silence afterwards means nothing.
     */
    reportedAt: memSeen && positive(balloon['last_update']),
    /** Seconds since the guest last accessed any of its disks. */
    disksIdle: idleTimeOf(rawOf(row['blockstat'])),
    /** True if nothing in the response came from QEMU, to which the API gives 3 s. `qmpStatus` is then a guess. */
    isQemuSilent: type === 'qemu' && row['qmpstatus'] === 'running' && MONITOR_FIELDS.every((key) => row[key] === undefined),
    /** CPUs available to the guest, capped at the host's count. May be fractional if a CPU limit is set. */
    cpus: numberOf(row['cpus']),
    /** In bytes. */
    mem: ifRunning(row['mem']),
    maxMem: numberOf(row['maxmem']),
    /** Host memory used by the guest's process, in bytes (9.0 and later). */
    memHost: type === 'qemu' ? ifRunning(row['memhost']) : undefined,
    /** The guest's current memory size after ballooning, in bytes. */
    balloon: ifRunning(balloon['actual'] ?? row['balloon']),
    /** The memory that the guest's own system has, in bytes, if its balloon driver reports it. */
    memSeen,
    /** What a VM's system has swapped since it booted, in bytes; undefined if nothing, or if no balloon driver reports it. */
    swappedIn: ifRunning(positive(balloon['mem_swapped_in'])),
    swappedOut: ifRunning(positive(balloon['mem_swapped_out'])),
    /** Minimum memory with ballooning, in bytes. */
    balloonMin: numberOf(row['balloon_min']),
    swap: ifRunning(row['swap']),
    maxSwap: numberOf(row['maxswap']),
    /** Root file system usage in bytes. Containers only, because the host can't see inside a VM. */
    disk: type === 'lxc' ? ifRunning(row['disk']) : undefined,
    /** Size of the boot disk or root file system, in bytes. */
    maxDisk: positive(row['maxdisk']),
    /** In seconds. */
    uptime: ifRunning(row['uptime']),
    /** Network and disk I/O since the guest started, in bytes. */
    netIn: ifRunning(row['netin']),
    netOut: ifRunning(row['netout']),
    diskRead: ifRunning(row['diskread']),
    diskWrite: ifRunning(row['diskwrite']),
    /** Fraction (0..1) of the last 10 s in which some or all of the guest's tasks were stalled; from 9.0 on. */
    pressure: isRunning ? parsePressure(row) : undefined,
    /** Whether the agent is enabled in the running configuration; VMs only. */
    agent: type === 'qemu' ? (boolOf(row['agent']) ?? false) : undefined,
    haManaged: boolOf(ha['managed']),
    haState: cleaned(ha['state']),
    machine: cleaned(row['running-machine']),
    qemu: cleaned(row['running-qemu']),
    pid: intOf(row['pid']),
    lock,
    template: boolOf(row['template']) ?? false,
  };
}

/** Returns the seconds since any disk was last accessed. Disks that were never read or written are ignored. */
function idleTimeOf(disks: Raw): number | undefined {
  const isUsed = (disk: Raw): boolean => numberOf(disk['rd_bytes']) !== 0 || numberOf(disk['wr_bytes']) !== 0;
  const usedDisks = Object.values(disks).map(rawOf).filter(isUsed);
  const nanoseconds = usedDisks.flatMap((disk) => numberOf(disk['idle_time_ns']) ?? []);
  return nanoseconds.length === 0 ? undefined : Math.min(...nanoseconds) / 1e9;
}

function parsePressure(row: Raw) {
  const pressure = {
    cpuSome: fractionOf(row['pressurecpusome']),
    ioSome: fractionOf(row['pressureiosome']),
    memorySome: fractionOf(row['pressurememorysome']),
  };
  return Object.values(pressure).every((value) => value === undefined) ? undefined : pressure;
}

function positive(value: unknown): number | undefined {
  const number = numberOf(value);
  return number === undefined || number <= 0 ? undefined : number;
}
