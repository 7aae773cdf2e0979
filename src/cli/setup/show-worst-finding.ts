import type { Settings } from '../../config/settings.ts';
import { createRuntime } from '../../server/runtime.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { getClusterOverview } from '../../tools/health/get-cluster-overview.ts';
import { unique } from '../../util/collections/unique.ts';
import { widthOf, wrapWords } from '../terminal.ts';
import type { Dialog } from './dialog.ts';

const LEFT_OUT = "This first look leaves out the disks' health and the backups, which your assistant can check.";

/**
 * Shows the first line of the overview, which names the cluster's worst finding or says that there is none. It wakes no disk:
 * it reads neither SMART values nor a storage's content, and asks no backup server.
 */
export async function showWorstFinding(ui: Dialog, settings: Settings): Promise<void> {
  ui.info('Taking a first look at the cluster, without waking its disks.');
  const skip = unique([...(settings.health.skip ?? []), 'smart', 'storage-content'] as const);
  const runtime = createRuntime({ ...settings, backupServers: new Map(), health: { ...settings.health, skip } });
  try {
    const options = { form: 'text', maxChars: settings.maxAnswerChars } as const;
    const { text, isError } = await runTool(getClusterOverview, {}, [runtime.session()], options);
    const [firstLine = ''] = text.split('\n');
    if (isError) ui.warn(firstLine);
    else ui.show('How the cluster is doing:', wrapWords(`${firstLine} ${LEFT_OUT}`, widthOf(process.stdout) - 2));
  } finally {
    await runtime.close();
  }
}
