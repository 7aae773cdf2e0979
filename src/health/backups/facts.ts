/** Facts about backup jobs and backups. */

import { shortList } from '../../answer/units.ts';
import { withoutFallbackGaps } from '../../answer/weigh-gaps.ts';
import { addToBacklog } from '../../api/backlog.ts';
import { capFor } from '../../api/call.ts';
import { lateGaps } from '../../api/fan-out.ts';
import { type Gaps, mergeGaps, NO_GAPS, type Reading, unreadGaps, withGaps } from '../../api/reading.ts';
import { type BackupCopy, type CreationTimes, copiesByGuest, NO_CREATION_TIMES } from '../../models/backups/copy.ts';
import { createBackupJudge } from '../../models/backups/coverage.ts';
import { MIN_AGE_WITHOUT_JOB } from '../../models/backups/former-schedule.ts';
import type { BackupHistory } from '../../models/backups/history/history.ts';
import { type FailedRuns, findFailingJobs, findWorkingJobIds } from '../../models/backups/history/job-results.ts';
import { searchLastJobRun } from '../../models/backups/history/logs-for-jobs.ts';
import { readBackupHistory } from '../../models/backups/history/read-history.ts';
import { isTargetJudgedByLogs } from '../../models/backups/job-targets.ts';
import {
  type ClusterBackups,
  readClusterBackups,
  readServerBackups,
  type ServerBackups,
  usesLogs,
  withSnapshots,
} from '../../models/backups/read-coverage.ts';
import { MAX_LOOKUPS, readCreationTimes } from '../../models/backups/read-creation-times.ts';
import { addLoggedBackups } from '../../models/backups/read-logged-backups.ts';
import { isIncludedMount, type NodePatterns, readNodePatterns } from '../../models/backups/skipped-volumes.ts';
import { backupServersOf } from '../../pbs/api/call.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, readBackupJobs, targetStorageOn, targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import { type Guest, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import {
  ABSENT,
  clusterFact,
  denied,
  type Fact,
  type Facts,
  nodesInScope,
  onlineOnly,
  RECENT_S,
  type ReadContext,
  SOURCE_ONLY,
  sysAuditFact,
  toFactGaps,
} from '../engine/define-fact.ts';
import type { FactGap } from '../engine/missing-data.ts';
import { EXTRA, LISTING } from '../engine/pass-evidence.ts';
import { configsOf, details } from '../guests/facts.ts';
import { BACKUP_LIST_CACHE_S, withFreshLists } from './fresh-lists.ts';
import { readGroupFilter, serverFactGaps } from './server-facts.ts';

/** Maximum number of guests to look up individually on backup servers. */
const MAX_GUESTS_ASKED = 60;

const jobs = sysAuditFact('backup jobs', 1, ({ call, base }) => readBackupJobs(call, base.inventory), {
  isFreeOfLogText: true,
  ...LISTING,
});

const backups = clusterFact('backups on storages', 4 + MAX_GUESTS_ASKED + MAX_LOOKUPS, readBackups, {
  requestsPerNode: 4,
  disturbs: 'storages',
  dependsOn: [jobs],
  cacheSeconds: BACKUP_LIST_CACHE_S,
  ...LISTING,
});

export const backupHistory = onlineOnly(
  sysAuditFact('logs of the latest backups', 0, readHistory, { requestsPerNode: 6, dependsOn: [jobs], ...SOURCE_ONLY }),
);

export const backupFacts = {
  jobs,
  /** Backup jobs whose last run failed. */
  failedRuns: { dependsOn: [backupHistory], ...LISTING, read: readFailedRuns },
  /** The ids of the jobs whose last run worked. It is empty, and costs nothing, while all the jobs' storages are available. */
  workingJobs: sysAuditFact('last runs of backup jobs', 0, readWorkingJobs, { dependsOn: [jobs], ...EXTRA }),
  /** The paths that each node's vzdump.conf excludes. It costs nothing while no container has a mount point in its backups. */
  nodePatterns: sysAuditFact('paths that vzdump.conf excludes', 0, readExcludedPaths, {
    dependsOn: [jobs, details],
    cacheSeconds: RECENT_S,
    ...EXTRA,
  }),
  backups,
  /** Only set if the token can see the size and verification state of at least some backups. */
  backupDetails: {
    what: 'backup sizes and verification',
    dependsOn: [backups],
    ...LISTING,
    async read(context: ReadContext): Promise<Fact<true>> {
      const { data, factGaps } = await context.once(backups.read);
      if (data === undefined) return { data, factGaps };
      const copies = [...data.backups, ...data.server.backups];
      const hidden = await hiddenDetails(context.call, copies);
      const privilegeGaps = toFactGaps(hidden).map((factGap) => ({
        ...factGap,
        why: "backup sizes and verification state can't be read",
      }));
      const detailGaps = [...privilegeGaps, ...unlistedFactGaps(data)];
      const hasNoData = detailGaps.length > 0 && copies.every(({ source }) => source === 'dry-run' || source === 'log');
      return { data: hasNoData ? undefined : true, factGaps: detailGaps };
    },
  },
  /** Only set if every storage listed all its backups, those of deleted guests too. */
  allBackups: {
    what: 'backups of deleted guests',
    dependsOn: [backups],
    ...EXTRA,
    async read(context: ReadContext): Promise<Fact<true>> {
      const { data } = await context.once(backups.read);
      const byGuest = (data?.places ?? []).flatMap(({ state, needs }) => (state === 'guests' && needs ? [denied(needs)] : []));
      const factGaps = [...byGuest, ...unlistedFactGaps(data)];
      return { data: factGaps.length === 0 || undefined, factGaps };
    },
  },
  /** Only set if a configured backup server has listed one of the cluster's storages. */
  serverBackups: {
    what: 'backups on backup servers',
    dependsOn: [backups],
    ...LISTING,
    async read(context: ReadContext): Promise<Fact<true>> {
      if (backupServersOf(context.call).length === 0) return ABSENT;
      const { data, factGaps } = await context.once(backups.read);
      if (data === undefined) return { data, factGaps };
      if (data.listing === undefined) return ABSENT;
      return { data: data.listing.joined.length > 0 || undefined, factGaps: serverFactGaps(data.listing.gaps) };
    },
  },
} as const satisfies Facts;

