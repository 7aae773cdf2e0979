import { readClaims } from '../../models/backups/servers/read-claims.ts';
import type { Tool } from '../../toolkit/define-tool.ts';
import { listBackupSnapshots as define } from './snapshot-list.ts';

/** The backup server's tool, told which guests its backups belong to: src/pbs/ can't ask a cluster itself. */
export const listBackupSnapshots: Tool = define(readClaims);
