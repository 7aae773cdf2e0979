import { extra, int, list, record, table, text, time } from '../../answer/spec.ts';
import { counted, formatPercent, inSentence, shareOf, shortList } from '../../answer/units.ts';
import { attemptReading, deniedAsHidden, mergeGaps, type Reading, visiblePrefix } from '../../api/reading.ts';
import { failureRecipients, routeOf } from '../../health/notifications/failure-recipients.ts';
import { NEARLY_FULL } from '../../models/metrics/read-space-outlooks.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobCoverage, jobSelects, selectionGaps } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, backupJobTitle, readBackupJobs, selectionText, targetsOf } from '../../pve/backups/read-jobs.ts';
import { labelOf } from '../../pve/inventory/guest-names.ts';
import { type Guest, guestCoverage, type Inventory, readInventory } from '../../pve/inventory/read-inventory.ts';
import { readFreeSpace } from '../../pve/needs/read-free-space.ts';
import { noRoomText } from '../../pve/storage/read-space.ts';
import { mergeStorages, readStorageDefinitions, type Storage, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import { type Notifications, readNotifications } from '../../pve/tasks/read-notifications.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { see } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';

const MAX_NAMED = 30;

export const listBackupJobs = defineTool({
  name: 'list_backup_jobs',
  title: 'Backup jobs',
  toolset: 'backups',
  description:
    'When do backups run? Schedule, next run, target storage and retention of each backup job, and which VMs it includes or leaves out.',
  searchHint: 'vzdump schedule scheduled retention kept keep nightly prune cron plan backups job',
  params: {},
  paged: true,
  output: {
    jobs: table({
      id: text(),
      name: extra(text('its id if someone chose that, else its comment, or its schedule and target')),
      state: text(),
      schedule: text(),
      next_run: time(),
      storage: text(),
      selection: text(),
      guests: int('visible guests it backs up, including templates'),
      mode: text(),
      retention: text(),
      notified_on_failure: text('who is notified'),
      comment: text(),
      options: list('its other settings'),
    }),
    uncovered: record({ count: int('guests not in any enabled job, not counting templates'), guests: text(), templates: text() }),
  },
  async run(_args, call) {
    const [inventory, coverage] = await Promise.all([readInventory(call), guestCoverage(call)]);
    const [{ data: jobs, ...gaps }, notifications, definitions] = await Promise.all([
      readBackupJobs(call, inventory),
      readNotifications(call, false),
      attemptReading(() => readStorageDefinitions(call)),
    ]);
    const targets = await readTargets(call, inventory, jobs);
    const { uncovered, templates, missing } = jobCoverage(jobs, inventory.guests);
    const undecided = selectionGaps(jobs, inventory.guests);
    const doubt = undecided.coverage === 'complete' ? '' : "; can't tell whether there are more";
    const enabled = jobs.filter((j) => j.enabled).length;
    return {
      headline: `${counted(jobs.length, 'backup job')}, ${enabled} enabled; ${uncovered.length} of ${inventory.guests.filter((g) => !g.template).length} ${visiblePrefix(coverage)}guests not in any enabled job${doubt}`,
      sections: {
        jobs: {
          rows: jobs.map((job) => ({
            ...toRow(job, inventory.guests),
            retention: retentionOf(job, definitions.data ?? []),
            notified_on_failure: recipientsOf(job, notifications.data),
          })),
          key: (row) => [row.id ?? ''],
        },
        uncovered:
          uncovered.length === 0
            ? undefined
            : {
                count: uncovered.length,
                guests: guestList(uncovered),
                templates: templates.length === 0 ? undefined : guestList(templates),
              },
      },
      gaps: mergeGaps(gaps, undecided, coverage, targets, definitions, deniedAsHidden(notifications, 'who is notified')),
      notes: [
        ...[...missing].map(
          ([job, vmids]) =>
            `Job ${backupJobTitle(job)} includes ${vmids.length === 1 ? 'VMID' : 'VMIDs'} ${inSentence(vmids)}, but no matching guest is visible.`,
        ),
        ...targets.data,
      ],
      next: uncovered.length === 0 ? [] : [see('check_backup_coverage', "shows the age of each guest's latest backup")],
    };
  },
});

function toRow(job: BackupJob, guests: readonly Guest[]) {
  return {
    ...job,
    name: backupJobTitle(job),
    options: nonEmpty(job.options ?? []),
    state: job.enabled ? 'enabled' : 'disabled',
    next_run: job.enabled ? job.nextRun : undefined,
    storage: job.storage ?? `default (${targetsOf(job).join(', ') || 'not known'})`,
    selection: selectionText(job),
    guests: job.unknown === undefined ? guests.filter((g) => jobSelects(job, g) === true).length : undefined,
  };
}

/** A job with no retention setting inherits the storage's. */
function retentionOf(job: BackupJob, definitions: readonly StorageDefinition[]): string | undefined {
  if (job.retention !== undefined) return job.retention;
  const targets = targetsOf(job);
  const rules = definitions.flatMap(({ storage, retention }) =>
    retention !== undefined && targets.includes(storage) ? [`${retention} (set on ${storage})`] : [],
  );
  return rules.length === 0 ? undefined : rules.join('; ');
}

/** Returns who is notified of a failed run. */
function recipientsOf(job: BackupJob, notifications: Notifications | undefined): string | undefined {
  if (!job.enabled) return undefined;
  const route = routeOf(job);
  if (route === 'nowhere') return 'nobody: its notifications are switched off';
  if (route === 'unknown') return `unknown: notification-mode=${job.notifies}`;
  if (route === 'own mail') return job.mailto === undefined ? 'nobody: no email address is set' : `mail to ${job.mailto}`;
  return notifications && failureRecipients({ ...job, type: 'vzdump' }, notifications);
}

/** Reports the jobs' storages that are unreachable or full. To stay cheap, the list doesn't read the pools beneath them. */
async function readTargets(call: Call, inventory: Inventory, jobs: readonly BackupJob[]): Promise<Reading<readonly string[]>> {
  // A job runs on the nodes that host its guests, so only those nodes need access to the storage.
  const writers = (storage: Storage): readonly BackupJob[] => {
    const guests = inventory.guests.filter(({ node }) => storage.nodes.includes(node));
    return jobs.filter(
      (job) => job.enabled && targetsOf(job).includes(storage.storage) && guests.some((guest) => jobSelects(job, guest) === true),
    );
  };
  const targets = mergeStorages(inventory, []).filter((s) => writers(s).length > 0);
  const full = targets.filter((s) => (shareOf(s.used, s.total) ?? 0) >= NEARLY_FULL);
  const { data: space, ...gaps } = await readFreeSpace(call, full, inventory);
  const messages = targets.flatMap((s) => {
    const where = s.shared ? s.storage : `${s.storage} on ${s.nodes[0]}`;
    if (s.state === 'inactive') {
      const failing = writers(s).map(backupJobTitle);
      return [
        `${where} can't be reached, so ${failing.length === 1 ? 'job' : 'jobs'} ${failing.join(', ')} will fail${s.shared ? '' : ' on that node'}.`,
      ];
    }
    return space.free.get(s) === 0 ? [`${where} is ${formatPercent(shareOf(s.used, s.total) ?? 0)} full; ${noRoomText(s)}.`] : [];
  });
  return { data: messages, ...gaps };
}

function guestList(guests: readonly Guest[]): string {
  return shortList(guests.map(labelOf), MAX_NAMED);
}
