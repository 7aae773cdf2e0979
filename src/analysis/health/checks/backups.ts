import { counted, formatDuration, shortList } from '../../../answer/units.ts';
import { groupBy } from '../../../api/group-by.ts';
import { see } from '../../../api/words.ts';
import { type Cause, type Finding, onGuest, onStorage } from '../../../findings/finding.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { targetOf } from '../../../pve/backups/read-jobs.ts';
import { sharesDisk } from '../../../pve/storage-map/storage-map.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../../tool/schedule.ts';
import { flawOf, flawsOf } from '../../backups/backup-flaws.ts';
import { bestCopyText } from '../../backups/best-copy.ts';
import { type BackupCopy, copiesByGuest, isSound } from '../../backups/copy.ts';
import type { GuestCoverage } from '../../backups/coverage.ts';
import { issuesOf } from '../../backups/coverage-issues.ts';
import { orphansOf, REUSED } from '../../backups/orphans.ts';
import { backupNow } from './backup-advice.ts';
import { backupCopyChecks } from './backup-copies.ts';
import { excludedVolumesCheck } from './backup-exclusions.ts';
import { backupJobChecks, causedByJob } from './backup-jobs.ts';
import { withoutJobChecks } from './backup-without-job.ts';
import { type Check, defineCheck } from './define-check.ts';
import { type GuestUsage, usageOf } from './guest-intent.ts';
import { coverageByVmid, FOR_JUDGE, judged, onJob } from './judged-backups.ts';
import { hangingBackup } from './tasks.ts';

/** A guest that is in use shouldn't wait longer for its first backup, however rarely its job runs. */
const MAX_WAIT_FOR_FIRST = UNKNOWN_SCHEDULE;

/** The health checks that cover backup jobs and the backups themselves. */
export const backupChecks: readonly Check[] = [
  ...withoutJobChecks,
  ...backupJobChecks,
  defineCheck({
    id: 'PVE-B09',
    area: 'backups',
    severity: 'warning',
    what: 'Last backup too old',
    why: 'its backup job should have made a newer one',
    command: 'ssh <node> pvenode task list --typefilter vzdump --errors 1',
    next: see('check_backup_coverage', 'vmid=<vmid>'),
    ...FOR_JUDGE,
    also: ['backupDetails'],
    judge: (facts, by) =>
      judged(facts, by)
        .filter(({ state }) => state === 'stale')
        .map((c) => ({
          on: onGuest(c.guest),
          evidence: `${formatDuration(c.age ?? 0)} old, should be under ${formatDuration(c.allowed ?? 0)}`,
          causedBy: causesOf(c),
          command: c.isNodeOnline ? undefined : 'pvecm status',
        })),
  }),
  defineCheck({
    id: 'PVE-B10',
    area: 'backups',
    severity: 'critical',
    what: 'No usable backup found for a guest in a backup job',
    why: 'there may be nothing to restore the guest from',
    command: 'ssh <node> pvenode task list --typefilter vzdump --errors 1',
    next: see('check_backup_coverage', 'vmid=<vmid>'),
    needs: FOR_JUDGE.needs,
    uses: [...FOR_JUDGE.uses, 'details'],
    also: ['backupDetails'],
    judge: (facts, by) =>
      judged(facts, by)
        .filter(({ state }) => state === 'no-usable-backup-found')
        .map((c) => withoutBackup(c, usageOf(c.guest, facts.details?.get(c.guest.vmid)?.config), by.now)),
  }),
  defineCheck({
    id: 'PVE-B11',
    area: 'backups',
    severity: 'warning',
    what: 'Backup failed verification or is suspiciously small',
    why: "it can't be restored",
    next: see('check_backup_coverage', 'vmid=<vmid>'),
    needs: ['guests', 'backups', 'backupDetails'],
    uses: ['jobs', 'nodes', 'definitions', 'allStorages'],
    judge: (facts, by) => {
      const { guests, backups } = facts;
      const copiesOf = copiesByGuest([...backups.backups, ...backups.server.backups], backups.creationTimes);
      const coverage = coverageByVmid(facts, by);
      return guests.flatMap((guest): Finding[] => {
        const { vmid, lock } = guest;
        const { own } = copiesOf(guest);
        const flaws = flawsOf(own, lock, by.now);
        if (flaws.length === 0) return [];
        const finding: Finding = { on: onGuest(guest), evidence: flaws.join('; '), causedBy: [{ check: 'PBS-J01', vmid }] };
        const current = own.filter((copy) => stillMatters(copy, own, by.now));
        if (flawsOf(current, lock, by.now).length === 0) return [{ ...finding, severity: 'info' }];
        const flawed = current.find((copy) => flawOf(copy, by.now) !== undefined);
        return [{ ...finding, change: backupNow(coverage.get(vmid), flawed?.storage) }];
      });
    },
  }),
  defineCheck({
    id: 'PVE-B12',
    area: 'backups',
    about: 'node',
    severity: 'info',
    what: 'Backups with no matching guest in this cluster',
    why: 'no job prunes them, so they keep taking up space',
    next: see('list_storage_content', 'storage=<storage> content=backup'),
    needs: ['allGuests', 'backups'],
    also: ['allBackups'],
    judge: ({ allGuests, backups }) =>
      orphansOf([...backups.backups, ...backups.server.backups], allGuests, backups.creationTimes)
        // Another owner's backups are for that owner to prune.
        .filter(({ newest }) => newest.otherOwner === undefined)
        .map((o) => ({
          on: onStorage(o.storage),
          evidence: `${o.type === 'lxc' ? 'CT' : 'VM'} ${o.vmid ?? '?'}: ${counted(o.count, 'backup')}${o.numberReused ? `, and the ${REUSED}` : ''}`,
        })),
  }),
  excludedVolumesCheck,
  defineCheck({
    id: 'PVE-B15',
    area: 'backups',
    severity: 'warning',
    what: 'One of several backup jobs makes no new backups',
    why: 'its guests are left with the backups of their other jobs',
    command: 'pvesh get /cluster/backup',
    ...FOR_JUDGE,
    judge: (facts, by) => {
      const late = judged(facts, by).flatMap(({ guest, lateJobs }) => lateJobs.map((job) => ({ vmid: guest.vmid, ...job })));
      return [...groupBy(late, ({ storage }) => storage)].map(([storage, group]) => {
        const vmids = group.map(({ vmid }) => vmid);
        const ages = group.flatMap(({ age }) => age ?? []);
        const since = ages.length === 0 ? '' : ` for ${formatDuration(Math.min(...ages))}`;
        return {
          on: { ...onStorage(storage), vmids },
          evidence: `job ${group[0].job.id}: none of ${shortList(vmids)}${since}`,
          // A job that has made no backup at all may have been added since its last scheduled time.
          severity: ages.length === 0 ? 'info' : undefined,
          causedBy: causedByJob(group[0].job, 'PVE-B04', 'PVE-B14'),
        };
      });
    },
  }),
  defineCheck({
    id: 'PVE-B16',
    area: 'backups',
    severity: 'warning',
    what: 'Backups on the same disks as their guests',
    why: 'if those disks or their node are lost, so are the backups, unless something else copies them',
    command: 'pvesh get /cluster/backup',
    remark: 'add a second job that writes to another machine or disk',
    needs: ['jobs', 'details', 'definitions'],
    uses: ['guests', 'nodes', 'backups', 'allStorages'],
    judge: (facts, by) => {
      const { jobs, details, definitions } = facts;
      const coverage = coverageByVmid(facts, by);
      const hasRecentElsewhere = (vmid: number, home: string | undefined): boolean =>
        coverage
          .get(vmid)
          ?.good.some(({ storage, time = 0 }) => by.now - time <= UNKNOWN_SCHEDULE && !sharesDisk(storage, home, definitions)) ===
        true;
      const exposed = [...details.values()].flatMap(({ guest, config }) => {
        const targets = jobs.filter((j) => j.enabled && jobSelects(j, guest)).map((j) => targetOf(j, guest.node));
        const home = config?.disks.find(({ backup }) => backup === true)?.storage;
        const [target] = targets;
        return target !== undefined && targets.every((each) => sharesDisk(each, home, definitions))
          ? [{ guest, config, target, home }]
          : [];
      });
      return [...groupBy(exposed, ({ target }) => target)].map(([target, group]) => {
        const vmids = group.map(({ guest }) => guest.vmid);
        const isAtRisk = group.some(
          ({ guest, config, home }) => usageOf(guest, config) !== 'off' && !hasRecentElsewhere(guest.vmid, home),
        );
        return {
          on: { ...onStorage(target), vmids },
          evidence: `the only target for ${shortList(vmids)}, whose disks are on ${group[0].home}`,
          severity: isAtRisk ? 'warning' : 'info',
        };
      });
    },
  }),
  ...backupCopyChecks,
];