/**
 * Returns the gap for storages whose backups are known only from task logs. It names no privilege, because those that list
 * backups can also delete them.
 */
function unlistedFactGaps(clusterBackups: ClusterBackups | undefined): readonly FactGap[] {
  const places = clusterBackups?.places.filter(({ state }) => state === 'logs').map(({ storage }) => ({ storage })) ?? [];
  const why = "this token can't list them, and task logs only show that they were made";
  return places.length === 0
    ? []
    : [{ what: 'whether logged backups still exist', why, places, skipped: 'unable', isByDesign: true }];
}

interface FoundBackups extends ClusterBackups {
  /** The backups on backup servers that had to be asked guest by guest. */
  readonly server: ServerBackups;
  readonly creationTimes: CreationTimes;
}

/** Reads the backups on all storages. Some backup servers can only be queried one guest at a time, which is slow. */
async function readBackups(context: ReadContext): Promise<Reading<FoundBackups>> {
  const { inventory } = context.base;
  const call = await withFreshLists(context);
  const onlyGuest = inventory.guests.find(({ vmid }) => vmid === context.vmid);
  const filter = onlyGuest && { guest: onlyGuest, isOwnNodeOnly: context.subject?.isFirstPass === true };
  const [{ data: lists, ...listGaps }, { data: allJobs }] = await Promise.all([
    readClusterBackups(call, inventory, filter),
    context.once(jobs.read),
  ]);

  // Complete the storages' lists from the backup servers, and then from the task logs.
  const guests = guestsInScope(context);
  const wantedGuests = lists.byGuest.length === 0 ? [] : guestsWorthAsking(guests, lists, allJobs ?? [], call.now() / 1000);
  const guestsToAsk = wantedGuests.slice(0, capFor(call, MAX_GUESTS_ASKED));
  const [server, listsWithSnapshots] = await Promise.all([
    readServerBackups(call, inventory, guestsToAsk, lists.byGuest, guestsToAsk.length),
    readGroupFilter(context).then((readsGroup) => withSnapshots(call, lists, guests, readsGroup)),
  ]);
  const isBrief = context.subject !== undefined && onlyGuest !== undefined;
  const isAboutCluster = context.node === undefined;
  const completed = await addLoggedBackups(call, inventory, listsWithSnapshots.data, server, { guests, isBrief, isAboutCluster });

  // Record the guests that the backup servers weren't asked about, because of the limit or for lack of time.
  const { byGuest } = completed.data;
  const unaskedGuests = new Set(byGuest.length === 0 ? [] : wantedGuests.filter(({ vmid }) => !server.asked.has(vmid)));
  const lateVmids = guestsToAsk.filter((guest) => unaskedGuests.has(guest)).map(({ vmid }) => String(vmid));
  addToBacklog(call.backlog, 'backups', lateVmids);
  const servers = byGuest.map(({ storage }) => storage).join(', ');
  const why = `backups on ${servers} were read for ${server.asked.size} of ${wantedGuests.length} guests; check_backup_coverage reads the rest`;
  const unaskedGaps = lateVmids.length > 0 ? lateGaps(why) : unreadGaps(unaskedGuests.size > 0, why);

  const copies = [...completed.data.backups, ...server.backups];
  const fullyReadGuests = guests.filter((guest) => !unaskedGuests.has(guest));
  const creationTimes = await readCreationTimes(call, inventory, fullyReadGuests, copies, completed.data.listing);
  const data = { ...completed.data, server, creationTimes: creationTimes.data };
  const gaps = mergeGaps(
    listGaps,
    listsWithSnapshots,
    isBrief ? withoutFallbackGaps(completed) : completed,
    server.gaps,
    creationTimes,
    unconfirmedGaps(guests, copies),
    unloggedGaps(context, guests, data, allJobs),
    unaskedGaps,
  );
  return { data, ...gaps };
}

