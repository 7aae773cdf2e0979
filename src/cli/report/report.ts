/**
 * Runs `mcp-proxmox report`: makes the report, saves its page, and prints or sends its summary.
 * - In a series, each run reads the page that the last one wrote. `plan.series` is that page's path, and undefined for a
 * single run.
 * - The outbox, which is saved in the page, holds the messages that haven't been delivered yet.
 */

import { setFlagsFromString } from 'node:v8';
import { ConfigErrors } from '../../config/config-error.ts';
import type { ConnectionSettings, Settings } from '../../config/settings.ts';
import { needsRecheck } from '../../report/compare/compare-findings.ts';
import { hasAlarm } from '../../report/compare/news.ts';
import { makeReport, type Report, type ReportOptions } from '../../report/make-report.ts';
import { readForReport } from '../../report/read-for-report.ts';
import { closeOnSignal } from '../../server/close-on-signal.ts';
import { createRuntime } from '../../server/runtime.ts';
import { configuredSubject } from '../../server/serve-view.ts';
import { VERSION } from '../../server/version.ts';
import { systemClock } from '../../util/time/clock.ts';
import { hasPassed } from '../../util/time/has-passed.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Failure } from '../../view/answers.ts';
import { DOCTYPE } from '../../view/page.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { withDefaultSettingsFile } from '../open-settings.ts';
import { linePrinter } from '../print-line.ts';
import { exitCodeFor } from '../shell/call.ts';
import { type OneCluster, openOneCluster } from '../view.ts';
import {
  delayedSummaryMessage,
  droppedMessage,
  failedRunMessage,
  fitDelayedMessages,
  NO_ANSWER_FAILURES,
  summaryMessage,
  testMessage,
  unreadableMessage,
} from './compose.ts';
import {
  type EarlierReport,
  forgetFailure,
  noteFailure,
  readFirstFailureTime,
  readPrevious,
  updateOutbox,
  writePage,
} from './files.ts';
import { planReport, type ReportFlags, type ReportPlan } from './flags.ts';
import type { Message } from './message.ts';
import { capUnsent, type Delivery, deliver, EMPTY_OUTBOX, type Outbox, withOutbox } from './outbox.ts';
import { retryUntilSettled } from './retry.ts';
import { createCommandSender, type Send, type SendFailure, withResends } from './send-command.ts';

const printLine = linePrinter('report');

const PAGE_ON_TERMINAL_HINT =
  'that was the page, in HTML. To save it, add --out report.html; to see the cluster in a browser, use view instead of report';

type Notify = (line: string) => void;

interface Run {
  readonly plan: ReportPlan;
  /** Undefined if messages are printed. */
  readonly send: Send | undefined;
  readonly notify: Notify;
  /** Why a page couldn't be read or written. That fails the run, but only after its news has been passed on. */
  readonly pageErrors: unknown[];
}

interface Outcome {
  readonly code: ExitCode;
  /** For standard output. Undefined if there is no news to print. */
  readonly output: string | undefined;
}

/** `mcp-proxmox report`: renders the state of the cluster as a single page, and sums it up for a mail or a program. */
export async function runReport(flags: ReportFlags): Promise<ExitCode> {
  const plan = planReport(flags);
  if (plan.send !== undefined && plan.test === true) return sendTest(plan, plan.send);
  // Collect the notices, and print them last and only if there is output. Cron mails standard error too, so they would cause
  // a mail without news, or take the first line of a push notification.
  const notices: string[] = [];
  const notify: Notify = (line) => void notices.push(line);
  // This first sender only serves to report settings that can't be loaded. It is replaced once the secrets to withhold are
  // known.
  let send = plan.send === undefined ? undefined : createCommandSender(plan.send, undefined);
  try {
    const opened = await openCluster(plan, notify);
    if (plan.send !== undefined) send = createCommandSender(plan.send, opened.secrets);
    const pageErrors: unknown[] = [];
    const { code, output } = await makeAndPassOn(opened, { plan, send, notify, pageErrors }).finally(opened.close);
    if (output !== undefined) process.stdout.write(output);
    if (pageErrors.length > 0) throw pageErrors[0];
    if (output !== undefined) notices.forEach(printLine);
    if (process.stdout.isTTY && output?.startsWith(DOCTYPE)) printLine(PAGE_ON_TERMINAL_HINT);
    return code;
  } catch (thrown) {
    // Send the failure too. Nobody reads what a scheduled job prints, and silence means that all is well.
    const failure = send && (await withResends(send)(failedRunMessage(thrown, plan)));
    if (failure !== undefined) notify(describeSendFailure(failure));
    notices.forEach(printLine);
    throw thrown;
  }
}

/**
 * Loads the settings. If only news is passed on, the line that names the settings file is printed only when loading fails,
 * so that it isn't part of every alarm.
 */
