/** Infers whether the owner means a guest to run and to be backed up. A fault in a guest that nobody uses is less severe. */

import { knownSettingsSelect } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import { type GuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { isActive, isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

/** Whether the guest is known to be meant to run. HA decides for its guests, whatever `onboot` says. */
export function startsByItself(config: GuestConfig | undefined, { haState }: Guest): boolean {
  if (isManaged(haState)) return haState !== 'stopped' && haState !== 'disabled';
  return config !== undefined && summarizeConfig(config).onBoot;
}

/**
 * - `in use`: it runs, or is meant to
 * - `off`: it is known to be stopped, and nothing is known to start it. Only this may lower a grade.
 * - `unknown`: its node doesn't say whether it runs
 */
export type GuestUsage = 'in use' | 'off' | 'unknown';

/** @param config undefined if it wasn't read */
export function usageOf(guest: Guest, config: GuestConfig | undefined): GuestUsage {
  if (guest.template) return 'off';
  if (isActive(guest) || startsByItself(config, guest)) return 'in use';
  return guest.status === 'stopped' ? 'off' : 'unknown';
}

/** A VM whose screen is a graphics card that is passed through. Its user starts it and shuts it down. */
export function isDesktop(config: GuestConfig | undefined): boolean {
  return [...(config?.values ?? [])].some(([key, value]) => key.startsWith('hostpci') && /\bx-vga=(?:1|on)\b/.test(value));
}

/**
 * Grades a guest that stopped without a stop task. A shutdown from inside looks like a crash, so it is no alarm in a guest
 * that is known not to run all the time.
 */
export function gradeUnexpectedStop(guest: Guest, config: GuestConfig | undefined): 'warning' | 'info' {
  if (config === undefined) return 'warning';
  return startsByItself(config, guest) && !isDesktop(config) ? 'warning' : 'info';
}

/** Undefined if the jobs weren't read. */
export function isInBackupJob(guest: Guest, jobs: readonly BackupJob[] | undefined): boolean | undefined {
  return jobs?.some((job) => job.enabled && knownSettingsSelect(job, guest) !== false);
}
