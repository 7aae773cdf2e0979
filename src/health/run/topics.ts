/**
 * Decides which checks and findings belong in an answer to `area=`.
 *
 * Each check is filed under one area, but a user who names an area means a *topic*, which is wider. "Service failed" is filed
 * under `nodes`, but if that service is postfix, mail isn't sent. So the topic `notifications` *borrows* the check:
 * `area=notifications` runs it, shows its finding about postfix, and drops the one about corosync.
 *
 * `BORROWED` lists these *loans* for each topic. As a rule, they cover only *alarms*: warnings and critical findings. A
 * finding's `on` is its object, and its `fault` is the part at fault, such as `postfix`.
 */

import type { Area, CheckFinding, CheckInfo } from '../../findings/check.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import type { Severity } from '../../findings/severity.ts';
import { FAULTS } from '../../logs/faults.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { factDefinitionOf, type HealthFacts } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';
import type { FactDefinition } from '../engine/define-fact.ts';
import { queriesAgent } from '../engine/read-guests.ts';
import { backupDependencies } from '../subject/backup-dependencies.ts';
import { isAbout } from '../subject/subject.ts';

/** What the call has read. */
interface TopicScope {
  readonly facts: HealthFacts;
  readonly inventory: Inventory;
}

type Filter = (result: CheckFinding, scope: TopicScope) => boolean;

interface Loan {
  /** What is borrowed: single checks, or all checks of an area. */
  readonly from: readonly (CheckId | Area)[];
  /** Picks the alarms that belong to the topic, if not all do. */
  readonly only?: Filter;
  /** Set if it applies only to a question about one guest. */
  readonly needsGuest?: true;
  /** Set if info findings belong to the topic too. */
  readonly includesInfo?: true;
}

const FAILED_TASK_CHECKS: readonly CheckId[] = [CHECK.taskFailed, CHECK.taskDied];
const FULL_ROOT_FILE_SYSTEM: Loan = { from: [CHECK.rootFileSystemFull] };
const LOGGED_DISK_FAULTS: Loan = { from: [CHECK.faultInJournal], only: isLoggedDiskFault };
const HANGING_DISKS: Loan = { from: [CHECK.nodePartHangs], only: hasFault('storage', 'lvm', 'zfs', 'disk') };

/** What each topic borrows. dev/docs/write-health-checks.ts describes it for the manual. */
const BORROWED: Partial<Record<Area, readonly Loan[]>> = {
  storage: [
    { from: ['disks', 'ceph'] },
    { from: [CHECK.diskOnUnavailableStorage, CHECK.guestDiskMissing] },
    { from: [CHECK.containerDiskFillingUp, CHECK.vmFileSystemFillingUp] },
    FULL_ROOT_FILE_SYSTEM,
    LOGGED_DISK_FAULTS,
    HANGING_DISKS,
  ],
  disks: [
    { from: [CHECK.thinMetadataFull, CHECK.nonStorageThinPoolFull] },
    { from: [CHECK.storageFull], only: isOnThinPool },
    { from: [CHECK.storageNotMounted] },
    { from: [CHECK.containerDiskFillingUp] },
    { from: [CHECK.vmFileSystemFillingUp], needsGuest: true }, // It would ask every VM's agent, which no check of disks does
    FULL_ROOT_FILE_SYSTEM,
    LOGGED_DISK_FAULTS,
    HANGING_DISKS,
  ],
  backups: [
    { from: [CHECK.storageFull, CHECK.storageSoonFull, CHECK.storageNotMounted], only: isOnBackupStorage },
    { from: [CHECK.rootFileSystemFull, CHECK.faultInJournal], only: isUnderBackupTarget },
    {
      from: [CHECK.zfsPoolUnhealthy, CHECK.zfsPoolFillingUp, CHECK.zfsDataErrors, CHECK.zfsDeviceFaults],
      only: isUnderBackupTarget,
    },
    { from: [CHECK.backupLoggedErrors, CHECK.guestOnFormerNode] },
    { from: [CHECK.taskHangs, ...FAILED_TASK_CHECKS], only: isBackupTask },
    { from: [CHECK.staleLock], only: hasFault('backup') },
    deadServices('pvescheduler'),
  ],
  updates: [{ from: ['versions'] }, failedTasks('aptupdate')],
  network: [
    { from: [CHECK.nodeLacksClusterLink, CHECK.clusterLinkAddressMissing, CHECK.clusterLinkDown] },
    { from: [CHECK.nodeNameResolvesWrongly, CHECK.noNameServer] },
    { from: [CHECK.duplicateMacAddress, CHECK.duplicateIpAddress, CHECK.guestHasNodeAddress] },
    { from: [CHECK.bridgeNotVlanAware, CHECK.guestBridgeNotStartedAtBoot] },
    // Each of these leaves a guest without its network, even where that is no alarm.
    { from: [CHECK.guestBridgeMissing, CHECK.vlanNotAllowedOnBridge, CHECK.allNicsDisconnected], includesInfo: true },
    { from: [CHECK.faultInJournal], only: (result) => loggedPartOf(result) === 'network' },
    failedTasks('srvreload networking', 'reloadnetworkall'),
  ],
  guests: [
    { from: [CHECK.haResourceInError, CHECK.haResourceRecovering, CHECK.haResourceStopped] },
    { from: [CHECK.faultInJournal], only: ({ finding }) => finding.on.vmid !== undefined }, // A guest crashed or was killed
    { from: [CHECK.nodeOffline], only: isOnNodeWithGuests },
    { from: [CHECK.guestOnFormerNode, CHECK.zfsDiskInVm] },
    { from: [CHECK.taskHangs, ...FAILED_TASK_CHECKS], only: isGuestTask },
  ],
  nodes: [{ from: [CHECK.nodeOffline, CHECK.guestOnFormerNode] }],
  cluster: [{ from: [CHECK.clocksOutOfSync] }, deadServices('corosync', 'pve-cluster')],
  ha: [{ from: [CHECK.haGuestWithLocalHardware, CHECK.haGuestWithLocalDisks] }, deadServices('pve-ha-crm', 'pve-ha-lrm')],
  replication: [deadServices('pvescheduler')],
  firewall: [deadServices('pve-firewall', 'proxmox-firewall')],
  certificates: [failedTasks('acmerenew')],
  notifications: [deadServices('postfix')],
};

