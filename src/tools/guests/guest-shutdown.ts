/** A VM that was asked to shut down, and didn't. */

import { agentEnabled, type GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';

/** The newest shutdown or reboot that the VM didn't obey. One that failed on a lock never reached it. */
function findIgnoredShutdown(unresolvedTasks: readonly Task[]): Task | undefined {
  return unresolvedTasks.find(({ state, status = '' }) => state === 'failed' && status.includes('powerdown failed'));
}

/** The task's log doesn't say how the request was sent. */
export function shutdownNotes(unresolvedTasks: readonly Task[], config: GuestConfig | undefined): readonly string[] {
  if (config === undefined || findIgnoredShutdown(unresolvedTasks) === undefined) return [];
  return [
    agentEnabled(config.values.get('agent'))
      ? 'With the agent option on, a shutdown goes to the guest agent instead of by ACPI, so the agent must power the system off. Newer releases use ACPI if the agent is silent.'
      : "With the agent option off, a shutdown is a press of the ACPI power button, which the guest's system can ignore.",
  ];
}
