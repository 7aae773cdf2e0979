/** The findings that can explain trouble with a backup job. */

import type { CheckId } from '../../../findings/check-ids.ts';
import type { Cause } from '../../../findings/finding.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Node } from '../../../pve/inventory/read-inventory.ts';
import { isOnRoot } from '../../../pve/storage/file-systems.ts';
import type { Storage } from '../../../pve/storage/read-storage.ts';
import { onJob } from './judged-backups.ts';

export function causedByJob(job: BackupJob, ...checks: readonly CheckId[]): readonly Cause[] {
  return checks.map((check) => ({ check, name: onJob(job).name }));
}

export function causedByFull(part: Storage, nodes: readonly Node[]): readonly Cause[] {
  const { storage, shared } = part;
  const node = shared ? undefined : part.nodes[0];
  const causedBy: Cause[] = [
    { check: 'PVE-S03', storage, node },
    { check: 'PVE-S08', storage, node },
  ];
  if (isOnRoot(part, nodes)) causedBy.push({ check: 'PVE-N02', node });
  return causedBy;
}
