import { readClaims } from '../../models/backups/servers/read-claims.ts';
import type { Tool } from '../../toolkit/define-tool.ts';
import { getBackupServer as define } from './briefing.ts';

/** The backup server's tool, told which guests its backups belong to: src/pbs/ can't ask a cluster itself. */
export const getBackupServer: Tool = define(readClaims);
