import { backupChecks } from './backups.ts';
import type { ServerCheck } from './check.ts';
import { damageChecks } from './damage.ts';
import { datastoreChecks } from './datastores.ts';
import { hostChecks } from './host.ts';
import { jobChecks } from './jobs.ts';
import { stuckTaskCheck } from './stuck-tasks.ts';

export const serverChecks: readonly ServerCheck[] = [
  ...damageChecks,
  ...backupChecks,
  ...datastoreChecks,
  ...jobChecks,
  stuckTaskCheck,
  ...hostChecks,
];