async function openCluster(plan: ReportPlan, notify: Notify): Promise<OneCluster> {
  if (plan.demo === true || !plan.isOnlyNews) return openOneCluster(plan, notify);
  const originLines: string[] = [];
  const { envFile, config } = await withDefaultSettingsFile({ envFile: plan.settings, config: plan.config }, (line) =>
    originLines.push(line),
  );
  return openOneCluster({ ...plan, settings: envFile, config }, notify).catch((thrown: unknown) => {
    originLines.forEach(notify);
    throw thrown;
  });
}

/** The settings are read only to learn what the command mustn't inherit, so a command can be tested before there are any. */
async function sendTest(plan: ReportPlan, command: string): Promise<ExitCode> {
  const opened = await openCluster(plan, printLine).catch((thrown: unknown) => {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    printLine(`warning: a real report would fail. ${thrown.message}`);
  });
  await opened?.close();
  const failure = await createCommandSender(command, opened?.secrets, process.stderr.isTTY)(testMessage(plan));
  if (failure === undefined) process.stdout.write('The test message was sent. Check that it has arrived.\n');
  else printLine(describeSendFailure(failure, process.stderr.isTTY));
  return failure === undefined ? EXIT.ok : EXIT.failed;
}

async function makeAndPassOn({ settings, others }: OneCluster, run: Run): Promise<Outcome> {
  const { plan } = run;
  const { series, remindAfter, heartbeatAfter } = plan;
  const earlier = readEarlier(run);
  const previous = earlier?.run;
  const outbox = series === undefined || earlier === undefined ? EMPTY_OUTBOX : earlier.outbox;
  const hasWaitingMessage = run.send !== undefined && outbox.unsent.length > 0;
  // Use the absolute difference, so that a clock that was set back doesn't put off the heartbeat.
  const silentSeconds = Math.abs(nowInSeconds() - (outbox.silentSince ?? nowInSeconds()));
  const { name } = configuredSubject(settings);
  const options = {
    name,
    version: VERSION,
    previous,
    others,
    remindAfter,
    failedSince: series === undefined ? undefined : readFirstFailureTime(series),
    isHeartbeatDue: heartbeatAfter !== undefined && !hasWaitingMessage && hasPassed(heartbeatAfter, silentSeconds),
  };
  const report = await makeReportWithRetries(settings, options, plan);
  return 'error' in report ? passOnFailure(name || previous?.cluster, report, outbox, run) : passOnReport(report, outbox, run);
}

function readEarlier({ plan, notify, pageErrors }: Run): EarlierReport | undefined {
  try {
    return plan.previous === undefined ? undefined : readPrevious(plan.previous, notify);
  } catch (thrown) {
    if (!plan.isOnlyNews) throw thrown;
    pageErrors.push(thrown);
    return undefined;
  }
}

/**
 * Prints or sends the message that the cluster can't be read. That message is never kept for later: every run repeats it
 * while the failure lasts, and the first report afterwards names it.
 */
async function passOnFailure(name: string | undefined, readFailure: Failure, outbox: Outbox, run: Run): Promise<Outcome> {
  const { plan, send, notify } = run;
  const markerError = plan.series === undefined ? undefined : await noteFailure(plan.series);
  if (markerError !== undefined) notify(markerError);
  const code = exitCodeFor(readFailure.kind);
  const message = unreadableMessage(name, readFailure, plan);
  if (send === undefined) {
    // Someone who reads only standard output, through a pipe, mustn't take a failure for a lack of news.
    if (plan.isOnlyNews || plan.json === true) return { code, output: message.text };
    printLine(readFailure.error);
    return { code, output: '' };
  }
  const delivery = await deliver(fitDelayedMessages(outbox.unsent, plan), message, send, plan.json);
  const unsent = outbox.unsent.filter((_, position) => delivery.failed.has(position));
  if (plan.series !== undefined && unsent.length < outbox.unsent.length)
    await updateOutbox(plan.series, { ...outbox, unsent }).catch((thrown: unknown) => run.pageErrors.push(thrown));
  return afterDelivery(code, delivery, notify);
}

