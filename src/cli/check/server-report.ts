/** The text that `mcp-proxmox check` prints for a backup server. */

import type { SettingsSource } from '../../api/connection-help.ts';
import { BACKUP_SERVER } from '../../config/products.ts';
import type { Area, Remedy, ServerAccess } from '../../models/backup-server/token-access.ts';
import { AUDIT_ROLES } from '../../models/backup-server/token-commands.ts';
import { pbs } from '../../pbs/api/product.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { hangingColumns } from '../terminal.ts';
import type { ServerReport } from './check-server.ts';
import {
  type Block,
  connectionBlock,
  INDENT,
  noPermissionsBlock,
  paragraph,
  type ReportOptions,
  releaseText,
  renderBlocks,
  settingLine,
  skewText,
  timingBlock,
  titled,
  verdictBlock,
} from './report-blocks.ts';
import { serverVerdictOf } from './verdict.ts';

/** Renders the report for a terminal, with a trailing newline. */
export function renderServerReport(report: ServerReport, options: ReportOptions): string {
  const { access } = report;
  const verdict = serverVerdictOf(report);
  const title = [options.paint.strong(`backup server ${report.name}: ${report.tokenId}`)];
  if (verdict.hasNoPermissions === true) {
    const commands = access?.remedies.flatMap(({ lines }) => lines) ?? [];
    return renderBlocks([title, noPermissionsBlock({ where: 'the backup server', commands }, verdict, options)]);
  }
  return renderBlocks([
    title,
    connectionBlock(report, { help: pbs.help, adviseOnTrust }, options),
    ...(report.failure === undefined
      ? [titled('Server', serverLines(report, options), options), timingBlock(report, options)]
      : []),
    ...(access === undefined ? [] : accessBlocks(access, options)),
    verdictBlock('The backup server', verdict, options),
  ]);
}

function adviseOnTrust(source: SettingsSource, options: ReportOptions): readonly string[] {
  return [
    ...paragraph(
      'Compare this fingerprint with the one the server itself shows (Dashboard > Show Fingerprint, or on its console: proxmox-backup-manager cert info). If they are the same, pin it:',
      options,
    ),
    settingLine(source, 'TLS_FINGERPRINT', '<the fingerprint above>'),
  ];
}

function serverLines(report: ServerReport, options: ReportOptions): readonly string[] {
  const { datastores } = report;
  const rows = [
    ['release', releaseText(BACKUP_SERVER.name, report)],
    ...(datastores === undefined ? [] : [['datastores', datastores.join(', ') || 'none that this token can see']]),
    ['clock', skewText(report, pbs.help.host, options)],
  ];
  return hangingColumns(rows, options.width - INDENT.length).flat();
}

function accessBlocks(access: ServerAccess, options: ReportOptions): readonly Block[] {
  const commands = access.remedies.flatMap(({ kind, lines }) => [
    ...paragraph(REMEDY_WORDS[kind], options),
    ...lines.map((line) => INDENT + options.paint.strong(line)),
  ]);
  return [
    titled(`What it can see (compared with ${AUDIT_ROLES.join(', ')})`, areaLines(access.areas, options), options),
    titled('Can it write, or read backups? (based on its privileges; nothing was sent)', excessLines(access, options), options),
    ...(commands.length === 0 ? [] : [titled('Commands (for a root shell on the backup server)', commands, options)]),
  ];
}

const REMEDY_WORDS: Readonly<Record<Remedy['kind'], string>> = {
  replace: 'Best: create a token that can only audit, and put it in the settings. It needs none of the other commands.',
  revoke: 'Take the other roles from this token, but only if no backup or sync job uses it:',
  grant: 'Let this token see everything. Both the user and the token need each role:',
};

/** Shows how much the token can see of each part of the server, and which privilege it lacks there. */
function areaLines(areas: readonly Area[], { paint, width }: ReportOptions): readonly string[] {
  const rows = areas.map(({ area, sees, lacks }) => [
    area,
    sees,
    lacks[0] === undefined ? '' : `needs ${lacks[0].privilege} on ${lacks.map(({ path }) => path).join(', ')}`,
  ]);
  return hangingColumns(rows, width - INDENT.length).flatMap((lines, i) =>
    areas[i]?.sees === 'all' ? lines : lines.map(paint.warn),
  );
}

/** Lists the token's privileges beyond auditing, by path. Each that has an explanation gets a row, and the others share one. */
function excessLines({ excess }: ServerAccess, options: ReportOptions): readonly string[] {
  const { paint, width } = options;
  if (excess.length === 0) return [paint.good('No: it holds audit privileges only.')];
  const excessByPaths = groupBy(excess, ({ paths }) => paths.join(', '));
  const rows = [...excessByPaths].flatMap(([paths, privileges]) => {
    const texts = privileges
      .filter(({ allows }) => allows !== undefined)
      .map(({ privilege, allows }) => `${privilege} (allows ${allows})`);
    const unexplainedNames = privileges.filter(({ allows }) => allows === undefined).map(({ privilege }) => privilege);
    if (unexplainedNames.length > 0) texts.push(unexplainedNames.join(', '));
    return texts.map((text) => [`on ${paths}`, text]);
  });
  return [
    ...paragraph('Yes. mcp-proxmox never does, but someone who steals the token could. No tool needs:', options).map(paint.bad),
    ...hangingColumns(rows, width - INDENT.length).flat(),
  ];
}
