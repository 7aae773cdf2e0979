/**
 * Judges how safe a guest's backups are: whether they were verified, how far back they go, and whether they have a second
 * copy. A mirror is a place to which a backup server's sync job copies them.
 */

import { placeText } from '../../pbs/datastores/place.ts';
import { isScheduled, serverJobTitle } from '../../pbs/jobs/job.ts';
import type { SyncedCopy } from '../backup-server/copies.ts';
import type { ServerPlace } from '../backup-server/copy-routes.ts';
import { filterVerdicts } from '../backup-server/group-filter.ts';
import { whyUnusable } from './backup-flaws.ts';
import { type Verification, verificationOf } from './best-copy.ts';
import { type BackupCopy, type CreationTimes, type GuestId, isCopyOf } from './copy.ts';
import { groupNameFor, groupToCopies, otherOwnerOf, type ServerListing } from './servers/listing.ts';
import { emptyGroupAt, listSyncedCopies } from './servers/mirrors.ts';

/** A sync job's part in copying one guest. */
export interface GuestMirror {
  readonly job: string;
  readonly jobTitle: string;
  /** The server that runs the job. */
  readonly server: string;
  /** The place that the guest is backed up to. */
  readonly home: ServerPlace;
  /** Where it copies to: `second/office on pbs`, or `store2 on remote offsite` if that server isn't configured. */
  readonly label: string;
  /**
   * - `current`: no backup is overdue there
   * - `behind`: it lacks a backup that is older than its schedule allows or, without a schedule, than a weekly one would
   * - `filtered`: the job leaves the guest out
   * - `manual`: the job has no schedule, and no copy of its making has fallen behind
   * - `unseen`: the target can't be listed, or what it holds under this name may be another guest's
   */
  readonly state: 'current' | 'behind' | 'filtered' | 'manual' | 'unseen';
  /** Whether the job's filter has an exclusion for the guest, as opposed to a list that lacks it. */
  readonly isExcluded: boolean;
  readonly isScheduled: boolean;
  /** Whether it holds an earlier copy, but lacks one that is due, for whatever reason. */
  readonly isLagging: boolean;
  /** The guest's backups there, newest first. */
  readonly copies: readonly BackupCopy[];
}

export interface Safety {
  /** Whether the newest good backup passed verification, and not just a copy of it elsewhere. */
  readonly verified: Verification | undefined;
  /** The newest backup that passed verification. */
  readonly lastVerified: BackupCopy | undefined;
  /** Whether a good backup exists on another storage or datastore than the newest. `behind`: only where a sync job lags. */
  readonly hasSecond: 'yes' | 'behind' | 'no' | 'unseen';
  /** The newest such second copy. */
  readonly second: BackupCopy | undefined;
  /** Whether there may be copies that weren't seen. */
  readonly mayHaveMore: boolean;
  /** Whether this token sees all the jobs that could copy it. */
  readonly seesCopyJobs: boolean;
  /** Where jobs may have put copies that can't be listed. */
  readonly maybeOn: readonly string[];
  /** The time of the oldest good backup; undefined if that wasn't read. */
  readonly oldest: number | undefined;
  readonly mirrors: readonly GuestMirror[];
  /** All good backups, with those that sync jobs made, newest first. */
  readonly everywhere: readonly BackupCopy[];
}

export interface SafetyFacts {
  readonly listing: ServerListing;
  readonly creationTimes: CreationTimes;
  /** In seconds since the epoch. */
  readonly now: number;
  /** Whether every storage that may hold the guest's backups was read. */
  readonly isAllRead: boolean;
}

/** @param good the guest's good backups on the cluster's storages, newest first */
export function judgeBackupSafety(guest: GuestId, good: readonly BackupCopy[], facts: SafetyFacts): Safety {
  const { listing, now } = facts;
  const [newest] = good;
  const { mirrors, unseen, tapes } = findMirrors(guest, facts);
  const mirrored = mirrors.flatMap(({ copies }) => copies.filter((copy) => whyUnusable(copy, now) === undefined));
  const allCopies = [...good, ...mirrored].map((copy) => withSite(copy, listing));
  // Backups of different owners may be of different clusters' guests, so neither stands in for the other.
  const everywhere = allCopies
    .filter(({ otherOwner }) => otherOwner === newest?.otherOwner)
    .sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
  const homeSite = newest && siteOf(withSite(newest, listing));
  const elsewhere = everywhere.filter((copy) => siteOf(copy) !== homeSite);
  const otherOwnersCopies = allCopies.filter((copy) => copy.otherOwner !== newest?.otherOwner && siteOf(copy) !== homeSite);
  const maybeOn = new Set([
    ...unseen,
    ...tapes.map((job) => `tape (job ${serverJobTitle(job)})`),
    ...otherOwnersCopies.map(({ storage }) => storage),
  ]);
  const isListedOnlyByCluster = ({ storage }: BackupCopy): boolean => listing.unjoined.has(storage);
  const mayHaveMore = !facts.isAllRead || !listing.seesCopyJobs || maybeOn.size > 0 || good.some(isListedOnlyByCluster);
  return {
    verified: newest && verificationOf(newest),
    lastVerified: everywhere.find((copy) => copy.verification === 'ok' && copy.isVerifiedHere !== false && !copy.isDoubtful),
    hasSecond: secondCopyAmong(elsewhere, mirrors, mayHaveMore),
    second: elsewhere[0],
    mayHaveMore,
    seesCopyJobs: listing.seesCopyJobs,
    maybeOn: [...maybeOn],
    oldest: oldestTime(everywhere),
    mirrors,
    everywhere,
  };
}

