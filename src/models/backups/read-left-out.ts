import { capFor } from '../../api/call.ts';
import { eachGuest, fanOut } from '../../api/fan-out.ts';
import { boolOf, listOf, rawOf, rowsOf, textOf, vmidOf } from '../../api/lenient.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { ConfigScan } from '../../pve/guests/config-scan.ts';
import { compareKeys } from '../../pve/guests/guest-disks.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { readExcludedFileSystems } from '../storage-map/read-excluded-file-systems.ts';
import type { BackupHistory } from './history/history.ts';
import { isScratchPath, type LeftOut, leftOutByConfig, NOTHING_LEFT_OUT } from './left-out.ts';
import { readRunningConfig } from './read-creation-times.ts';
import { allJobsSkip, readNodePatterns, withSkippedVolumes } from './skipped-volumes.ts';

/** Maximum number of jobs whose volumes are read in one call. */
const MAX_JOBS = 20;
/** Maximum number of configurations read in one call. */
const MAX_CONFIGS = 100;

/**
 * Reads what the guests' backups leave out, by vmid. Each enabled job names its guests' excluded volumes in one request; only a
 * guest's configuration shows their sizes and paths. Without it, every excluded volume counts as data. If a job doesn't
 * answer, the configurations of its guests are read instead.
 *
 * Source: GET /cluster/backup/{id}/included_volumes (Sys.Audit on /), GET /nodes/{node}/{qemu|lxc}/{vmid}/pending.
 *
 * @param jobs undefined if they can't be read, in which case any guest may exclude volumes
 */
export async function readLeftOut(
  call: Call,
  { nodes }: Inventory,
  guests: readonly Guest[],
  jobs: readonly BackupJob[] | undefined,
  definitions: readonly StorageDefinition[],
): Promise<Reading<ReadonlyMap<number, LeftOut>>> {
  const enabledJobs = (jobs ?? []).filter((job) => job.enabled);
  const jobVolumes = await readJobVolumes(call, enabledJobs);
  const { leftOut, vmidsWithMounts } = jobVolumes;
  const guestsWithoutAnswer = jobs === undefined ? guests : guests.filter(jobVolumes.isUnanswered);

  // A job lists a volume as included even if it skips its path, so containers with mount points need a closer check.
  const containers = guests.filter(({ vmid, node }) => vmidsWithMounts.has(vmid) && isOnline(nodes, node));
  const patterns = await readNodePatterns(call, containers, enabledJobs);
  const exclusions = { jobs: enabledJobs, nodePatterns: patterns.data };
  const guestsWithSkippedPaths = guests
    .filter(({ vmid }) => vmidsWithMounts.has(vmid) && !leftOut.get(vmid)?.volumes.length)
    .filter((guest) => allJobsSkip(exclusions, guest, (pattern) => !isScratchPath(pattern)));

  // These guests count as unread until their configurations say more.
  for (const { vmid } of [...guestsWithoutAnswer, ...guestsWithSkippedPaths])
    leftOut.set(vmid, { ...NOTHING_LEFT_OUT, isUnread: true });
  const isOnlyGuest = guests.length === 1;
  const guestsToRead = guests.filter(
    (guest) => needsConfig(guest, leftOut.get(guest.vmid) ?? NOTHING_LEFT_OUT, isOnlyGuest) && isOnline(nodes, guest.node),
  );
  const configs = await eachGuest(call, guestsToRead.slice(0, capFor(call, MAX_CONFIGS)), readRunningConfig);
  const configured = configs.results.map(({ item, data }) => ({
    guest: item,
    config: withSkippedVolumes(data, item, exclusions),
  }));
  for (const [vmid, byConfig] of await readLeftOutByConfigs(call, configured, definitions)) leftOut.set(vmid, byConfig);
  return withGaps(
    leftOut,
    jobVolumes.gaps,
    configs.gaps,
    patterns,
    capGaps(
      guestsToRead.length > capFor(call, MAX_CONFIGS),
      'the other guests',
      `the excluded volumes were only read in full for ${MAX_CONFIGS} of ${guestsToRead.length} guests; use node= or pool=`,
    ),
  );
}

function needsConfig({ type }: Guest, { volumes, included, isUnread }: LeftOut, isOnlyGuest: boolean): boolean {
  if (isUnread === true || volumes.length > 0) return true;
  const isVmInJob = type === 'qemu' && included !== undefined;
  // Only its configuration shows that a VM boots from a passed-through device. In a list, only VMs without a disk are read for that.
  return isVmInJob && (included.length === 0 || isOnlyGuest);
}

