/** The cluster that `--demo` shows, from which the manual's samples come. */
import { type Harness, type HarnessOptions, openHarness } from '../../support/harness.ts';

/** With `company: false`, it is the cluster of `--fault everything`. */
export function openDemo(options: HarnessOptions = {}): Promise<Harness> {
  const asInTheShell = { company: true, crash: true, systemLog: true, backupServer: {}, coarseHistory: false };
  return openHarness({ ...asInTheShell, frozenClock: true, ...options });
}

/** The UPID of last night's failed backup. */
export function failedBackup({ demo }: Harness): string {
  return demo.world.tasks.get('pve3').find(({ status }) => status === 'job errors').upid;
}