/** Returns undefined if older copies may exist: a group's snapshots weren't read, or only logs show the backups. */
function oldestTime(newestFirst: readonly BackupCopy[]): number | undefined {
  if (newestFirst.some(({ source, standsFor = 1 }) => standsFor > 1 || source === 'log')) return undefined;
  return newestFirst.findLast(({ time }) => time)?.time;
}

/** @param elsewhere the good backups that aren't on the datastore or storage of the newest */
function secondCopyAmong(
  elsewhere: readonly BackupCopy[],
  mirrors: readonly GuestMirror[],
  mayHaveMore: boolean,
): Safety['hasSecond'] {
  const [newest] = elsewhere;
  if (newest === undefined) return mayHaveMore ? 'unseen' : 'no';
  // Sites are compared, not names, because a cluster can have a storage on a sync job's target.
  const isLagging = mirrors.some(({ isLagging, copies }) => isLagging && copies.some((copy) => siteOf(copy) === siteOf(newest)));
  return isLagging ? 'behind' : 'yes';
}

/** A copy's datastore if that is known, or else its storage. Copies on one site are lost together. */
export function siteOf({ site, storage }: BackupCopy): string {
  return site ?? storage;
}

function withSite(copy: BackupCopy, { unjoined }: ServerListing): BackupCopy {
  const site = unjoined.get(copy.storage);
  return site === undefined ? copy : { ...copy, site };
}

/** What the servers' sync jobs have made of a guest's backups, and the tape jobs that have run over them. */
function findMirrors(guest: GuestId, { listing, creationTimes }: SafetyFacts) {
  const name = groupNameFor(guest);
  const homeGroups = listing.backupTargets.flatMap(({ place, listed, mirrors }) => {
    // If the original group is gone or can't be listed, an empty one stands in for it, so that its copies are still found.
    const mirroredGroup = mirrors.map(({ groups }) => groups.get(name)).find((group) => group !== undefined);
    return listed?.groups.get(name) ?? (mirroredGroup && emptyGroupAt(place, mirroredGroup)) ?? [];
  });
  const synced = homeGroups.flatMap((home) => listSyncedCopies(home, listing.copiesOf).map((copy) => ({ home, copy })));
  const mirrors = synced.map(({ home, copy }): GuestMirror => {
    const { route, group } = copy;
    const label = labelOf(copy);
    const mirroredCopies = group === undefined ? [] : groupToCopies(listing, group, label, otherOwnerOf(listing, home));
    const copies = mirroredCopies.filter((candidate) => isCopyOf(candidate, guest, creationTimes));
    const exclusions = route.job.filters.filter((filter) => filter.startsWith('exclude:'));
    return {
      job: route.job.id,
      jobTitle: serverJobTitle(route.job),
      server: route.server,
      home,
      label,
      state: stateOf(copy),
      isExcluded: copy.isFiltered && filterVerdicts(exclusions, [name]).get(name) === false,
      isScheduled: isScheduled(route.job),
      isLagging: copy.state === 'behind',
      copies,
    };
  });
  const groups = [...homeGroups, ...synced.flatMap(({ copy }) => copy.group ?? [])];
  const unseen = synced.flatMap(({ copy }) => (hasUnlistedTarget(copy) ? [labelOf(copy)] : []));
  return {
    mirrors,
    unseen,
    tapes: groups.flatMap((group) => listing.copiesOf(group).tapes).filter(({ last }) => last !== undefined),
  };
}

function labelOf({ place }: SyncedCopy): string {
  return `${placeText(place)} on ${place.server ?? `remote ${place.remote}`}`;
}

/** Whether the target's group wasn't listed. The source alone can still show that the copy is behind. */
function hasUnlistedTarget({ state, group }: SyncedCopy): boolean {
  return state === 'unseen' || (state === 'behind' && group === undefined);
}

function stateOf({ state, isFiltered, isOverdue, route: { job } }: SyncedCopy): GuestMirror['state'] {
  if (state === 'unseen') return state;
  if (!isScheduled(job)) return state === 'behind' && !isFiltered && job.last !== undefined ? 'behind' : 'manual';
  if (isFiltered) return 'filtered';
  return isOverdue ? 'behind' : 'current';
}

/** The scheduled sync jobs that leave a guest out, unless another job copies it. */
export function syncJobsSkippingGuest({ mirrors, maybeOn }: Safety): readonly GuestMirror[] {
  const isCopied = maybeOn.length > 0 || mirrors.some(({ state }) => state === 'current' || state === 'behind');
  return isCopied ? [] : mirrors.filter(({ state }) => state === 'filtered');
}
