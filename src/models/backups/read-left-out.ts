/**
 * Reads which volumes the guests' backups leave out, and whether those hold data.
 *
 * Say that a job's list of volumes shows `100:scsi1` as not included. That list has no sizes, so VM 100's configuration is read
 * next. If scsi1 has 400 GiB, it counts as lost data. If it has only 4 GiB, it is taken for swap, unless the VM's agent reports a
 * path such as /var/lib/mysql on it.
 *
 * In the resulting `LeftOut`, `volumes` are all that backups leave out, `data` are those of them that matter, and `included` are
 * the ones that are saved. `loss` says how much of the guest's data a restore would lose.
 */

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

  // A job lists a mount point as included even if an `exclude-path` of the job or the node skips it. So find the containers of
  // which every job skips something other than scratch space.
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

/** Whether the guest's configuration has to be read, given what the jobs say about its volumes. */
function needsConfig({ type }: Guest, { volumes, included, isUnread }: LeftOut, isOnlyGuest: boolean): boolean {
  if (isUnread === true || volumes.length > 0) return true;
  const isVmInJob = type === 'qemu' && included !== undefined;
  // Only its configuration shows that a VM boots from a passed-through device. If there are several guests, that is checked only
  // for the VMs without a saved disk.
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
 * Works out what backups leave out from the guests' configurations, by vmid. If a VM's excluded disk looks like swap, its agent
 * is asked whether it holds a database. An agent that doesn't answer isn't reported: the disk is then judged by its size.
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

/**
 * Parses a job's volumes into what it leaves out of each guest. The response is a tree of guests and their volumes:
 * `{ children: [{ id: 100, children: [{ id: '100:scsi1', included: 0 }] }] }`.
 */
export function parseIncludedVolumes(data: unknown): ReadonlyMap<number, LeftOut> {
  const guests = new Map<number, LeftOut>();
  for (const row of listOf(rawOf(data)['children'], "the job's volumes")) {
    const vmid = vmidOf(row['id']);
    const allVolumes = rowsOf(row['children']).flatMap((volume) => parseVolume(volume) ?? []);
    const volumes = allVolumes
      .flatMap(({ isLeftOut, ...volume }) => (isLeftOut ? [volume] : []))
      .sort((a, b) => compareKeys(a.key, b.key));
    // A VM without volumes is kept, because it may boot from a passed-through device.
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

function parseVolume(row: Readonly<Record<string, unknown>>) {
  const key = textOf(row['id'])?.split(':').at(-1);
  if (key === undefined) return undefined;
  const name = cleanText(textOf(row['name']) ?? '');
  const bind = key.startsWith('mp') && name.startsWith('/') ? { kind: 'bind' as const } : {};
  return { key: cleanText(key), volume: name || undefined, ...bind, isLeftOut: boolOf(row['included']) === false };
}