/** Asks each job for its volumes, and merges the answers. */
async function readJobVolumes(call: Call, jobs: readonly BackupJob[]) {
  const noLocation = () => ({});
  const { results, gaps } = await fanOut(call, jobs.slice(0, capFor(call, MAX_JOBS)), noLocation, async ({ id }) => {
    const { data } = await call.get('/cluster/backup/{id}/included_volumes', { id });
    return { leftOut: parseIncludedVolumes(data), withMounts: guestsWithMounts(data) };
  });
  return {
    gaps,
    leftOut: new Map(results.flatMap(({ data }) => [...data.leftOut])),
    vmidsWithMounts: new Set(results.flatMap(({ data }) => data.withMounts)),
    /** Whether jobs select the guest, but none of them answered. */
    isUnanswered: (guest: Guest): boolean =>
      jobs.some((job) => jobSelects(job, guest)) && !results.some(({ item: job }) => jobSelects(job, guest)),
  };
}

/**
 * Finds the VMs with a disk that has changed its key since the last backup, say from `sata0` to `scsi0`. Often more than
 * that has changed, so their configurations are read to see what backups leave out now.
 */
export async function readRearrangedGuests(
  call: Call,
  { nodes }: Inventory,
  guests: readonly Guest[],
  history: BackupHistory,
  leftOutByJobs: ReadonlyMap<number, LeftOut>,
): Promise<Reading<ReadonlyMap<number, LeftOut>>> {
  const rearranged = guests.filter(({ vmid, node }) => {
    const loggedVolumes = history.byGuest.get(vmid)?.find(({ ok }) => ok)?.log?.volumes ?? [];
    const included = leftOutByJobs.get(vmid)?.included ?? [];
    const hasMoved = loggedVolumes.some((old) =>
      included.some(({ key, volume }) => volume && volume === old.volume && key !== old.key),
    );
    return hasMoved && isOnline(nodes, node);
  });
  const configs = await eachGuest(call, rearranged.slice(0, MAX_CONFIGS), readRunningConfig);
  const configured = configs.results.map(({ item, data }) => ({ guest: item, config: data }));
  return withGaps(await readLeftOutByConfigs(call, configured, history.definitions), configs.gaps);
}

/**
 * Judges guests by their configurations, by vmid. A VM with a disk that looks like swap is asked whether it holds a database. An agent
 * that doesn't answer is no gap: the disk is then judged like that of a VM without one.
 */
export async function readLeftOutByConfigs(
  call: Call,
  guests: ConfigScan['configs'],
  definitions: readonly StorageDefinition[],
): Promise<ReadonlyMap<number, LeftOut>> {
  const guestsWithScratchDisks = guests.filter(({ guest, config }) => {
    const { volumes: excluded, data: excludedWithData } = leftOutByConfig(guest, config, definitions);
    return excludedWithData.length < excluded.length;
  });
  const { data: fileSystems } = await readExcludedFileSystems(call, guestsWithScratchDisks);
  return new Map(
    guests.map(({ guest, config }) => [guest.vmid, leftOutByConfig(guest, config, definitions, fileSystems.get(guest.vmid))]),
  );
}

/** Returns the VMIDs with a mount point among a job's volumes, whose ids look like `101:mp0`. */
function guestsWithMounts(data: unknown): readonly number[] {
  const volumes = rowsOf(rawOf(data)['children']).flatMap((guest) => rowsOf(guest['children']));
  return volumes.flatMap(({ id }) => vmidOf(/^(\d+):mp/.exec(textOf(id) ?? '')?.[1]) ?? []);
}

/** Parses a job's volumes into what it leaves out of each guest. */
export function parseIncludedVolumes(data: unknown): ReadonlyMap<number, LeftOut> {
  const guests = new Map<number, LeftOut>();
  for (const row of listOf(rawOf(data)['children'], "the job's volumes")) {
    const vmid = vmidOf(row['id']);
    const allVolumes = rowsOf(row['children']).flatMap((volume) => parseVolume(volume) ?? []);
    const volumes = allVolumes
      .flatMap(({ isLeftOut, ...volume }) => (isLeftOut ? [volume] : []))
      .sort((a, b) => compareKeys(a.key, b.key));
    if (vmid === undefined || (allVolumes.length === 0 && row['type'] !== 'qemu')) continue;
    // An EFI disk or a TPM state holds no user data.
    const included = allVolumes
      .filter(({ key, isLeftOut }) => !isLeftOut && !/^(?:efidisk|tpmstate)/.test(key))
      .map(({ key, volume }) => ({ key, volume }));
    const loss = included.length === 0 ? 'all' : 'some';
    guests.set(vmid, { volumes, included, data: volumes, loss: volumes.length === 0 ? 'nothing' : loss });
  }
  return guests;
}

/** Parses one volume of a job. `isLeftOut` is true if backups leave it out. */
function parseVolume(row: Readonly<Record<string, unknown>>) {
  const key = textOf(row['id'])?.split(':').at(-1);
  if (key === undefined) return undefined;
  const name = cleanText(textOf(row['name']) ?? '');
  const bind = key.startsWith('mp') && name.startsWith('/') ? { kind: 'bind' as const } : {};
  return { key: cleanText(key), volume: name || undefined, ...bind, isLeftOut: boolOf(row['included']) === false };
}
