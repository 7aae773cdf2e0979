import { inSentence } from '../../answer/units.ts';
import type { TokenAccess } from '../../models/access/token-access.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import type { ClusterReport } from './check-cluster.ts';
import type { ServerReport } from './check-server.ts';
import type { ConnectionReport } from './check-targets.ts';

const MAX_NAMED = 8;

export interface Verdict {
  readonly exit: ExitCode;
  /** A short description of each problem; empty if there are none. */
  readonly reasons: readonly string[];
  /** The token was accepted, but has no privilege anywhere, or only that for the system log. */
  readonly hasNoPermissions?: boolean;
  /** The settings switch certificate verification off. That is the user's choice, so it leaves the exit code alone. */
  readonly isUnverified?: boolean;
  /** The token's privileges that allow changes. The optional ones fail only the write check. */
  readonly writePrivileges?: readonly string[];
}

export interface Reports {
  readonly clusters: readonly ClusterReport[];
  readonly servers: readonly ServerReport[];
}

interface TokenSummary {
  readonly hasNoPermissions: boolean;
  readonly areas: readonly { readonly area: string; readonly lacks: readonly unknown[] }[];
  /** How many of its privileges no tool needs. */
  readonly unneeded: number;
}

export function clusterVerdictOf(report: ClusterReport): Verdict {
  const { access, writes = [], heldBack = [] } = report;
  const writing = access?.excess.filter(({ effect }) => effect === 'write') ?? [];
  const unneeded = writing.filter(({ justified }) => !justified).length;
  // The probes are only samples: a token that can delete backups is denied all ten.
  const failsWriteCheck = report.writes !== undefined && access?.canWrite === true;
  const holes = writes.filter((w) => w.outcome === 'allowed').length;
  const open = writes.filter((w) => w.outcome === 'inconclusive').length;
  const token = access && { areas: access.areas, unneeded, hasNoPermissions: !access.holdsAny || readsOnlySystemLog(access) };
  const verdict = verdictOf(report, token, [
    ...heldBack.map((node) => `a request to ${node} got no answer, so part of that node isn't read`),
    ...(holes === 0 ? [] : [`${holes} ${holes === 1 ? 'write' : 'writes'} would be allowed`]),
    ...(open === 0 ? [] : [`${open} write ${open === 1 ? 'probe' : 'probes'} gave no clear answer`]),
    ...(failsWriteCheck ? ['the token can write'] : []),
  ]);
  return { ...verdict, writePrivileges: writing.map(({ privilege }) => privilege) };
}

/** Returns a sentence that names the token's write privileges, if it has any. */
export function describeWritePrivileges({ writePrivileges = [] }: Verdict, token = 'This token'): string | undefined {
  if (writePrivileges.length === 0) return undefined;
  return `${token} can write: it holds ${inSentence(writePrivileges, 'and', MAX_NAMED)}.`;
}

/** Setup shows the commands for two roles, so someone who misses one for PVEAuditor is left with such a token. */
function readsOnlySystemLog({ areas, excess }: TokenAccess): boolean {
  if (excess.length !== 1 || excess[0]?.privilege !== 'Sys.Syslog') return false;
  const coreReads = areas.flatMap(({ reads }) => reads).filter(({ read }) => read.kind === 'core');
  return coreReads.every(({ held }) => held === 'none');
}

export function serverVerdictOf(report: ServerReport): Verdict {
  const { access } = report;
  const token = access && { areas: access.areas, unneeded: access.excess.length, hasNoPermissions: !access.holdsAny };
  return verdictOf(report, token, []);
}

/**
 * The exit code is 3 if nothing could be checked, and 1 if
 *
 * - a URL or a request failed
 * - the token's privileges could not be read
 * - the token can't see everything that the recommended one can
 * - the token has a privilege that no tool needs
 * - there are `more` reasons
 */
function verdictOf(report: ConnectionReport, token: TokenSummary | undefined, more: readonly string[]): Verdict {
  if (report.failure !== undefined) return { exit: EXIT.unreachable, reasons: [report.failure.message] };
  const reasons: string[] = [];
  for (const { url, failure } of report.targets) {
    if (failure !== undefined) reasons.push(`${new URL(url).host} is not responding`);
  }
  // Permission errors are left out here: missing privileges are reported below, by area.
  const failed = report.timings.filter((t) => t.failure !== undefined && t.failure.kind !== 'forbidden');
  if (failed.length > 0) reasons.push(`${failed.map((t) => t.path).join(', ')} failed`);
  if (token === undefined) reasons.push("the token's privileges could not be read");
  const lacking = token?.areas.filter((a) => a.lacks.length > 0).map((a) => a.area) ?? [];
  const hasNoPermissions = token?.hasNoPermissions === true;
  if (hasNoPermissions) reasons.push('the token has no audit permissions');
  else if (lacking.length > 0) reasons.push(`the token can't see all of: ${lacking.join(', ')}`);
  const unneeded = token?.unneeded ?? 0;
  if (unneeded > 0) reasons.push(`the token holds ${unneeded} ${unneeded === 1 ? 'privilege' : 'privileges'} that no tool needs`);
  reasons.push(...more);
  const isUnverified = report.targets.some(({ tls }) => tls.state === 'unchecked');
  return { exit: reasons.length === 0 ? EXIT.ok : EXIT.failed, reasons, hasNoPermissions, isUnverified };
}

/** The worst exit code. Beside a cluster, a backup server that can't be checked gives 1: many are switched off by day. */
export function exitOf({ clusters, servers }: Reports): ExitCode {
  const ofClusters = clusters.map((report) => clusterVerdictOf(report).exit);
  const ofServers = servers.map((report) => serverVerdictOf(report).exit);
  if ((clusters.length > 0 ? ofClusters : ofServers).includes(EXIT.unreachable)) return EXIT.unreachable;
  return [...ofClusters, ...ofServers].every((code) => code === EXIT.ok) ? EXIT.ok : EXIT.failed;
}
