/** Explains why a VM may have ignored a request to shut down. */

import { agentEnabled, type GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';

/** After an ignored shutdown, says whether the request went to the agent or by ACPI. The task's log doesn't show that. */
export function shutdownNotes(unresolvedTasks: readonly Task[], config: GuestConfig | undefined): readonly string[] {
  // A task that failed on a lock never reached the VM.
  const wasIgnored = unresolvedTasks.some(({ state, status = '' }) => state === 'failed' && status.includes('powerdown failed'));
  if (config === undefined || !wasIgnored) return [];
  return [
    agentEnabled(config.values.get('agent'))
      ? 'With the agent option on, a shutdown goes to the guest agent instead of by ACPI, so the agent must power the system off. Newer releases use ACPI if the agent is silent.'
      : "With the agent option off, a shutdown is a press of the ACPI power button, which the guest's system can ignore.",
  ];
}
