import { logGrantLines } from '../../models/access/token-grants.ts';
import { JOURNAL_NOTICE } from '../check/cluster-report.ts';
import type { Dialog } from './dialog.ts';

export function askAboutSystemLog(ui: Dialog): Promise<boolean> {
  ui.info("The nodes' system log often shows why a node rebooted or a VM died. Reading it needs the privilege Sys.Syslog.");
  ui.info(JOURNAL_NOTICE);
  return ui.confirm('May the token read the system log?');
}

/** What the user answered about a token. */
export interface SystemLogChoice {
  readonly id: string;
  readonly wantsSystemLog: boolean;
}

/**
 * Tells the user if the token's access to the system log differs from their choice. That happens because setup changes
 * nothing on the cluster.
 *
 * @param hasAccess undefined if the test didn't get that far
 * @returns the steps that are left to grant access, if any
 */
export function reportSystemLogMismatch(ui: Dialog, choice: SystemLogChoice, hasAccess: boolean | undefined): readonly string[] {
  if (hasAccess === true && !choice.wantsSystemLog)
    ui.warn(
      'This token can read the system log already, so answers will quote it unless the settings file has PROXMOX_LOG_EXCERPTS=false. ' +
        'Take Sys.Syslog from the token, or make sure that the file has that line. ' +
        'Either way, health checks then miss faults that only the log shows, such as a degraded RAID array.',
    );
  if (hasAccess !== false || !choice.wantsSystemLog) return [];
  const title = "The token can't read the system log yet. To allow it, run on any node:";
  const commands = logGrantLines(choice.id);
  ui.show(title, commands);
  return [title, ...commands];
}