/** Whether a check is filed under one of these areas, or one of them borrows it. */
export function runsForTopics(check: CheckInfo, areas: readonly Area[], vmid: number | undefined): boolean {
  if (areas.includes(check.area)) return true;
  return loansOf(check, check.severity, areas).some(({ needsGuest }) => !needsGuest || vmid !== undefined);
}

/** Whether a selected check runs only because one of these areas borrows it. */
export function isBorrowed({ area }: CheckInfo, areas: readonly Area[] = []): boolean {
  return areas.length > 0 && !areas.includes(area);
}

/** Whether a finding belongs in an answer about these areas. Of a borrowed check's findings, as a rule only alarms can. */
export function isOnTopic(result: CheckFinding, areas: readonly Area[], scope: TopicScope): boolean {
  if (!isBorrowed(result.check, areas)) return true;
  return loansOf(result.check, result.severity, areas).some(({ only }) => only?.(result, scope) ?? true);
}

/**
 * Returns a borrowed check without the optional data (`uses`) that would query guest agents or wake disks, because it isn't
 * worth that. With `area=storage`, the disks' data stays, as that topic reads SMART anyway.
 */
export function withoutDisturbingReads(check: Check, areas: readonly Area[] = []): Check {
  const sparesDisks = !areas.includes('storage');
  const disturbs = (fact: FactDefinition<unknown>): boolean => queriesAgent(fact) || (sparesDisks && fact.disturbs === 'disks');
  const uses = check.uses.filter((name) => !disturbs(factDefinitionOf(name)));
  return uses.length === check.uses.length ? check : { ...check, uses };
}

/** Returns the loans by which these topics borrow a check's findings of this severity. */
function loansOf({ id, area }: CheckInfo, severity: Severity, topics: readonly Area[]): readonly Loan[] {
  const loans = topics
    .flatMap((topic) => BORROWED[topic] ?? [])
    .filter(({ includesInfo }) => severity !== 'info' || includesInfo);
  return loans.filter(({ from }) => from.some((source) => source === id || source === area));
}

function failedTasks(...types: readonly string[]): Loan {
  return { from: FAILED_TASK_CHECKS, only: hasFault(...types) };
}

function deadServices(...names: readonly string[]): Loan {
  return { from: [CHECK.serviceFailed, CHECK.coreServiceStopped], only: hasFault(...names) };
}

/** Picks the findings whose fault, such as `aptupdate`, begins with one of these names. */
function hasFault(...names: readonly string[]): Filter {
  return ({ finding: { fault = '' } }) => names.some((name) => fault.startsWith(name));
}

function isBackupTask({ finding }: CheckFinding): boolean {
  return isTaskType(finding.task, 'backup');
}

/** Whether the task concerns a guest. Backups don't count, because they are a topic of their own. */
function isGuestTask(result: CheckFinding): boolean {
  const { vmids = [] } = result.finding.task ?? {};
  return vmids.length > 0 && !isBackupTask(result);
}

/** Returns the part of the node that a fault from the journal concerns. */
function loggedPartOf({ finding }: CheckFinding): string | undefined {
  return Object.entries(FAULTS).find(([kind]) => kind === finding.reason)?.[1].part;
}

function isLoggedDiskFault(result: CheckFinding): boolean {
  return result.finding.stake === 'data' || ['disk', 'array', 'sectors', 'thin pool'].includes(loggedPartOf(result) ?? '');
}

function isOnThinPool({ finding: { on } }: CheckFinding, { inventory }: TopicScope): boolean {
  return inventory.storages.some(({ storage, plugin }) => storage === on.storage && plugin === 'lvmthin');
}

function isOnNodeWithGuests({ finding: { on } }: CheckFinding, { inventory }: TopicScope): boolean {
  return inventory.guests.some(({ node, template }) => node === on.node && !template);
}

/** Any storage that takes backups counts, even if no job uses it: a script may write there. */
function isOnBackupStorage({ finding: { on } }: CheckFinding, { inventory }: TopicScope): boolean {
  return inventory.storages.some(({ storage, content }) => storage === on.storage && content.includes('backup'));
}

/** Whether the finding is about a storage that its node's guests are backed up to, or about a pool under one. */
function isUnderBackupTarget(result: CheckFinding, { facts, inventory }: TopicScope): boolean {
  const { node = '' } = result.finding.on;
  const guests = inventory.guests.filter((guest) => guest.node === node);
  return backupDependencies(node, guests, { facts, inventory }).some((part) => isAbout(result, part));
}
