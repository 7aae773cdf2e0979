/** The output of `mcp-proxmox check --json`. */

import { requirementText } from '../../api/requirement.ts';
import { VERSION } from '../../server/version.ts';
import { missingText, reachText } from '../../tools/access/token-text.ts';
import type { ClusterReport } from './check-cluster.ts';
import type { ServerReport } from './check-server.ts';
import type { ConnectionReport } from './check-targets.ts';
import { clusterVerdictOf, overallExitCode, type Reports, serverVerdictOf, type Verdict } from './verdict.ts';

/** Converts the reports to JSON, with stable keys and no secrets. Keys for time values include the unit. */
export function reportJson(reports: Reports): unknown {
  return {
    program: `mcp-proxmox ${VERSION}`,
    exit_code: overallExitCode(reports),
    clusters: reports.clusters.map(clusterJson),
    backup_servers: reports.servers.length === 0 ? undefined : reports.servers.map(serverJson),
  };
}

function clusterJson(report: ClusterReport): object {
  const { access } = report;
  return {
    cluster: report.name,
    ...connectionJson(report, clusterVerdictOf(report)),
    nodes: report.nodes,
    identity: access && { ...access.identity, owner: access.owner },
    scope: report.scope && { pools: report.scope.pools, guests: report.scope.vmids },
    areas: access?.areas.map((area) => ({
      area: area.area,
      sees: area.sees,
      missing: missingText(area.lacks),
      optional: missingText(area.couldSee),
      why: reachText(area),
    })),
    can_write: access?.canWrite,
    excess: access?.excess,
    grants: access?.grants,
    problems: report.problems,
    write_probe: report.writes,
  };
}

function serverJson(report: ServerReport): object {
  const { access } = report;
  return {
    server: report.name,
    ...connectionJson(report, serverVerdictOf(report)),
    datastores: report.datastores,
    areas: access?.areas.map(({ area, sees, lacks }) => ({ area, sees, missing: lacks.map(requirementText) })),
    excess: access?.excess,
    commands: access?.remedies,
  };
}

function connectionJson(report: ConnectionReport, { exit, reasons }: Verdict): object {
  return {
    token: report.tokenId,
    exit_code: exit,
    reasons,
    targets: report.targets.map(({ url, ms, failure, tls }) => ({
      url,
      ms,
      failure,
      tls: { state: tls.state, by: tls.by, why: tls.why, certificate: tls.leaf },
    })),
    failure: report.failure,
    release: report.version?.release,
    repoid: report.version?.repoid,
    clock_offset_ms: report.clockOffset,
    requests: report.timings.map(({ needs, ...timing }) => ({ ...timing, needs: needs && requirementText(needs) })),
  };
}
