import { counted, formatDuration, inSentence } from '../../answer/units.ts';
import type { HealthSettings } from '../../config/settings.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import { describeAddresses } from '../../pve/guests/get-guest-network.ts';
import { isOffline } from '../../pve/guests/get-guest-status.ts';
import { describeHostMemory } from '../../pve/guests/guest-memory.ts';
import { guestTitle, stateInWords } from '../../pve/guests/guest-text.ts';
import { describeSnapshots } from '../../pve/guests/list-snapshots.ts';
import { snapshotBlockers } from '../../pve/guests/snapshot-blockers.ts';
import { isFailing } from '../../pve/ha/replication-status.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { companionsText, observationText } from '../../pve/metrics/observation-text.ts';
import { isStall } from '../../pve/metrics/observe.ts';
import { describeFaults } from '../../pve/needs/need-rows.ts';
import { isAtWork } from '../../pve/tasks/read-guest-tasks.ts';
import { nameOfTask } from '../../pve/tasks/read-tasks.ts';
import { timesText } from '../../pve/tasks/repeats.ts';
import { isBackupJob } from '../../pve/tasks/task-types.ts';
import { DAY } from '../../time/durations.ts';
import { describeBackups } from '../backups/guest-backups-answer.ts';
import { startsByItself } from '../health/checks/guest-intent.ts';
import { describeMigration, type Migration } from '../placement/migration.ts';
import { shortModel } from '../placement/obstacles/cpu.ts';
import { describeLastChange, wentDownUnasked, wentDownWithNode } from './guest-last-change.ts';
import { leftDiskOf } from './guest-left-disk.ts';
import { findingRows } from './guest-rows.ts';
import { decidingSettings, seemsUnbooted } from './guest-settings.ts';
import { isUnwell, ongoingTrouble, taskBeforeTrouble } from './guest-unwell.ts';
import { type GuestReview, isAmiss } from './read-guest-review.ts';
import { describeLogged, isSerious } from './read-logged-trouble.ts';
import { rivalText } from './read-rival.ts';

const QUOTED_CHARS = 140;
/** Of the faults below it. The section depends_on has them all. */
const MAX_FAULTS = 2;

interface Circumstances {
  readonly migration: Migration | undefined;
  readonly nowMs: number;
  readonly thresholds: HealthSettings['thresholds'];
}

/** Trouble comes first, because a long headline loses its end. */
export function guestHeadline(review: GuestReview, { migration, nowMs, thresholds }: Circumstances): string {
  const { guest, inventory, starting, strains, needs, logged } = review;
  const change = lastChangeText(review);
  const place = placeOfLastChange(review);
  const parts = [
    stateText(review),
    ...endText(review, nowMs),
    starting,
    leftDiskText(review),
    loopText(review, nowMs),
    ...strains,
    ...unwellText(review, nowMs),
    place === 'lead' ? change : undefined,
    ...moveText(review),
    ...taskAtWork(review, nowMs),
    // What keeps a guest from starting has been said, and more exactly than its finding or its failed start would.
    starting === undefined ? worstFinding(review) : undefined,
    ...(isOffline(inventory, guest.node) ? [] : describeFaults(needs, guest.node).slice(0, MAX_FAULTS)),
    ...tasksBeside(review, nowMs),
    migration && describeMigration(migration),
    starting === undefined ? taskTrouble(review, nowMs) : undefined,
    lockText(review),
    ...logged.filter(isSerious).map((trouble) => describeLogged(trouble, nowMs)),
    ...journalText(review),
    starting === undefined ? infoFindings(review) : undefined,
    place === 'news' ? change : undefined,
    ...settingsText(review),
    ...describeHostMemory(guest, thresholds),
    ...overview(review, nowMs),
    place === 'end' ? change : undefined,
    ...(review.isBrief ? plainAddresses(review) : []),
  ];
  return `${guestTitle(guest)}: ${parts.filter((part) => part !== undefined).join('; ')}`;
}

/** An ordinary start ends a short headline. It goes into a note if a long one would lose it, or it is old and by nobody known. */
export function placeOfLastChange(review: GuestReview): 'lead' | 'news' | 'end' | 'note' {
  const { guest, inventory, lastChange, isBrief } = review;
  if (wentDownUnasked(lastChange) || guest.status !== 'running') return 'news';
  const isRecent = inventory.readAt - (lastChange?.time ?? 0) < DAY;
  if (review.riskyMove !== undefined || (isRecent && isUnwell(review))) return 'lead';
  const isTelling = lastChange?.by !== undefined || isRecent;
  return isTelling && (isBrief || !isAmiss(review)) ? 'end' : 'note';
}

