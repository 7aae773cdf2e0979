/** Runs `mcp-proxmox report`: loads the settings, and reports on the cluster that is meant, or on each. */

import { ConfigErrors } from '../../config/config-error.ts';
import { REPORT_OPENING } from '../../view/page.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { withDefaultSettingsFile } from '../open-settings.ts';
import { linePrinter } from '../print-line.ts';
import { printOutput } from '../print-output.ts';
import { type OpenedClusters, openClusters, selectCluster } from '../view.ts';
import { testMessage } from './compose.ts';
import { reportOnEachCluster } from './each-cluster.ts';
import { allowsSeveralPages, planReport, type ReportFlags, type ReportPlan } from './flags.ts';
import { type Notify, reportOnCluster, sendFailure } from './one-report.ts';
import { createReportRuntime } from './runtimes.ts';
import { createCommandSender, describeSendFailure, type Send } from './send-command.ts';

const printLine = linePrinter('report');

const PAGE_ON_TERMINAL_HINT =
  'that was the page, in HTML. To save it, add --out report.html; to see the cluster in a browser, use view instead of report';

/** `mcp-proxmox report`: renders the state of each cluster as a single page, and sums it up for a mail or a program. */
export async function runReport(flags: ReportFlags): Promise<ExitCode> {
  const plan = planReport(flags);
  if (plan.send !== undefined && plan.test === true) return sendTest(plan, plan.send);
  // Collect the notices, and print them last and only if there is output. Cron mails standard error too, so they would cause
  // a mail without news, or take the first line of a push notification.
  const notices: string[] = [];
  const notify: Notify = (line) => void notices.push(line);
  const { settings, secrets, close } = await openForReport(plan, notify).catch(async (thrown: unknown) => {
    await sendFailure(thrown, { plan, send: createSender(plan, undefined), notify });
    notices.forEach(printLine);
    throw thrown;
  });
  const job = { settings, plan, send: createSender(plan, secrets), printLine };

  if (settings.clusters.size > 1) {
    const { code, isSilent } = await reportOnEachCluster(job).finally(close);
    if (!isSilent) notices.forEach(printLine);
    return code;
  }

  const { code, output, errors } = await reportOnCluster({ ...job, notify, openRuntime: createReportRuntime }).finally(close);
  if (output !== undefined) printOutput(output);
  if (output !== undefined || errors.length > 0) notices.forEach(printLine);
  if (errors.length > 0) throw errors[0];
  if (process.stdout.isTTY && output?.startsWith(REPORT_OPENING)) printLine(PAGE_ON_TERMINAL_HINT);
  return code;
}

function createSender({ send }: ReportPlan, secrets: OpenedClusters['secrets']): Send | undefined {
  return send === undefined ? undefined : createCommandSender(send, secrets);
}

/**
 * Loads the settings. If only news is passed on, the line that names the settings file is printed only when loading fails,
 * so that it isn't part of every alarm.
 */
async function openForReport(plan: ReportPlan, notify: Notify): Promise<OpenedClusters> {
  if (plan.demo === true || !plan.isOnlyNews) return openWantedClusters(plan, notify);
  const originLines: string[] = [];
  const { envFile, config } = await withDefaultSettingsFile({ envFile: plan.settings, config: plan.config }, (line) =>
    originLines.push(line),
  );
  return openWantedClusters({ ...plan, settings: envFile, config }, notify).catch((thrown: unknown) => {
    originLines.forEach(notify);
    throw thrown;
  });
}

/** The settings keep several clusters only if each is to get a report. */
async function openWantedClusters(plan: ReportPlan, notify: Notify): Promise<OpenedClusters> {
  const opened = await openClusters(plan, notify);
  const isForEach = plan.cluster === undefined && opened.settings.clusters.size > 1 && allowsSeveralPages(plan);
  return isForEach ? opened : selectCluster(opened, plan.cluster);
}

/** The settings are read only to learn what the command mustn't inherit, so a command can be tested before there are any. */
async function sendTest(plan: ReportPlan, command: string): Promise<ExitCode> {
  const opened = await openForReport(plan, printLine).catch((thrown: unknown) => {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    printLine(`warning: a real report would fail. ${thrown.message}`);
  });
  await opened?.close();
  const failure = await createCommandSender(command, opened?.secrets, process.stderr.isTTY)(testMessage(plan));
  if (failure === undefined) process.stdout.write('The test message was sent. Check that it has arrived.\n');
  else printLine(describeSendFailure(failure, process.stderr.isTTY));
  return failure === undefined ? EXIT.ok : EXIT.failed;
}
