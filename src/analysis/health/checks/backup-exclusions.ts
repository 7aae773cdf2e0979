/** Volumes that backups leave out. Only those that may have been forgotten raise an alarm. */

import { overSsh } from '../../../findings/advice.ts';
import { type Change, type Finding, onGuest } from '../../../findings/finding.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { targetOf } from '../../../pve/backups/read-jobs.ts';
import type { GuestDisk } from '../../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import type { Storage } from '../../../pve/storage/read-storage.ts';
import { type ExcludingGuest, whyExcluded } from '../../backups/exclusion-reasons.ts';
import { leftOutOf, lossOf, volumesText } from '../../backups/left-out.ts';
import { defineCheck } from './define-check.ts';
import { usageOf } from './guest-intent.ts';

export const excludedVolumesCheck = defineCheck({
  id: 'PVE-B13',
  area: 'backups',
  severity: 'critical',
  what: 'Disk excluded from backups',
  why: 'a restored guest comes back without it',
  command: 'ssh <node> <qm> config <vmid>',
  needs: ['jobs', 'details'],
  uses: ['definitions', 'storages'],
  judge: ({ jobs, details, definitions = [], storages = [] }) =>
    [...details.values()].flatMap(({ guest, config, changes = [] }): Finding[] => {
      const own = jobs.filter((job) => job.enabled && jobSelects(job, guest));
      if (config === undefined || own.length === 0) return [];
      const { volumes, data } = leftOutOf(guest, config, definitions);
      const on = onGuest(guest);
      const scratch = volumes.filter(({ kind }) => kind !== 'bind');
      if (data.length === 0) return scratch.length === 0 ? [] : [{ on, evidence: volumesText(scratch), severity: 'info' }];

      const targets = own.map((job) => targetOf(job, guest.node));
      const context: ExcludingGuest = { guest, config, definitions, room: largestOf(targets, guest, storages) };
      const reasons = data.map((disk) => whyExcluded(disk, context));
      const forgotten = data.filter((_, index) => reasons[index] === undefined);
      if (forgotten.length === 0) {
        const evidence = `${volumesText(data)}: ${[...new Set(reasons)].join(', ')}`;
        return [{ on, evidence, severity: 'info', remark: 'if that data matters, back it up by other means' }];
      }
      const isPending = forgotten.some((disk) => changes.some(({ key }) => key === disk.key));
      const finding = { on, evidence: volumesText(data), change: isPending ? undefined : inclusion(guest, config, forgotten) };
      if (usageOf(guest, config) === 'off')
        return [{ ...finding, evidence: `${finding.evidence}: switched off`, severity: 'info' }];
      return [{ ...finding, severity: lossOf(config, forgotten) === 'some' ? 'warning' : 'critical' }];
    }),
});

/** The size in bytes of the largest of a guest's backup storages; undefined unless all sizes are known. */
function largestOf(targets: readonly (string | undefined)[], { node }: Guest, storages: readonly Storage[]): number | undefined {
  const sizes = targets.map((target) => storages.find((s) => s.storage === target && s.nodes.includes(node))?.total ?? 0);
  return sizes.includes(0) ? undefined : Math.max(...sizes);
}

/** Setting a volume replaces all its options, so each must be repeated exactly. */
function inclusion({ node, vmid, type }: Guest, config: GuestConfig, disks: readonly GuestDisk[]): Change | undefined {
  const settings = disks.map(({ key }) => ({ key, options: (config.values.get(key) ?? '').split(',') }));
  if (settings.some(({ options }) => options.some((option) => !PLAIN_OPTION.test(option)))) return undefined;
  const words = settings.flatMap(({ key, options }) => [
    `--${key}`,
    [...options.filter((option) => !option.startsWith('backup=')), 'backup=1'].join(','),
  ]);
  const when = type === 'lxc' ? ', and a running container takes the change only at its next start' : '';
  return {
    steps: [overSsh(node, type === 'lxc' ? 'pct' : 'qm', 'set', String(vmid), ...words)],
    risk: `Backups then take longer and need room for ${volumesText(disks)} on their storage${when}`,
  };
}

/** Anything else may have been redacted or cleaned on its way here. */
const PLAIN_OPTION = /^[\w.:/=;%+-]+$/;
