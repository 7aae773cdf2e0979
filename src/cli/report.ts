import { ConfigError, ConfigErrors } from '../config/config-error.ts';
import type { ConnectionSettings, Settings } from '../config/settings.ts';
import { mayPass } from '../findings/compare-findings.ts';
import { hasAlarm } from '../findings/news.ts';
import { closeOnSignal } from '../server/close-on-signal.ts';
import { readForReport } from '../server/read-for-report.ts';
import { createRuntime } from '../server/runtime.ts';
import { subjectOf } from '../server/serve-view.ts';
import { VERSION } from '../server/version.ts';
import { secondsIn } from '../time/typed-times.ts';
import type { Failure } from '../view/answers.ts';
import { toDo } from '../view/mail-alarms.ts';
import { makeReport, type Report, type ReportOptions } from '../view/report.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { linePrinter } from './print-line.ts';
import { failedSince, forgetFailure, noteFailure, readPrevious, writePage } from './report-files.ts';
import { lookUntilSettled } from './second-look.ts';
import { exitCodeFor } from './shell/call.ts';
import { type ClusterFlags, openOneCluster } from './view.ts';

export interface ReportFlags extends ClusterFlags {
  readonly out?: string | undefined;
  readonly previous?: string | undefined;
  readonly deep?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly ifChanged?: boolean | undefined;
  readonly remind?: string | undefined;
  readonly failOn?: 'critical' | 'warning' | 'new' | 'never' | undefined;
}

/** Time limit for a deep report, in milliseconds. A page has no cursor, so one call must read every guest. */
const DEEP_BUDGET_MS = 30 * 60_000;
/** Any report must also reach every group on a slow backup server. */
const BUDGET_MS = 5 * 60_000;

/** The failures of a cluster that may only be rebooting. */
const SILENCES: ReadonlySet<Failure['kind']> = new Set(['unreachable', 'node-unreachable', 'timeout']);

const printLine = linePrinter('report');

interface Outcome {
  readonly code: ExitCode;
  /** For standard output. Undefined on a quiet morning. */
  readonly output: string | undefined;
}

/** `mcp-proxmox report`: renders the state of the cluster as a single page, and sums it up for a mail or a program. */
export async function runReport(flags: ReportFlags): Promise<ExitCode> {
  requirePrevious(flags);
  // Cron mails standard error too, and a push shows its first line. So these come last, and only if there is something to say.
  const notices: string[] = [];
  const { code, output } = await outcomeOf(flags, (line) => void notices.push(line)).catch((thrown: unknown) => {
    notices.forEach(printLine);
    throw thrown;
  });
  if (output === undefined) return code;
  process.stdout.write(output);
  notices.forEach(printLine);
  return code;
}

async function outcomeOf(flags: ReportFlags, notify: (line: string) => void): Promise<Outcome> {
  const remindAfter = flags.remind === undefined ? undefined : periodIn(flags.remind);
  const previous = flags.previous === undefined ? undefined : readPrevious(flags.previous, notify);
  // A run that writes no page leaves no other trace either.
  const series = flags.out === undefined ? undefined : flags.previous;
  const { settings, others, close } = await openOneCluster(flags, notify);
  const { name } = subjectOf(settings);
  const since = series === undefined ? undefined : failedSince(series);
  const options = { name, version: VERSION, previous, others, remindAfter, failedSince: since };
  const report = await settledReport(settings, options, flags).finally(close);
  if ('error' in report) {
    const unnoted = series === undefined ? undefined : await noteFailure(series);
    if (unnoted !== undefined) notify(unnoted);
    return { code: exitCodeFor(report.kind), output: failureOutput(name || previous?.cluster, report, flags) };
  }
  if (flags.out !== undefined) await writePage(flags.out, report.html);
  if (series !== undefined && since !== undefined) await forgetFailure(series, notify);
  if (flags.ifChanged === true && !report.isNews) return { code: exitCodeOf(report, flags.failOn ?? 'never'), output: undefined };
  return { code: exitCodeOf(report, flags.failOn ?? 'critical'), output: outputOf(report, flags) };
}

function requirePrevious({ previous, ifChanged, remind, failOn }: ReportFlags): void {
  const given = { '--if-changed': ifChanged === true, '--remind': remind !== undefined, '--fail-on new': failOn === 'new' };
  const [flag] = Object.entries(given).find(([, isGiven]) => isGiven) ?? [];
  if (previous !== undefined || flag === undefined) return;
  throw new ConfigErrors([
    new ConfigError(flag, { what: 'needs a report to compare with', accepts: 'it with --out FILE --previous FILE' }),
  ]);
}

function periodIn(text: string): number {
  const seconds = secondsIn(text);
  if (seconds !== undefined) return seconds;
  throw new ConfigErrors([new ConfigError('--remind', { what: 'is not a length of time', accepts: '36h, 7d or 2w' })]);
}

function settledReport(settings: Settings, options: ReportOptions, flags: ReportFlags): Promise<Report | Failure> {
  const { deep = false, demo = false } = flags;
  const runtime = createRuntime({
    ...settings,
    clusters: unhurried(settings.clusters),
    backupServers: unhurried(settings.backupServers),
  });
  const budgetMs = deep ? DEEP_BUDGET_MS : BUDGET_MS;
  async function look(signal?: AbortSignal): Promise<Report | Failure> {
    const data = await readForReport(runtime, deep, { budgetMs, signal });
    return 'error' in data ? data : makeReport(data, options);
  }
  function isUnsettled(seen: Report | Failure): boolean {
    // Without an earlier report nothing is news, and the demo's troubles stay as they are.
    if (options.previous === undefined || demo) return false;
    if ('error' in seen) return options.failedSince === undefined && SILENCES.has(seen.kind);
    return seen.news.comparison !== undefined && mayPass(seen.news.comparison);
  }
  const restoreSignals = closeOnSignal(runtime.close);
  return lookUntilSettled(look, isUnsettled, budgetMs).finally(runtime.close).finally(restoreSignals);
}

function unhurried<C extends ConnectionSettings>(connections: ReadonlyMap<string, C>): ReadonlyMap<string, C> {
  return new Map([...connections].map(([name, connection]) => [name, { ...connection, isUnhurried: true }]));
}

/** Whoever reads only standard output, through a pipe, must not take a failure for a quiet morning. */
function failureOutput(name: string | undefined, { error, kind }: Failure, { json, ifChanged }: ReportFlags): string {
  if (json === true) return jsonText({ cluster: name ?? null, error, kind });
  // The error's own advice is for a new installation, but one that is run every morning has worked before.
  const advice = SILENCES.has(kind) ? `${toDo('check that it is switched on and connected, and look at its console')}\n` : '';
  if (ifChanged === true) return `${name ?? 'Proxmox VE'} can't be read, so there is no report.\n${advice}${error}\n`;
  printLine(error);
  return '';
}

function outputOf(report: Report, { json, out, ifChanged }: ReportFlags): string {
  if (json === true) return jsonText(report.json());
  if (out !== undefined) return `${report.text}\n\n${out}\n`;
  return ifChanged === true ? `${report.text}\n` : report.html;
}

function jsonText(data: object): string {
  return `${JSON.stringify(data, undefined, 2)}\n`;
}

function exitCodeOf({ worst, isBadNews, news }: Report, failOn: NonNullable<ReportFlags['failOn']>): ExitCode {
  const fails = {
    critical: worst === 'critical',
    warning: hasAlarm(news.saved),
    new: isBadNews,
    never: false,
  };
  return fails[failOn] ? EXIT.critical : EXIT.ok;
}
