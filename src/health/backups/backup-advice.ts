import { overSsh } from '../../findings/advice.ts';
import type { Change } from '../../findings/finding.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { adviseChange, type ChangeAdvice } from '../guests/change-advice.ts';

export const ENABLE_JOB_REMARK =
  "if the job should run, enable it under Datacenter > Backup; each run then deletes the backups that its retention doesn't keep";

/** What each mode of backup does to a running guest. */
const INTERRUPTION: Readonly<Record<string, string>> = {
  snapshot: 'may pause it briefly',
  suspend: 'pauses it',
  stop: 'shuts it down and starts it again',
};

/** What some modes also do to a container. */
const TEMPORARY_COPY: Readonly<Record<string, string>> = {
  snapshot: " (if its storage can't take snapshots, it is copied to a temporary directory and paused for longer)",
  suspend: ' (it is first copied to a temporary directory, which needs the room)',
};

/** A job's further options that a manual backup repeats. They decide its format, its contents and its load. */
const REPEATED_OPTIONS: Readonly<Record<Guest['type'], readonly string[]>> = {
  qemu: ['ionice', 'performance', 'pigz', 'zstd'],
  lxc: ['ionice', 'pbs-change-detection-mode', 'performance', 'pigz', 'stdexcludes', 'zstd'],
};

/**
 * Advises one backup by hand.
 *
 * @param remark the check's sentence, which asks for that backup
 * @param storage limits the choice of job to those that write there
 */
export function manualBackupAdvice(coverage: GuestCoverage | undefined, remark: string, storage?: string): ChangeAdvice {
  if (coverage === undefined) return { remark };
  return adviseChange({ guest: coverage.guest }, { action: 'back up' }, { change: buildVzdump(coverage, storage), remark });
}

/**
 * Builds a `vzdump` command for one backup like those of the guest's job, or undefined if none is safe to suggest. It
 * switches pruning off: `vzdump` would prune by the storage's retention rather than the job's, and could delete the last
 * usable backups.
 */
function buildVzdump(coverage: GuestCoverage, storage: string | undefined): Change | undefined {
  const { guest, targets = [], copies, isNodeOnline } = coverage;
  const candidates = targets.filter((candidate) => storage === undefined || candidate.storage === storage);
  const target = candidates.find(({ state }) => state === 'read');
  const interruption = INTERRUPTION[target?.job.mode ?? ''];
  if (target === undefined || interruption === undefined) return undefined;
  // The backup would be refused, or would miss the hook script that prepares the guest or the storage.
  const hasOtherOwner = copies.some(({ otherOwner }) => otherOwner !== undefined);
  if (!isNodeOnline || hasOtherOwner || target.job.hasHook) return undefined;
  const options = ['--storage', target.storage, ...vzdumpOptions(target.job, guest), '--prune-backups', 'keep-all=1'];
  const copyCaveat = guest.type === 'lxc' ? (TEMPORARY_COPY[target.job.mode] ?? '') : '';
  return {
    steps: [overSsh(guest.node, 'vzdump', String(guest.vmid), ...options)],
    risk: `Backs the guest up now, which ${interruption}${copyCaveat}; it prunes nothing, so ${target.storage} needs room for one more backup`,
  };
}

/** The job's settings that decide how large a backup gets and how much it disturbs. Without them it isn't even compressed. */
function vzdumpOptions(job: BackupJob, { type }: Guest): readonly string[] {
  const vmOptions = [['--fleecing', job.fleecingStorage && `enabled=1,storage=${job.fleecingStorage}`]] as const;
  const containerOptions = [
    ['--tmpdir', job.temporaryDirectory],
    ...job.excludedPaths.map((path) => ['--exclude-path', path] as const),
  ] as const;
  const options = [
    ['--mode', job.mode],
    ['--compress', job.compress],
    ['--bwlimit', job.bandwidthLimit?.toString()],
    ...(type === 'lxc' ? containerOptions : vmOptions),
    ...REPEATED_OPTIONS[type].map((key) => [`--${key}`, optionOf(job, key)] as const),
  ] as const;
  return options.flatMap(([name, value]) => (value === undefined ? [] : [name, value]));
}

function optionOf({ options = [] }: BackupJob, key: string): string | undefined {
  const prefix = `${key}=`;
  return options.find((option) => option.startsWith(prefix))?.slice(prefix.length);
}
