/**
 * `area=` asks about a topic. Each check is filed under one area, but its alarms can belong to other topics too. Those topics
 * *borrow* the check.
 */

import type { Area, CheckFinding, CheckInfo } from '../../findings/check.ts';
import type { CheckId } from '../../findings/check-ids.ts';
import { FAULTS } from '../../logs/faults.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { factDefinitionOf, type HealthFacts } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';
import type { FactDefinition } from '../engine/define-fact.ts';
import { entersGuests } from '../engine/read-guests.ts';
import { backupDependencies } from '../subject/backup-dependencies.ts';
import { isAbout } from '../subject/subject.ts';

/** What the call has read. */
interface TopicScope {
  readonly facts: HealthFacts;
  readonly inventory: Inventory;
}

type Filter = (result: CheckFinding, scope: TopicScope) => boolean;

interface Loan {
  /** Single checks, or whole areas. */
  readonly from: readonly (CheckId | Area)[];
  /** Picks the alarms that belong to the topic, if not all do. */
  readonly only?: Filter;
  /** Set if it applies only to a question about one guest. */
  readonly needsGuest?: true;
}

const FAILED_TASK_CHECKS: readonly CheckId[] = ['PVE-T01', 'PVE-T04'];
const FULL_ROOT_FILE_SYSTEM: Loan = { from: ['PVE-N02'] };
const LOGGED_DISK_FAULTS: Loan = { from: ['PVE-N18'], only: isLoggedDiskFault };
const HANGING_DISKS: Loan = { from: ['PVE-N19'], only: hasFault('storage', 'lvm', 'zfs', 'disk') };

const BORROWED: Partial<Record<Area, readonly Loan[]>> = {
  storage: [
    { from: ['disks', 'ceph'] },
    { from: ['PVE-G24', 'PVE-G29'] }, // A guest's disk is on an unusable storage, or is missing
    { from: ['PVE-G03', 'PVE-G28'] },
    FULL_ROOT_FILE_SYSTEM,
    LOGGED_DISK_FAULTS,
    HANGING_DISKS,
  ],
  disks: [
    { from: ['PVE-S05', 'PVE-S06'] }, // A thin pool or its metadata is nearly full
    { from: ['PVE-S03'], only: isOnThinPool }, // So is a thin pool that is a storage
    { from: ['PVE-S09'] }, // A disk isn't mounted
    { from: ['PVE-G03'] },
    { from: ['PVE-G28'], needsGuest: true }, // It would ask every VM's agent, which no check of disks does
    FULL_ROOT_FILE_SYSTEM,
    LOGGED_DISK_FAULTS,
    HANGING_DISKS,
  ],
  backups: [
    { from: ['PVE-S03', 'PVE-S08', 'PVE-S09'], only: isOnBackupStorage }, // The storage is full, filling up or unmounted
    { from: ['PVE-N02', 'PVE-N18'], only: isUnderBackupTarget }, // Its file system is full or read-only, or its RAID degraded
    { from: ['PVE-D03', 'PVE-D04', 'PVE-D09', 'PVE-D10'], only: isUnderBackupTarget }, // Its pool is faulty or full
    { from: ['PVE-T05'] }, // A guest's last backup logged errors
    { from: ['PVE-T03', ...FAILED_TASK_CHECKS], only: isBackupTask }, // A backup hangs or failed
    { from: ['PVE-G01'], only: hasFault('backup') }, // A backup has left its lock behind
    deadServices('pvescheduler'),
  ],
  updates: [{ from: ['versions'] }, failedTasks('aptupdate')],
  network: [
    { from: ['PVE-Q07', 'PVE-Q11', 'PVE-Q13'] }, // A corosync link is missing, has a wrong address, or is down
    { from: ['PVE-Q12', 'PVE-N13'] }, // A node's name resolves wrongly, or it has no name server
    { from: ['PVE-G20', 'PVE-G31', 'PVE-G38'] }, // A MAC or IP address is used twice
    { from: ['PVE-G21', 'PVE-G39'] }, // A bridge doesn't carry a guest's VLAN
    { from: ['PVE-G22', 'PVE-G36'] }, // A guest's bridge doesn't exist, or doesn't start at boot
    { from: ['PVE-N18'], only: (result) => loggedPartOf(result) === 'network' }, // A network card hung or was lost
    failedTasks('srvreload networking', 'reloadnetworkall'),
  ],
  guests: [
    { from: ['PVE-H01', 'PVE-H02', 'PVE-H10'] }, // HA has given up on a guest, is recovering it, or finds it stopped
    { from: ['PVE-N18'], only: ({ finding }) => finding.on.vmid !== undefined }, // A guest crashed or was killed
    { from: ['PVE-Q02'], only: isOnNodeWithGuests }, // Their node is offline
    { from: ['PVE-T03', ...FAILED_TASK_CHECKS], only: isGuestTask }, // A guest's task hangs or failed
  ],
  nodes: [{ from: ['PVE-Q02'] }], // A node is offline
  cluster: [
    { from: ['PVE-N11'] }, // The clocks differ
    deadServices('corosync', 'pve-cluster'),
  ],
  ha: [
    { from: ['PVE-G16', 'PVE-G18'] }, // Local hardware or disks tie an HA guest to its node
    deadServices('pve-ha-crm', 'pve-ha-lrm'),
  ],
  replication: [deadServices('pvescheduler')],
  firewall: [deadServices('pve-firewall', 'proxmox-firewall')],
  certificates: [failedTasks('acmerenew')],
  notifications: [deadServices('postfix')],
};

