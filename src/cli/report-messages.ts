/** What `report` prints or sends: text whose first line can serve as a subject, or JSON. */

import { ConfigErrors } from '../config/config-error.ts';
import type { Failure } from '../view/answers.ts';
import { toDo } from '../view/mail-alarms.ts';
import type { Report } from '../view/report.ts';
import { UnusableFile } from './replace-file.ts';
import type { ReportPlan } from './report-flags.ts';

/** The failures of a cluster that may only be rebooting. */
export const SILENCES: ReadonlySet<Failure['kind']> = new Set(['unreachable', 'node-unreachable', 'timeout']);

const UNNAMED = 'Proxmox VE';

export function summaryOf(report: Report, { json, out, isOnlyNews }: ReportPlan): string {
  if (json === true) return jsonText(report.json());
  // The file's name is of no use on a phone.
  if (isOnlyNews) return `${report.text}\n`;
  return out === undefined ? report.html : `${report.text}\n\n${out}\n`;
}

/** The summary as a later run sends it. JSON has its time already. */
export function delayedSummaryOf(report: Report, plan: ReportPlan): string {
  const summary = summaryOf(report, plan);
  if (plan.json === true) return summary;
  const [subject, ...rest] = summary.split('\n');
  return [subject, '', report.delayNote, ...rest].join('\n');
}

export function unreadableMessage(name: string | undefined, { error, kind }: Failure, { json }: ReportPlan): string {
  if (json === true) return jsonText({ cluster: name ?? null, error, kind });
  // The error's own advice is for a new installation, but one that is run every morning has worked before.
  const advice = SILENCES.has(kind) ? `${toDo('check that it is switched on and connected, and look at its console')}\n` : '';
  return `${name ?? UNNAMED} can't be read, so there is no report.\n${advice}${error}\n`;
}

export function failedRunMessage(thrown: unknown, { json, cluster }: ReportPlan): string {
  const error = errorToSend(thrown);
  if (json === true) return jsonText({ cluster: cluster ?? null, error });
  return `${cluster ?? UNNAMED}: The report has failed\n\n${error}\n`;
}

/** Only our own errors are known to hold no secret. The page's path may name the user, and is left out. */
function errorToSend(thrown: unknown): string {
  if (thrown instanceof ConfigErrors) return thrown.message;
  if (thrown instanceof UnusableFile) return `The page ${thrown.why}`;
  return 'An unexpected error occurred. Run the report in a terminal to see it.';
}

export function droppedMessage(name: string | undefined, { json }: ReportPlan): string {
  const error = "Too many messages couldn't be delivered, so the oldest were dropped. The report shows all that is open.";
  return json === true ? jsonText({ cluster: name ?? null, error }) : `${name ?? UNNAMED}: ${error}\n`;
}

export function testMessage({ json, cluster }: ReportPlan): string {
  if (json === true) return jsonText({ cluster: cluster ?? null, test: true });
  return `${cluster ?? UNNAMED}: Test message from mcp-proxmox\n\nAlarms will reach you this way. This test has checked nothing on the cluster.\n`;
}

function jsonText(data: object): string {
  return `${JSON.stringify(data, undefined, 2)}\n`;
}
