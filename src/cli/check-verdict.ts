import type { ClusterReport } from './check-cluster.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';

export interface Verdict {
  readonly exit: ExitCode;
  /** A short description of each problem; empty if there are none. */
  readonly reasons: readonly string[];
}

/**
 * Returns the verdict on one cluster. The exit code is 3 if the cluster could not be checked, and 1 if
 *
 * - an entry node or a request failed
 * - the token's privileges could not be read
 * - the token can't see everything that PVEAuditor can
 * - the token has a write privilege that no tool needs
 * - a write probe was allowed or inconclusive
 */
export function verdictOf(report: ClusterReport): Verdict {
  if (report.failure !== undefined) return { exit: EXIT.unreachable, reasons: [report.failure.message] };
  const reasons: string[] = [];
  for (const { url, failure } of report.targets) {
    if (failure !== undefined) reasons.push(`${new URL(url).host} is not responding`);
  }
  // Permission errors are left out here: missing privileges are reported below, by area.
  const failed = report.timings.filter((t) => t.failure !== undefined && t.failure.kind !== 'forbidden');
  if (failed.length > 0) reasons.push(`${failed.map((t) => t.path).join(', ')} failed`);
  if (report.access === undefined) reasons.push("the token's privileges could not be read");
  const lacking = report.access?.areas.filter((a) => a.lacks.length > 0).map((a) => a.area) ?? [];
  if (lacking.length > 0) reasons.push(`the token can't see all of: ${lacking.join(', ')}`);
  const unneeded = report.access?.excess.filter((e) => e.effect === 'write' && !e.justified) ?? [];
  if (unneeded.length > 0) {
    reasons.push(`the token holds ${unneeded.length} ${unneeded.length === 1 ? 'privilege' : 'privileges'} that no tool needs`);
  }
  const holes = report.writes?.filter((w) => w.outcome === 'allowed').length ?? 0;
  if (holes > 0) reasons.push(`${holes} ${holes === 1 ? 'write' : 'writes'} would be allowed`);
  const open = report.writes?.filter((w) => w.outcome === 'inconclusive').length ?? 0;
  if (open > 0) reasons.push(`${open} write ${open === 1 ? 'probe' : 'probes'} gave no clear answer`);
  return { exit: reasons.length === 0 ? EXIT.ok : EXIT.failed, reasons };
}

/** Returns the worst exit code: `unreachable`, then `failed`, then `ok`. */
export function worstExit(codes: readonly ExitCode[]): ExitCode {
  if (codes.includes(EXIT.unreachable)) return EXIT.unreachable;
  return codes.find((code) => code !== EXIT.ok) ?? EXIT.ok;
}
