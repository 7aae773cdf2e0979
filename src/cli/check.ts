import type { DemoRole } from 'fake-proxmox/types.ts';
import { ConfigErrors } from '../config/config-error.ts';
import { configuredSecrets } from '../config/secrets.ts';
import type { ClusterSettings, ConnectionSettings, Settings } from '../config/settings.ts';
import { closest } from '../config/suggest.ts';
import { knownSecrets } from '../redact/fields/known-secrets.ts';
import { type ClusterReport, checkCluster } from './check/check-cluster.ts';
import { checkServer, type ServerReport } from './check/check-server.ts';
import { renderClusterReport } from './check/cluster-report.ts';
import { optionsForStdout } from './check/report-blocks.ts';
import { reportJson } from './check/report-json.ts';
import { renderServerReport } from './check/server-report.ts';
import { clusterVerdictOf, exitOf, type Reports, serverVerdictOf } from './check/verdict.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { openSettings } from './open-settings.ts';
import { linePrinter } from './print-line.ts';

export interface CheckFlags {
  readonly checkWriteDenied?: boolean | undefined;
  readonly optional?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly envFile?: string | undefined;
  readonly config?: string | undefined;
  /** Check only the cluster with this name, and no backup server. */
  readonly cluster?: string | undefined;
  /** Check the demo cluster instead, using this role's token. */
  readonly demo?: DemoRole | undefined;
  /** Name of the outage to simulate. */
  readonly fault?: string | undefined;
}

const printLine = linePrinter('check');

/** `mcp-proxmox check`: prints the report to standard output and progress to standard error. */
export async function runCheck(flags: CheckFlags): Promise<ExitCode> {
  if (flags.demo !== undefined) printLine(`starting the demo cluster, with its token "${flags.demo}"; nothing in it is real`);
  try {
    const { settings, close } = await openSettings(
      { envFile: flags.envFile, config: flags.config },
      { role: flags.demo, fault: flags.fault },
      printLine,
    );
    try {
      for (const warning of settings.warnings) printLine(`warning: ${warning}`);
      const clusters = chosenClusters(settings, flags.cluster);
      const servers = flags.cluster === undefined ? [...settings.backupServers.values()] : [];
      if (clusters === undefined) return EXIT.usage;
      return await checkAll(clusters, servers, flags, settings);
    } finally {
      await close();
    }
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    printLine(thrown.message);
    return EXIT.usage;
  }
}

function chosenClusters(settings: Settings, name: string | undefined): readonly ClusterSettings[] | undefined {
  if (name === undefined) return [...settings.clusters.values()];
  const found = settings.clusters.get(name);
  if (found !== undefined) return [found];
  const names = [...settings.clusters.keys()];
  const near = closest(name, names);
  const advice = names.length === 0 ? 'only backup servers are configured' : `use one of ${names.join(', ')}`;
  printLine(`--cluster: there is no such cluster; ${near === undefined ? advice : `did you mean ${near}?`}`);
  return undefined;
}

async function checkAll(
  clusters: readonly ClusterSettings[],
  servers: readonly ConnectionSettings[],
  flags: CheckFlags,
  settings: Settings,
): Promise<ExitCode> {
  // It goes over the whole report, because strings from the API could contain a secret.
  const scrub = knownSecrets(configuredSecrets(settings));
  const reports: { clusters: ClusterReport[]; servers: ServerReport[] } = { clusters: [], servers: [] };
  let separator = '';
  const print = (text: string): void => {
    if (flags.json !== true) process.stdout.write(separator + scrub.text(text).text);
    separator = '\n';
  };
  for (const cluster of clusters) {
    const progress = (what: string): void => printLine(`${cluster.name}: ${what}`);
    const report = await checkCluster(cluster, { writeProbe: flags.checkWriteDenied === true, progress });
    reports.clusters.push(report);
    print(
      renderClusterReport(report, { ...optionsForStdout(), showsOptional: flags.optional, quotesLogs: settings.logExcerpts }),
    );
  }
  for (const server of servers) {
    const progress = (what: string): void => printLine(`backup server ${server.name}: ${what}`);
    if (flags.checkWriteDenied === true) progress('no write probe is sent to a backup server; its privileges are read instead');
    const report = await checkServer(server, progress);
    reports.servers.push(report);
    print(renderServerReport(report, optionsForStdout()));
  }
  // Otherwise the last report's "All good." would end a check that failed.
  const withProblems = namesWithProblems(reports);
  if (withProblems.length > 0 && clusters.length + servers.length > 1)
    print(`Problems were found on: ${withProblems.join(', ')}.\n`);
  if (flags.json === true) process.stdout.write(`${JSON.stringify(scrub.value(reportJson(reports)).value, undefined, 2)}\n`);
  return exitOf(reports);
}

function namesWithProblems({ clusters, servers }: Reports): readonly string[] {
  return [
    ...clusters.filter((report) => clusterVerdictOf(report).exit !== EXIT.ok).map(({ name }) => `cluster ${name}`),
    ...servers.filter((report) => serverVerdictOf(report).exit !== EXIT.ok).map(({ name }) => `backup server ${name}`),
  ];
}
