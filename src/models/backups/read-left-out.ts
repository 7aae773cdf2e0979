/**
 * Reads which volumes the guests' backups leave out.
 *
 * Say that a job's list of volumes shows `101:mp0` as not included. That list has neither sizes nor paths, so the container's
 * configuration is read next. No job lists a passed-through device, so `readOtherConfigs` reads the remaining VMs' at the end.
 *
 * In the resulting `LeftOut`, `volumes` are all that backups leave out, `data` are those of them that matter, and `included` are
 * the ones that are saved. `loss` says what a restore would lose.
 */

import { shortList } from '../../answer/units.ts';
import { capFor, withTimeoutUnlessReport } from '../../api/call.ts';
import { eachGuest, fanOut } from '../../api/fan-out.ts';
import { capGaps, notCheckedGaps } from '../../api/make-gaps.ts';
import { type Gaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { ConfigScan } from '../../pve/guests/config-scan.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { BackupHistory } from './history/history.ts';
import { guestsWithMounts, parseIncludedVolumes } from './job-volumes.ts';
import { isScratchPath, type LeftOut, leftOutByConfig, NOTHING_LEFT_OUT } from './left-out.ts';
import { readRunningConfig } from './read-creation-times.ts';
import { readStorageDevices } from './read-storage-devices.ts';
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
  // First ask the jobs.
  const enabledJobs = (jobs ?? []).filter((job) => job.enabled);
  const jobVolumes = await readJobVolumes(call, enabledJobs);
  const guestsOfUnreadJobs = jobs === undefined ? guests : guests.filter(jobVolumes.isUnanswered);

  // A job lists container 200's mount point /srv/data as included, even if an `exclude-path` of the job or the node skips that
  // path. So a container that seems to lack nothing is suspect if each of its jobs skips something other than scratch space.
  const containersWithMounts = guests.filter(({ vmid }) => jobVolumes.vmidsWithMounts.has(vmid));
  const onlineContainers = containersWithMounts.filter(({ node }) => isOnline(nodes, node));
  const nodePatterns = await readNodePatterns(call, onlineContainers, enabledJobs);
  const excludedPaths = { jobs: enabledJobs, nodePatterns: nodePatterns.data };
  const containersWithSkippedPaths = containersWithMounts
    .filter(({ vmid }) => !jobVolumes.leftOut.get(vmid)?.volumes.length)
    .filter((guest) => allJobsSkip(excludedPaths, guest, (pattern) => !isScratchPath(pattern)));

  // For these guests, the jobs' lists are missing or may be wrong. `isUnread` stays set unless their configurations are read.
  const byJobs = new Map(jobVolumes.leftOut);
  for (const { vmid } of [...guestsOfUnreadJobs, ...containersWithSkippedPaths])
    byJobs.set(vmid, { ...NOTHING_LEFT_OUT, isUnread: true });

  // Then read the configurations, whose result replaces the jobs'.
  const guestsToRead = guests.filter(({ vmid, node }) => isOnline(nodes, node) && needsConfig(byJobs.get(vmid)));
  const configs = await eachGuest(call, guestsToRead.slice(0, capFor(call, MAX_CONFIGS)), readRunningConfig);
  const guestsWithConfig = configs.results.map(({ item: guest, data: config }) => ({
    guest,
    config: withSkippedVolumes(config, guest, excludedPaths),
  }));
  const byConfigs = await readLeftOutByConfigs(call, guestsWithConfig, definitions);
  return withGaps(
    new Map([...byJobs, ...byConfigs.data]),
    jobVolumes.gaps,
    configs.gaps,
    nodePatterns,
    byConfigs,
    capGaps(
      guestsToRead.length > capFor(call, MAX_CONFIGS),
      'the other guests',
      `the excluded volumes were only read in full for ${MAX_CONFIGS} of ${guestsToRead.length} guests; use node= or pool=`,
    ),
  );
}