/** Names the guests in a job that the logs leave without a verdict. One that is known to be new lacks nothing yet. */
function unloggedGaps(
  { call, base }: ReadContext,
  guests: readonly Guest[],
  clusterBackups: FoundBackups,
  allJobs: readonly BackupJob[] | undefined,
): Gaps {
  if (!clusterBackups.places.some(usesLogs)) return NO_GAPS;
  const facts = {
    ...clusterBackups,
    everywhere: clusterBackups,
    jobs: allJobs,
    nodes: base.inventory.nodes,
    definitions: [],
    allStorages: false,
  };
  const coverage = guests.map(createBackupJudge(facts, { now: call.now() / 1000 }));
  const unknown = coverage.filter(({ state, isRecent, newFor }) => state === 'hidden' && !isRecent && newFor === undefined);
  const vmids = unknown.filter(({ targets }) => targets?.some(isTargetJudgedByLogs)).map(({ guest }) => guest.vmid);
  return unreadGaps(vmids.length > 0, `the task logs don't show whether there is a recent backup of ${shortList(vmids)}`);
}

/**
 * Names the guests whose last backup may be unfinished. A log that can't be read is no reason for an alarm, but the checks
 * on such a guest's backups haven't passed either.
 */
function unconfirmedGaps(guests: readonly Guest[], copies: readonly BackupCopy[]): Gaps {
  const copiesOf = copiesByGuest(
    copies.filter(({ unfinished }) => !unfinished),
    new Map(),
  );
  const vmids = guests.filter((guest) => copiesOf(guest).own[0]?.mayBeUnfinished).map(({ vmid }) => vmid);
  return unreadGaps(vmids.length > 0, `the last backup of ${shortList(vmids)} may be unfinished; see check_backup_coverage`);
}

/** The guests whose verdict a backup server can change, those with the oldest backup elsewhere first. */
function guestsWorthAsking(
  guests: readonly Guest[],
  clusterBackups: ClusterBackups,
  allJobs: readonly BackupJob[],
  now: number,
): readonly Guest[] {
  const copiesOf = copiesByGuest(clusterBackups.backups, NO_CREATION_TIMES);
  return guests
    .flatMap((guest) => {
      const guestJobs = allJobs.filter((job) => job.enabled && jobSelects(job, guest) === true);
      const newest = copiesOf(guest).own.find(({ unfinished }) => !unfinished)?.time ?? 0;
      const isTarget = clusterBackups.byGuest.some(({ storage }) =>
        guestJobs.some((job) => targetStorageOn(job, guest.node) === storage),
      );
      const maxAge = guestJobs.length === 0 ? MIN_AGE_WITHOUT_JOB : Math.min(UNKNOWN_SCHEDULE, ...guestJobs.map(allowedAge));
      return isTarget || now - newest > maxAge ? [{ guest, newest }] : [];
    })
    .sort((a, b) => a.newest - b.newest)
    .map(({ guest }) => guest);
}

async function readExcludedPaths(context: ReadContext): Promise<Reading<NodePatterns>> {
  const [configs, { data: allJobs = [] }] = await Promise.all([configsOf(context), context.once(jobs.read)]);
  const containers = configs.filter(({ config }) => config.disks.some(isIncludedMount)).map(({ guest }) => guest);
  return readNodePatterns(context.call, containers, allJobs);
}

function guestsInScope({ base, node, vmid }: ReadContext): readonly Guest[] {
  return base.inventory.guests.filter(
    (guest) => !guest.template && (node === undefined || guest.node === node) && (vmid === undefined || guest.vmid === vmid),
  );
}

function readHistory(context: ReadContext): Promise<Reading<BackupHistory>> {
  const nodes = nodesInScope(context);
  const guests = guestsInScope(context).filter(({ node }) => nodes.includes(node));
  return readBackupHistory(context.call, context.base.inventory, { guests, nodes, vmid: context.vmid });
}

async function readFailedRuns(context: ReadContext): Promise<Fact<readonly FailedRuns[]>> {
  const [jobsFact, { data, factGaps }] = await Promise.all([context.once(jobs.read), context.once(backupHistory.read)]);
  const failed = jobsFact.data && data && findFailingJobs(data);
  return { data: failed, factGaps: [...jobsFact.factGaps, ...factGaps] };
}

async function readWorkingJobs({ call, base: { inventory }, once }: ReadContext): Promise<Reading<ReadonlySet<string>>> {
  const isUnavailable = (storage: string): boolean => {
    const states = inventory.storages.filter((row) => row.storage === storage).map(({ status }) => status);
    return states.includes('inactive') || !states.includes('available');
  };
  const affectedJobs =
    (await once(jobs.read)).data?.filter((job) => job.enabled && targetStoragesOf(job).some(isUnavailable)) ?? [];
  if (affectedJobs.length === 0) return withGaps(new Set());
  const nodes = onlineNodes(inventory);
  const lastRuns = affectedJobs.flatMap((job) => nodes.map((node) => searchLastJobRun(job, node)));
  const history = await readBackupHistory(call, inventory, { guests: [], nodes, extraSearches: lastRuns });
  return withGaps(findWorkingJobIds(history.data), history);
}
