/** A run of vzdump as a task. Its log is the only record of each guest's outcome. */
import { isAtLeast } from '../releases.ts';
import { localTime } from './nights.ts';
import type { DemoBackup, DemoGuest, TaskSpec, WorldCore } from './types.ts';
import { GIB, KIB } from './units.ts';

export type BackupSite = Pick<WorldCore, 'release' | 'guests' | 'storages'>;

interface BackupAttempt {
  /** What the attempt writes. It starts at the backup's `ctime`. */
  readonly backup: DemoBackup;
  readonly seconds: number;
  readonly error?: string;
  /** What a hook script prints. */
  readonly hookLines?: readonly string[];
}

export interface BackupRun {
  readonly starttime: number;
  /** The arguments of vzdump. */
  readonly command: string;
  /** The VMID, if the command names just one guest. */
  readonly id?: string;
  /** Selected guests that are on other nodes. */
  readonly external?: readonly number[];
  readonly waitsForLock?: boolean;
  readonly attempts: readonly BackupAttempt[];
}

/** The default matcher sends every run's result to this target. */
export const NOTIFIED = 'notified via target `mail-relay`';

export function vzdumpTask(site: BackupSite, run: BackupRun): Omit<TaskSpec, 'node'> {
  const { starttime, id, attempts } = run;
  const end = Math.max(starttime, ...attempts.map(({ backup, seconds }) => backup.ctime + seconds));
  return {
    type: 'vzdump',
    id,
    starttime,
    seconds: end - starttime,
    status: hasFailed(run) ? 'job errors' : 'OK',
    log: () => runLines(site, run),
  };
}

function hasFailed({ attempts }: BackupRun): boolean {
  return attempts.some(({ error }) => error !== undefined);
}

function runLines(site: BackupSite, run: BackupRun): string[] {
  const notifiesItself = isAtLeast(site, '8.4') && !isAtLeast(site, '9.3');
  return [
    ...(run.waitsForLock ? ['INFO: trying to get global lock - waiting...', 'INFO: got global lock'] : []),
    `INFO: starting new backup job: vzdump ${run.command}`,
    ...(run.external === undefined ? [] : [`INFO: skip external VMs: ${run.external.join(', ')}`]),
    ...run.attempts.flatMap((attempt) => attemptLines(site, attempt)),
    `INFO: Backup job finished ${hasFailed(run) ? 'with errors' : 'successfully'}`,
    ...(notifiesItself ? [`INFO: ${NOTIFIED}`] : []),
    hasFailed(run) ? 'TASK ERROR: job errors' : 'TASK OK',
  ];
}

function attemptLines(site: BackupSite, { backup, seconds, error, hookLines = [] }: BackupAttempt): string[] {
  const { vmid, ctime } = backup;
  const guest = site.guests.get(vmid);
  const end = localTime(ctime + seconds);
  const isRefused = error !== undefined && seconds === 0;
  const opening = [
    `Starting Backup of VM ${vmid} (${backup.subtype})`,
    `Backup started at ${localTime(ctime)}`,
    ...(guest === undefined || isRefused ? [] : guestLines(guest)),
    ...hookLines,
    ...(isRefused ? [] : [archiveLine(site, backup)]),
  ].map(info);
  if (error !== undefined) return [...opening, `ERROR: Backup of VM ${vmid} failed - ${error}`, info(`Failed at ${end}`)];
  const duration = new Date(seconds * 1000).toISOString().slice(11, 19);
  const closing = [sizeLine(backup, seconds), `Finished Backup of VM ${vmid} (${duration})`, `Backup finished at ${end}`];
  return [...opening, ...closing.map(info)];
}

function info(text: string): string {
  return `INFO: ${text}`;
}

function guestLines({ type, name, power, detail }: DemoGuest): string[] {
  const volumeLines = type === 'qemu' ? diskLines : mountPointLines;
  return [
    `status = ${power === 'stopped' ? 'stopped' : 'running'}`,
    ...(name === undefined ? [] : [`${type === 'qemu' ? 'VM' : 'CT'} Name: ${name}`]),
    ...Object.entries(detail.config).flatMap(([key, value]) => volumeLines(key, String(value))),
    `backup mode: ${power === 'stopped' ? 'stop' : 'snapshot'}`,
    'ionice priority: 7',
  ];
}

function diskLines(key: string, value: string): string[] {
  if (!/^(?:ide|sata|scsi|virtio|efidisk|tpmstate)\d+$/.test(key) || value.includes('media=cdrom')) return [];
  const disk = `disk '${key}' '${value.split(',')[0]}'`;
  if (/,backup=(?:0|no)\b/.test(value)) return [`exclude ${disk} (backup=no)`];
  return [`include ${disk} ${/,size=([^,]+)/.exec(value)?.[1] ?? ''}`.trimEnd()];
}

function mountPointLines(key: string, value: string): string[] {
  if (!/^(?:rootfs|mp\d+)$/.test(key)) return [];
  const point = `mount point ${key} ('${/,mp=([^,]+)/.exec(value)?.[1] ?? '/'}')`;
  if (value.startsWith('/')) return [`excluding bind ${point} from backup (not a volume)`];
  if (key === 'rootfs' || /,backup=1\b/.test(value)) return [`including ${point} in backup`];
  return [`excluding volume ${point} from backup (disabled)`];
}

function archiveLine({ storages }: BackupSite, { volid, storage, format }: DemoBackup): string {
  const name = volid.slice(`${storage}:backup/`.length);
  if (format.startsWith('pbs-')) return `creating Proxmox Backup Server archive '${name}'`;
  const path = storages.find((one) => one.storage === storage)?.section.path ?? `/mnt/pve/${storage}`;
  return `creating vzdump archive '${path}/dump/${name}'`;
}

function sizeLine({ format, size }: DemoBackup, seconds: number): string {
  const gigabytes = (size / GIB).toFixed(2);
  if (format === 'pbs-vm') return `transferred ${gigabytes} GiB in ${seconds} seconds`;
  if (format === 'pbs-ct') return `Duration: ${seconds.toFixed(2)}s`;
  return `archive file size: ${size < GIB ? `${Math.floor(size / KIB)}KB` : `${gigabytes}GB`}`;
}
