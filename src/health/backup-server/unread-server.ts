import { shortList } from '../../answer/units.ts';
import type { CheckOn } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type Finding, sameFault } from '../../findings/finding.ts';
import type { UnreadServer } from '../../models/backup-server/read-reports.ts';
import { clusterCommand } from '../../util/words/own-command.ts';
import { asClause } from '../../util/words/phrase.ts';
import type { ExpectedBackups, ServerFacts } from './check.ts';

/** The one check about servers that gave no report. */
export const unreadServerCheck: CheckOn<Pick<ServerFacts, 'unread' | 'awaited' | 'shareOut'>> = {
  id: CHECK.pbsUnreadable,
  area: 'backups',
  about: 'cluster',
  thresholds: [],
  severity: 'critical',
  isTransient: true,
  stake: 'copy',
  recheckBeforeAlert: true,
  what: "Backup server can't be read",
  headline: "Backup server <label> can't be read",
  why: 'damaged backups and failed jobs on it go unnoticed, and while it is down nothing can be backed up to it or restored',
  remark: `make sure that the server is up, and test the token with ${clusterCommand('check')}; accept this if it is off on purpose`,
  judge: ({ unread, awaited: expectedBackupsOn, shareOut }) =>
    unread.map((server) => {
      const finding = findingOn(server, expectedBackupsOn?.(server));
      return shareOut?.(unreadServerCheck, finding, { server: server.server }) ?? finding;
    }),
};

const HOW_TO_UPDATE = `update the settings as ${clusterCommand('check')} advises, and then restart your AI client`;

/** Advice for a server that is up, but no longer fits the settings. */
const REMARKS: Partial<Record<UnreadServer['kind'], string>> = {
  tls: `its certificate isn't trusted, so compare its fingerprint with the one on the server's dashboard; ${HOW_TO_UPDATE}`,
  unauthenticated: `check that its token still exists and hasn't expired; ${HOW_TO_UPDATE}`,
};

function findingOn(
  { server, kind: errorKind, reason }: UnreadServer,
  expected: ExpectedBackups = { storages: [], overdue: [] },
): Finding {
  const evidence = asClause(reason).toString();
  // `figures` replaces the evidence in a mail, which mustn't quote the server's error.
  const finding = { on: { name: server, object: '', server }, evidence, figures: errorKind, remark: REMARKS[errorKind] };
  if (errorKind === 'unauthenticated') return { ...finding, severity: 'critical' };
  if (errorKind === 'forbidden') return { ...finding, severity: 'warning' };
  const causedBy = sameFault(...expected.storages.map((storage) => ({ check: CHECK.storageUnreachable, storage })));
  // This is only a warning until a backup is overdue, because some servers are switched on only for the night's backups.
  if (expected.overdue.length === 0) return { ...finding, severity: 'warning', causedBy };
  const overdue = `backups of ${shortList(expected.overdue)} to it are overdue`;
  return { ...finding, evidence: `${evidence}; ${overdue}`, figures: `${errorKind}; ${overdue}`, severity: 'critical', causedBy };
}