/** Whether a guest's jobs leave something out, save no disk at all, or didn't say. */
function needsConfig({ volumes, included, isUnread }: LeftOut = NOTHING_LEFT_OUT): boolean {
  return isUnread === true || volumes.length > 0 || included?.length === 0;
}

/**
 * Reads the configurations that `readLeftOut` had no reason to read: those of VMs, for the disks on passed-through devices, and
 * those of guests with a moved disk. Call it last: it takes a request for each, and no other verdict must lack time for that.
 *
 * @param selected all guests that were asked about; if too many are VMs, their devices aren't examined
 * @param saved those on this page that have a job or a backup
 */
export async function readOtherConfigs(
  call: Call,
  { nodes }: Inventory,
  { selected, saved }: { readonly selected: readonly Guest[]; readonly saved: readonly Guest[] },
  byJobs: ReadonlyMap<number, LeftOut>,
  history: BackupHistory,
): Promise<Reading<ReadonlyMap<number, LeftOut>>> {
  const isVm = ({ type, template }: Guest): boolean => type === 'qemu' && !template;
  const hasFewVms = selected.filter(isVm).length <= MAX_CONFIGS;
  const others = saved.filter(({ vmid, node }) => isOnline(nodes, node) && !needsConfig(byJobs.get(vmid)));
  const toRead = others.filter((guest) => (hasFewVms && isVm(guest)) || hasMovedDisk(guest, byJobs, history));
  const limitedCall = withTimeoutUnlessReport(call, LIMIT_MS.optionalPart);
  const { results, byItem } = await eachGuest(limitedCall, toRead.slice(0, MAX_CONFIGS), readRunningConfig);
  const configs = results.map(({ item, data }) => ({ guest: item, config: data }));
  const byConfigs = await readLeftOutByConfigs(call, configs, history.definitions);
  const unread = others.filter((guest) => isVm(guest) && !byItem.has(guest)).map(({ vmid }) => vmid);
  const why = hasFewVms ? `${shortList(unread)} couldn't be read` : `select at most ${MAX_CONFIGS} VMs, as with node= or vmid=`;
  return withGaps(byConfigs.data, byConfigs, uncheckedDeviceGaps(unread.length > 0, why));
}

/** Whether a disk has changed its key since the last backup, say from `sata0` to `scsi0`. Often more than that has changed. */
function hasMovedDisk({ vmid }: Guest, byJobs: ReadonlyMap<number, LeftOut>, history: BackupHistory): boolean {
  const logged = history.byGuest.get(vmid)?.find(({ ok }) => ok)?.log?.volumes ?? [];
  const included = byJobs.get(vmid)?.included ?? [];
  return logged.some((old) => included.some(({ key, volume }) => volume && volume === old.volume && key !== old.key));
}

/** The guests keep their states, and the answer's last line says what those don't cover. */
function uncheckedDeviceGaps(isUnchecked: boolean, why: string): Gaps {
  return isUnchecked ? notCheckedGaps({ what: `disks on passed-through devices (${why})` }) : NO_GAPS;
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

/** Works out what backups leave out from the guests' configurations and their passed-through devices, by vmid. */
export async function readLeftOutByConfigs(
  call: Call,
  guests: ConfigScan['configs'],
  definitions: readonly StorageDefinition[],
): Promise<Reading<ReadonlyMap<number, LeftOut>>> {
  const examined = await Promise.all(
    guests.map(async ({ guest, config }) => ({ vmid: guest.vmid, config, ...(await readStorageDevices(call, guest, config)) })),
  );
  const unknown = examined.filter(({ areAllKnown }) => !areAllKnown).map(({ vmid }) => vmid);
  return withGaps(
    new Map(examined.map(({ vmid, config, keys }) => [vmid, leftOutByConfig(config, definitions, keys)])),
    uncheckedDeviceGaps(unknown.length > 0, `a PCI device of ${shortList(unknown)} couldn't be identified`),
  );
}
