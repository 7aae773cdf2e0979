/** Backups that would be lost together with their guests. */

import { shortList } from '../../../answer/units.ts';
import { groupBy } from '../../../api/group-by.ts';
import { onStorage } from '../../../findings/finding.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { type BackupJob, targetOf } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { sharesDisk } from '../../../pve/storage-map/storage-map.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../../tool/schedule.ts';
import type { BackupCopy } from '../../backups/copy.ts';
import { defineCheck } from './define-check.ts';
import { usageOf } from './guest-intent.ts';
import { coverageByVmid } from './judged-backups.ts';

export const sameDisksCheck = defineCheck({
  id: 'PVE-B16',
  area: 'backups',
  severity: 'warning',
  what: 'Backups on the same disks as their guests',
  why: 'if those disks or their node are lost, so are the backups, unless something else copies them',
  command: 'pvesh get /cluster/backup --output-format yaml',
  remark: 'add a second job that writes to another machine or disk',
  needs: ['jobs', 'details', 'definitions'],
  uses: ['guests', 'nodes', 'backups', 'allStorages', 'storageMap'],
  quotesNothing: true,
  judge: (facts, by) => {
    const { jobs, details, definitions } = facts;
    const map = facts.storageMap ?? { inventory: { nodes: [], guests: [], storages: [] }, definitions, configs: [] };
    const coverage = coverageByVmid(facts, by);
    const exposed = [...details.values()].flatMap(({ guest, config }) => {
      const home = config?.disks.find(({ backup }) => backup === true)?.storage;
      const isAtHome = (storage: string | undefined): boolean => sharesDisk(map, guest.node, storage, home);
      const targets = jobs.filter((job) => job.enabled && jobSelects(job, guest)).map((job) => targetOf(job, guest.node));
      const [target] = targets;
      if (target === undefined || !targets.every(isAtHome)) return [];
      const recent = coverage.get(guest.vmid)?.good.filter((copy) => isRecent(copy, guest, jobs, by.now)) ?? [];
      const isAtRisk = usageOf(guest, config) !== 'off' && recent.every(({ storage }) => isAtHome(storage));
      return [{ vmid: guest.vmid, target, home, isAtRisk }];
    });
    return [...groupBy(exposed, ({ target }) => target)].map(([target, group]) => {
      const vmids = group.map(({ vmid }) => vmid);
      return {
        on: { ...onStorage(target), vmids },
        evidence: `the only target for ${shortList(vmids)}, whose disks are on ${group[0].home}`,
        severity: group.some(({ isAtRisk }) => isAtRisk) ? 'warning' : 'info',
      };
    });
  },
});

/** What a disabled job has left is as recent as its schedule allows. A script's schedule isn't known. */
function isRecent({ storage, time = 0 }: BackupCopy, guest: Guest, jobs: readonly BackupJob[], now: number): boolean {
  const makers = jobs.filter((job) => targetOf(job, guest.node) === storage && jobSelects({ ...job, node: undefined }, guest));
  return now - time <= Math.min(UNKNOWN_SCHEDULE, ...makers.map(allowedAge));
}