function withoutBackup(coverage: GuestCoverage, usage: GuestUsage, now: number): Finding {
  const { guest, targets = [], best, newFor, isNodeOnline } = coverage;
  const finding = {
    on: onGuest(guest),
    evidence:
      issuesOf(coverage)[0] ??
      `job ${shortList(
        targets.map(({ job }) => job.id),
        2,
      )}`,
    causedBy: causesOf(coverage),
    // Backups run on the guest's node, so an offline node must be brought back first.
    command: isNodeOnline ? undefined : 'pvecm status',
    change: backupNow(coverage),
  };
  if (best !== undefined) {
    const evidence = `none on the cluster's storages; ${bestCopyText(best, now)}`;
    return { ...finding, evidence, severity: isSound(best) ? 'warning' : 'critical' };
  }
  if (newFor === undefined) return finding;
  const evidence = `created ${formatDuration(newFor)} ago, and its job hasn't backed it up yet`;
  return { ...finding, evidence, severity: usage !== 'off' && newFor > MAX_WAIT_FOR_FIRST ? 'warning' : 'info' };
}

/** A backup that broke off or came out empty is over once a later one on the same storage is whole. Damage isn't. */
function stillMatters(copy: BackupCopy, all: readonly BackupCopy[], now: number): boolean {
  if (copy.verification === 'failed' || flawOf(copy, now) === undefined) return true;
  const newestWhole = all.find((other) => other.storage === copy.storage && flawOf(other, now) === undefined);
  return (newestWhole?.time ?? 0) <= (copy.time ?? 0);
}

/** What may keep a guest's jobs from backing it up, the likeliest first. Only an overdue job explains a missing backup. */
function causesOf({ guest: { vmid, node }, targets = [], age = Number.POSITIVE_INFINITY }: GuestCoverage): readonly Cause[] {
  const overdue = targets.filter(({ job }) => age > allowedAge(job)).map(({ job }) => onJob(job).name);
  return [
    ...(['PVE-G01', 'PBS-J01', 'PBS-J04'] as const).map((check) => ({ check, vmid })),
    ...(['PVE-B04', 'PVE-B07', 'PVE-B14'] as const).flatMap((check) => overdue.map((name) => ({ check, name, vmid }))),
    ...(overdue.length === 0 ? [] : [hangingBackup(node)]),
    { check: 'PVE-Q02', node },
  ];
}