/** Saves the page, and prints its summary or sends it after the messages that wait in the outbox. */
async function passOnReport(report: Report, outbox: Outbox, run: Run): Promise<Outcome> {
  const { plan, send, notify } = run;
  const { series, failOn } = plan;
  const hasMessage = !plan.isOnlyNews || report.isNews || report.isHeartbeat;
  const silentSince = hasMessage ? nowInSeconds() : (outbox.silentSince ?? nowInSeconds());
  const sendsNewMessage = send !== undefined && hasMessage;
  // The outbox gets a version of today's message that says it is late, in case a later run has to send it.
  const lateVersion = sendsNewMessage ? [delayedSummaryMessage(report, plan)] : [];
  const unsent = capUnsent([...outbox.unsent, ...lateVersion], droppedMessage(report.news.saved.cluster, plan));
  // The message is saved before it is sent, so a run that is killed in between repeats it rather than loses it.
  await savePage(report, { unsent, silentSince }, run);
  const isWritten = run.pageErrors.length === 0;
  const hasRecovered = report.news.failedSince !== undefined;
  if (isWritten && series !== undefined && hasRecovered) await forgetFailure(series, notify);

  const message = hasMessage ? summaryMessage(report, plan, isWritten) : undefined;
  const isPrinted = send === undefined && hasMessage;
  const code = exitCodeOf(report, failOn ?? (isPrinted ? 'critical' : 'never'));
  if (send === undefined || unsent.length === 0) return { code, output: message?.text };

  return afterDelivery(code, await deliverAndUpdatePage(report, unsent, message, send, run), notify);
}

/**
 * Sends the outbox, and saves the page again without what was delivered.
 *
 * @param todaysMessage if given, is sent in place of the last of `unsent`, which is its late version
 */
async function deliverAndUpdatePage(
  report: Report,
  unsent: Outbox['unsent'],
  todaysMessage: Message | undefined,
  send: Send,
  run: Run,
): Promise<Delivery> {
  const { plan } = run;
  const earlierMessages = todaysMessage === undefined ? unsent : unsent.slice(0, -1);
  const delivery = await deliver(fitDelayedMessages(earlierMessages, plan), todaysMessage, send, plan.json);
  const stillUnsent = unsent.filter((_, position) => delivery.failed.has(position));
  if (plan.series !== undefined && stillUnsent.length < unsent.length)
    await savePage(report, { unsent: stillUnsent, silentSince: nowInSeconds() }, run);
  return delivery;
}

async function savePage({ html }: Report, outbox: Outbox, { plan, pageErrors }: Run): Promise<void> {
  // Never overwrite a file that couldn't be read: it may be someone else's, or hold undelivered messages.
  if (plan.out === undefined || pageErrors.length > 0) return;
  const page = plan.series === undefined ? html : withOutbox(html, outbox);
  await writePage(plan.out, page).catch((thrown: unknown) => pageErrors.push(thrown));
}

/** What wasn't delivered is printed, because the scheduler may mail or log it. */
function afterDelivery(code: ExitCode, { failure, failed: undelivered }: Delivery, notify: Notify): Outcome {
  if (failure === undefined) return { code, output: '' };
  notify(describeSendFailure(failure));
  notify('the next run tries again');
  return { code: EXIT.failed, output: [...undelivered.values()].map(({ text }) => text).join('\n') };
}

function describeSendFailure({ what }: SendFailure, wereErrorsShown = false): string {
  const line = `not delivered: the command of --send ${what}`;
  return wereErrorsShown ? line : `${line}. Its errors may hold a key, so only --test on a terminal shows them`;
}

function nowInSeconds(): number {
  return Math.floor(systemClock.now() / 1000);
}

function makeReportWithRetries(settings: Settings, options: ReportOptions, plan: ReportPlan): Promise<Report | Failure> {
  const { deep = false, demo = false } = plan;
  // Collect garbage sooner. By default V8 lets the heap grow fourfold, which takes hundreds of MiB with thousands of guests.
  setFlagsFromString('--heap-growing-percent=20');
  const runtime = createRuntime({
    ...settings,
    clusters: markForReport(settings.clusters),
    backupServers: markForReport(settings.backupServers),
  });
  const budgetMs = deep ? LIMIT_MS.everyGuest : LIMIT_MS.report;
  async function attempt(signal?: AbortSignal): Promise<Report | Failure> {
    const data = await readForReport(runtime, deep, { budgetMs, signal }, options.previous?.backlog);
    return 'error' in data ? data : makeReport(data, options);
  }
  function mayBeTemporary(result: Report | Failure): boolean {
    // Without an earlier report nothing is news, and the demo's problems stay as they are.
    if (options.previous === undefined || demo) return false;
    if ('error' in result) return options.failedSince === undefined && NO_ANSWER_FAILURES.has(result.kind);
    return result.news.comparison !== undefined && needsRecheck(result.news.comparison);
  }
  const restoreSignals = closeOnSignal(runtime.close);
  return retryUntilSettled(runtime.clock, attempt, mayBeTemporary, budgetMs).finally(runtime.close).finally(restoreSignals);
}

/** Marks the connections as a report's, which waits longer for a response than a chat does. */
function markForReport<C extends ConnectionSettings>(connections: ReadonlyMap<string, C>): ReadonlyMap<string, C> {
  return new Map([...connections].map(([name, connection]) => [name, { ...connection, isForReport: true }]));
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