function stateText({ guest, inventory, obstacles }: GuestReview): string {
  // A lock that keeps it from starting is named among those reasons.
  const showsLock = guest.lock !== undefined && obstacles.every(({ kind }) => kind !== 'lock');
  return [
    isOffline(inventory, guest.node) ? `state unknown (${guest.node} is offline)` : stateInWords(guest.status),
    ...(guest.template ? ['template'] : []),
    ...(showsLock ? [`locked (${guest.lock})`] : []),
  ].join(', ');
}

function timeSince(time: number, nowMs: number): string {
  return formatDuration(Math.max(0, nowMs / 1000 - time));
}

function ago(time: number, nowMs: number): string {
  return `${timeSince(time, nowMs)} ago`;
}

function unwellText(review: GuestReview, nowMs: number): readonly string[] {
  const { history, neighbours, strains, inventory } = review;
  const trouble = ongoingTrouble(history);
  const task = taskBeforeTrouble(review, inventory.readAt);
  const isStrain = trouble !== undefined && isStall(trouble) && strains.length > 0;
  return [
    ...(trouble === undefined || isStrain ? [] : [observationText(trouble)]),
    ...(neighbours.length === 0 ? [] : [`its node's load rose with guest ${companionsText(neighbours.slice(0, 1), 1)}`]),
    ...(task?.start === undefined ? [] : [`${task.type} ran ${ago(task.start, nowMs)}`]),
  ];
}

function leftDiskText(review: GuestReview): string | undefined {
  const left = leftDiskOf(review);
  if (left === undefined) return undefined;
  const place = `${left.disk.key} is on ${left.disk.storage}, which is not shared`;
  if (left.cameFrom === undefined) return `${place}, so the disk may be on another node`;
  return `${place}, and the guest came from ${left.cameFrom} without a migration, so the disk may still be on ${left.cameFrom}`;
}

function moveText({ riskyMove }: GuestReview): readonly string[] {
  if (riskyMove === undefined) return [];
  const { cpuType, source, own, other } = riskyMove;
  return [
    `with CPU type ${cpuType}, it moved live between different CPUs (${shortModel(own)} on ${source}, ${shortModel(other)} here)`,
  ];
}

function settingsText(review: GuestReview): readonly string[] {
  const { guest, dossier, sections, lastChange } = review;
  if (dossier.config === undefined || sections !== undefined || !isActive(guest)) return [];
  const signs = { isUnbooted: seemsUnbooted(dossier, lastChange), isUnwell: isUnwell(review) };
  return decidingSettings(dossier.config, signs);
}

/** The journal's line about the end of the guest's last run. One from before its last start says nothing about why it is down. */
function endOfLastRun({ guest, journal, lastChange }: GuestReview): LineGroup | undefined {
  const end = journal?.end;
  if (end === undefined || guest.status !== 'stopped') return end;
  const since = lastChange?.earlierStart?.start ?? lastChange?.task?.start ?? 0;
  return end.last >= since ? end : undefined;
}

function endText(review: GuestReview, nowMs: number): readonly string[] {
  const { guest, journal, lastChange } = review;
  const end = endOfLastRun(review);
  if (end !== undefined && faultTypeOf(end)?.part === 'memory')
    return [`${guest.node} ran out of memory and killed it ${ago(end.last, nowMs)}`];
  if (end !== undefined) return [`it crashed ${ago(end.last, nowMs)}: ${quotedLine(end)}`];
  const ranSince = wentDownUnasked(lastChange) ? lastChange?.earlierStart?.start : undefined;
  if (journal?.crash === undefined || ranSince === undefined || ranSince > journal.crash.time) return [];
  return [`${guest.node} went down without a shutdown, and booted ${ago(journal.crash.time, nowMs)}`];
}

function journalText(review: GuestReview): readonly string[] {
  if (review.journal === undefined || endOfLastRun(review) !== undefined) return [];
  const [line] = [...review.journal.own, ...review.journal.below];
  return line === undefined ? [] : [`in the journal: ${quotedLine(line)}`];
}

function quotedLine(group: LineGroup): string {
  return shortenError(groupText(group), QUOTED_CHARS);
}

export function lastChangeText(review: GuestReview): string | undefined {
  const { lastChange, guest, inventory, dossier } = review;
  if (lastChange === undefined) return undefined;
  const text = describeLastChange(lastChange, guest, inventory.readAt, endOfLastRun(review) !== undefined);
  const staysOff = wentDownWithNode(lastChange) && dossier.config !== undefined && !startsByItself(dossier.config, guest);
  return staysOff ? `${text}, and it isn't set to start at boot` : text;
}

