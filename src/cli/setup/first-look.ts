/**
 * Setup's first look at the cluster. It shows the overview's own summary, problems and gaps, and judges nothing:
 *
 *     ZFS pool tank is degraded. In all, there are 2 critical problems and 3 warnings. Cluster demo ...
 *
 *     critical  ZFS pool degraded: pve1 tank
 *     critical  Disk excluded from backups: 101 fileserver
 *     ...
 *
 *     Not checked: disk SMART status and wear; ...
 */

import { counted, shortList } from '../../answer/units.ts';
import { clearerName } from '../../answer/unread-words.ts';
import type { Settings } from '../../config/settings.ts';
import { closeOnSignal } from '../../server/close-on-signal.ts';
import { createRuntime } from '../../server/runtime.ts';
import { callForViewData } from '../../server/serve-view.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Answer, failureText, isFailed, text } from '../../view/answers.ts';
import { collectGapCauses } from '../../view/gaps.ts';
import { labelsOf, problemsOf } from '../../view/problems.ts';
import { hangingColumns, widthOf, wrapWords } from '../terminal.ts';
import type { Dialog } from './dialog.ts';

const MAX_ALARMS = 5;
const MAX_OBJECTS = 3;

/** Wakes no disk: it reads neither SMART values nor a storage's content, and asks no backup server. */
export async function showFirstLook(ui: Dialog, settings: Settings): Promise<void> {
  ui.info('Taking a first look at the cluster, without waking its disks.');
  const skip = unique([...(settings.health.skip ?? []), 'smart', 'storage-content'] as const);
  const runtime = createRuntime({ ...settings, backupServers: new Map(), health: { ...settings.health, skip } });
  const restoreSignals = closeOnSignal(runtime.close);
  try {
    const { reply } = await callForViewData(runtime, { tool: 'get_cluster_overview', args: {} }, {});
    if (isFailed(reply)) ui.warn(failureText(reply));
    else if (reply !== undefined) ui.show('How the cluster is doing:', describeOverview(reply.answer, settings));
  } finally {
    await runtime.close().finally(restoreSignals);
  }
}

function describeOverview(overview: Answer, { backupServers }: Settings): readonly string[] {
  const width = widthOf(process.stdout) - 2;
  const alarms = problemsOf(overview);
  const rows = alarms
    .slice(0, MAX_ALARMS)
    .map(({ severity, what, own }) => [severity, `${what}: ${shortList(labelsOf(own), MAX_OBJECTS)}`]);
  const moreAlarms = alarms.length > MAX_ALARMS ? [`and ${counted(alarms.length - MAX_ALARMS, 'more alarm')}`] : [];
  const missingData = collectGapCauses({ Health: { answer: overview } }).flatMap(({ names }) => names.map(clearerName));
  const leftOut = unique([...missingData, ...(backupServers.size > 0 ? ['your Backup Server'] : [])]);
  const paragraphs = [
    wrapWords(text(overview, 'summary') ?? '', width),
    [...hangingColumns(rows, width).flat(), ...moreAlarms],
    leftOut.length === 0 ? [] : wrapWords(`Not checked: ${leftOut.join('; ')}.`, width),
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])).slice(1);
}
