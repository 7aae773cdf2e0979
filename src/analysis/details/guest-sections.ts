/** The sections of get_guest's answer, and what their limits leave out. */

import { nonEmpty } from '../../collections/non-empty.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { groupText } from '../../logs/digest-lines.ts';
import type { Call } from '../../pve/api/call.ts';
import { diskRow } from '../../pve/guests/get-guest-config.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { fullness } from '../../pve/guests/read-agent.ts';
import { hasSecureBootKeys } from '../../pve/guests/secure-boot.ts';
import { historyLine, historyText } from '../../pve/metrics/observation-text.ts';
import { needRows } from '../../pve/needs/need-rows.ts';
import { LATEST_TASKS } from '../../pve/tasks/read-guest-tasks.ts';
import { backupRows, backupSafety } from '../backups/guest-backups-answer.ts';
import type { Migration } from '../placement/migration.ts';
import { migrationSections } from '../placement/migration-answer.ts';
import { lastChangeText } from './guest-headline.ts';
import { actorText } from './guest-last-change.ts';
import {
  diskCells,
  featuresRow,
  fileSystemRow,
  findingRows,
  firewallRow,
  guestRow,
  newestFirst,
  nicCells,
  optionEntries,
  pendingCells,
  replicationRows,
  shortRow,
  snapshotCells,
  taskRow,
} from './guest-rows.ts';
import { type GuestReview, isAmiss, wants } from './read-guest-review.ts';

/** Row limit for each section. A note says how many rows were omitted and which tool, if any, shows them. */
const MAX_ROWS = {
  journal: 4,
  options: 20,
  disks: 10,
  nics: 6,
  addresses: 10,
  filesystems: 8,
  users: 5,
  snapshots: 4,
  backups: 8,
  replication: 4,
  pending: 8,
  tasks: 8,
  targets: 12,
};
/** The limits for each of several guests. */
const BRIEF_ROWS = { journal: 2, filesystems: 3 };

export type Lists = Pick<More, 'cut'>;

export const WHOLE_LISTS: Lists = { cut: (rows) => rows && nonEmpty(rows) };

/** Truncates lists and records what was omitted. */
export class More {
  readonly #vmid: number;
  readonly #cut: string[] = [];

  constructor(vmid: number) {
    this.#vmid = vmid;
  }

  /** Returns the first `most` rows, or undefined if the list was not read or is empty. */
  cut<T>(rows: readonly T[] | undefined, most: number, what: string, tool?: string): readonly T[] | undefined {
    if (rows === undefined || rows.length === 0) return undefined;
    const rest = rows.length - most;
    if (rest > 0) this.#cut.push(`${rest} more ${what}${tool === undefined ? '' : ` (${tool} vmid=${this.#vmid})`}`);
    return rest > 0 ? rows.slice(0, most) : rows;
  }

  notes(): readonly string[] {
    return this.#cut.length === 0 ? [] : [`Not shown: ${this.#cut.join('; ')}.`];
  }
}

export function briefSections(review: GuestReview, lists: Lists) {
  const { guest, dossier, findings } = review;
  return {
    findings: nonEmpty(findingRows(findings)),
    journal: journalRows(review, lists, BRIEF_ROWS.journal),
    guest: shortRow(guest, dossier),
    filesystems: fileSystemRows(review, lists, BRIEF_ROWS.filesystems),
  };
}