/** Whether a check is filed under one of these areas, or one of them borrows it. */
export function runsForTopics(check: CheckInfo, areas: readonly Area[], vmid: number | undefined): boolean {
  if (areas.includes(check.area)) return true;
  return check.severity !== 'info' && loansOf(check, areas).some(({ needsGuest }) => !needsGuest || vmid !== undefined);
}

/** Whether a selected check runs only because one of these areas borrows it. */
export function isBorrowed({ area }: CheckInfo, areas: readonly Area[] = []): boolean {
  return areas.length > 0 && !areas.includes(area);
}

/** Whether a finding belongs in an answer about these areas. Of a borrowed check's findings, only alarms can. */
export function isOnTopic(result: CheckFinding, areas: readonly Area[], scope: TopicScope): boolean {
  if (!isBorrowed(result.check, areas)) return true;
  return result.severity !== 'info' && loansOf(result.check, areas).some(({ only }) => only?.(result, scope) ?? true);
}

/**
 * Takes the optional data that asks guest agents or wakes disks out of a borrowed check, because it isn't worth that. The
 * topic of storage reads SMART anyway.
 */
export function withoutDisturbingReads(check: Check, areas: readonly Area[] = []): Check {
  const sparesDisks = !areas.includes('storage');
  const disturbs = (fact: FactDefinition<unknown>): boolean => entersGuests(fact) || (sparesDisks && fact.disturbs === 'disks');
  const uses = check.uses.filter((name) => !disturbs(factDefinitionOf(name)));
  return uses.length === check.uses.length ? check : { ...check, uses };
}

function loansOf({ id, area }: CheckInfo, topics: readonly Area[]): readonly Loan[] {
  const loans = topics.flatMap((topic) => BORROWED[topic] ?? []);
  return loans.filter(({ from }) => from.some((source) => source === id || source === area));
}

function failedTasks(...types: readonly string[]): Loan {
  return { from: FAILED_TASK_CHECKS, only: hasFault(...types) };
}

function deadServices(...names: readonly string[]): Loan {
  return { from: ['PVE-N08', 'PVE-N09'], only: hasFault(...names) };
}

/** Picks the findings whose fault, such as `aptupdate`, begins with one of these names. */
function hasFault(...names: readonly string[]): Filter {
  return ({ finding: { fault = '' } }) => names.some((name) => fault.startsWith(name));
}

function isBackupTask({ finding }: CheckFinding): boolean {
  return isTaskType(finding.task, 'backup');
}

/** A guest's backups are a topic of their own. */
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

function isUnderBackupTarget(result: CheckFinding, { facts, inventory }: TopicScope): boolean {
  const { node = '' } = result.finding.on;
  const guests = inventory.guests.filter((guest) => guest.node === node);
  return backupDependencies(node, guests, { facts, inventory }).some((part) => isAbout(result, part));
}