function worstFinding({ guest, findings }: GuestReview): string | undefined {
  const [worst, ...others] = findingRows(findings);
  if (worst === undefined || worst.severity === 'info') return undefined;
  // "Can't start" would contradict the state that the headline begins with.
  const when = worst.id === 'PVE-G30' && isActive(guest) ? ' once it is stopped' : '';
  return `${worst.severity}: ${worst.what}${when}${others.length === 0 ? '' : `, and ${counted(others.length, 'other finding')}`}`;
}

/** They have no order of severity, and any of them can be the cause of another. */
function infoFindings({ findings }: GuestReview): string | undefined {
  if (findings.length === 0 || findings.some(({ severity }) => severity !== 'info')) return undefined;
  return `info: ${[...new Set(findings.map(({ check }) => check.what))].join(' / ')}`;
}

function taskAtWork({ open }: GuestReview, nowMs: number): readonly string[] {
  const task = open.find(isAtWork);
  if (task?.start === undefined) return [];
  const isJob = isBackupJob(task);
  return [`${isJob ? 'a backup job' : task.type} has been running for ${timeSince(task.start, nowMs)}`];
}

function lockText({ rival, open }: GuestReview): string | undefined {
  if (rival === undefined || rival.task.upid === open.find(isAtWork)?.upid) return undefined;
  return `when ${rival.failed.type} began, ${rivalText(rival.task, rival.failed)}`;
}

function loopText({ loop }: GuestReview, nowMs: number): string | undefined {
  if (loop === undefined) return undefined;
  const stops = loop.stoppedBy === undefined ? '' : `, and ${loop.stoppedBy} stopped it in between`;
  return `within ${timeSince(loop.since, nowMs)}, it has ${loop.hasFailed ? 'failed to start' : 'been started'} ${timesText(loop.starts)}${stops}`;
}

function tasksBeside({ beside }: GuestReview, nowMs: number): readonly string[] {
  const [task, ...others] = beside;
  if (task?.start === undefined) return [];
  const rest = others.length === 0 ? '' : `, beside ${inSentence(others.map(nameOfTask), 'and', 2)}`;
  return [`${nameOfTask(task)} has been running for ${timeSince(task.start, nowMs)}${rest}`];
}

/** The newest failure that still stands or, without one, the newest warning. */
function taskTrouble({ guest, open, causes }: GuestReview, nowMs: number): string | undefined {
  const [failed, ...earlier] = open.filter(({ state }) => state === 'failed');
  const task = failed ?? open.find(({ state }) => state === 'warning');
  if (task === undefined) return undefined;
  const where = task.node === guest.node ? '' : ` on ${task.node}`;
  const when = task.start === undefined ? '' : ` ${ago(task.start, nowMs)}`;
  const why = shortenError(causes.get(task.upid) ?? task.status ?? 'no reason given', QUOTED_CHARS);
  const rest = earlier.length === 0 ? '' : ` (${counted(earlier.length, 'earlier task')} also failed)`;
  return `${task.type} ${task === failed ? 'failed' : 'warned'}${where}${when}: ${why}${rest}`;
}

function overview({ guest, inventory, dossier, findings, backupDowntime }: GuestReview, nowMs: number): readonly string[] {
  const { config, features, backups, snapshots, pending, replication, network } = dossier;
  const parts: string[] = [];
  const failing = replication?.filter(isFailing).length ?? 0;
  if (failing > 0 && findings[0]?.check.id !== 'PVE-R01') parts.push(`${counted(failing, 'replication job')} failing`);
  // For a stopped guest, only static addresses are known.
  if (network !== undefined && (isActive(guest) || network.addresses.length > 0)) parts.push(describeAddresses(network));
  if (backups !== undefined) parts.push(describeBackups(backups, nowMs));
  if (backupDowntime !== undefined) parts.push(`its last backup took it offline for ${formatDuration(backupDowntime)}`);
  if (snapshots !== undefined) parts.push(describeSnapshots(snapshots, nowMs));
  // The web interface doesn't offer a snapshot that would be refused, so no failed task need show the trouble.
  const asksForSnapshots = config !== undefined && snapshots !== undefined && features?.snapshot !== true && !guest.template;
  const blockers = asksForSnapshots ? snapshotBlockers(config, inventory.storages) : [];
  if (blockers.length > 0)
    parts.push(`${inSentence(blockers, 'and', 3)} ${blockers.length === 1 ? 'prevents' : 'prevent'} snapshots`);
  if (pending !== undefined && pending.changes.length > 0) parts.push(counted(pending.changes.length, 'pending change'));
  return parts;
}

/** Returns a guest's first three addresses, because the answer about several guests has no table of them. */
function plainAddresses({ dossier }: GuestReview): readonly string[] {
  const addresses = dossier.network?.addresses.map((a) => a.address) ?? [];
  return addresses.length === 0 ? [] : [addresses.slice(0, 3).join(', ') + (addresses.length > 3 ? ', ...' : '')];
}