export function guestSections(call: Call, review: GuestReview, migration: Migration | undefined, lists: Lists) {
  const { guest, inventory, dossier, sections, inherited, causes } = review;
  const { config, network, agent, pending } = dossier;
  const isDefault = sections === undefined;
  const options = lists.cut(config && isDefault ? optionEntries(config) : [], MAX_ROWS.options, 'options', 'get_guest_config');
  const storages = inventory.storages.filter(({ node }) => node === guest.node);
  const needs = review.needs.filter(({ fault, isBusy }) => isAmiss(review) || fault !== undefined || isBusy === true);
  const hasOwnRow = ({ storage }: GuestDisk): boolean => needs.some(({ kind, name }) => kind === 'storage' && name === storage);
  const disks = wants(review, 'disks')
    ? config?.disks.map((disk) => ({
        ...(hasOwnRow(disk) ? diskRow(disk) : diskCells(disk, storages, inherited)),
        secure_boot: disk.kind === 'efi' && hasSecureBootKeys(config) ? true : undefined,
      }))
    : undefined;
  const nics = network?.nics.map((nic) => nicCells(nic, inherited));
  const snapshots = newestFirst(dossier.snapshots?.snapshots)?.map(snapshotCells);
  const intervals = thresholdOf(call.session.health.thresholds, 'replication-intervals');
  const replication = replicationRows(dossier, inventory.readAt, intervals);
  const changes = wants(review, 'pending') ? pending?.changes.map(pendingCells) : undefined;
  const tasks = (isDefault ? review.open : dossier.tasks?.slice(0, LATEST_TASKS))?.map((task) =>
    taskRow(task, causes, guest.node),
  );
  return {
    findings: nonEmpty(findingRows(review.findings)),
    journal: journalRows(review, lists, MAX_ROWS.journal),
    history: nonEmpty(
      review.history.map((one) => ({ time: one.observation.from, what: historyLine(one, call.now()), event: historyText(one) })),
    ),
    last_change: lastChangeRow(review),
    depends_on: nonEmpty(needRows(needs, guest.node)),
    // The agent's data is shown in this record, so asking for the agent brings it.
    guest: wants(review, 'agent') ? guestRow(guest, dossier, inherited) : undefined,
    options: options && Object.fromEntries(options),
    disks: lists.cut(disks, MAX_ROWS.disks, 'disks', 'get_guest_config'),
    filesystems: fileSystemRows(review, lists, MAX_ROWS.filesystems),
    nics: lists.cut(nics, MAX_ROWS.nics, 'interfaces', 'get_guest_network'),
    addresses: lists.cut(network?.addresses, MAX_ROWS.addresses, 'addresses', 'get_guest_network'),
    users: lists.cut(agent?.users, MAX_ROWS.users, 'logged-in users'),
    snapshots: lists.cut(snapshots, MAX_ROWS.snapshots, 'snapshots', 'list_snapshots'),
    capabilities: featuresRow(dossier),
    backups: lists.cut(backupRows(dossier.backups, call.now()), MAX_ROWS.backups, 'storages'),
    backup_safety: backupSafety(dossier.backups),
    replication: lists.cut(replication, MAX_ROWS.replication, 'replication jobs', 'list_replication'),
    firewall: wants(review, 'firewall') ? firewallRow(dossier, inherited?.firewall) : undefined,
    pending: lists.cut(changes, MAX_ROWS.pending, 'pending changes', 'get_guest_config'),
    notable_tasks: isDefault ? lists.cut(tasks, MAX_ROWS.tasks, 'tasks', 'list_recent_tasks') : undefined,
    tasks: isDefault ? undefined : tasks && nonEmpty(tasks),
    log_excerpt: review.excerpt?.text,
    cloudinit: dossier.cloudInit,
    ...(migration && migrationSections(migration, lists.cut(migration.targets, MAX_ROWS.targets, 'nodes'))),
  };
}

function journalRows({ guest, journal }: GuestReview, lists: Lists, most: number) {
  if (journal === undefined) return undefined;
  const own = lists.cut([...journal.own, ...journal.below], most, 'kinds of journal lines', 'get_incident_timeline') ?? [];
  const ofNode = lists.cut([...journal.ofBoot, ...journal.nearby], most - 1, "kinds of its node's lines") ?? [];
  return nonEmpty([
    ...own.map((group) => ({ time: group.first, line: groupText(group) })),
    ...ofNode.map((group) => ({
      time: group.first,
      line: `node ${guest.node} logged ${journal.ofBoot.includes(group) ? 'at its boot' : 'meanwhile'}: ${groupText(group)}`,
    })),
  ]);
}

function fileSystemRows({ dossier }: GuestReview, lists: Lists, most: number) {
  const measured = dossier.agent?.fileSystems?.filter((system) => fullness(system) !== undefined);
  return lists.cut(measured?.map(fileSystemRow), most, 'file systems');
}

function lastChangeRow(review: GuestReview) {
  if (review.lastChange === undefined) return undefined;
  const { event, time, by, task } = review.lastChange;
  const ended = review.history.find(({ observation }) => observation.kind === 'end')?.observation.from;
  return { event, time: time ?? ended, by: by && actorText(by), summary: lastChangeText(review), upid: task?.upid };
}
