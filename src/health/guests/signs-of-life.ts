/**
 * Tells from a VM's balloon driver and disk activity whether the operating system inside is still alive.
 *
 * Limit: a frozen VM can be missed if it has no balloon driver, and a VM in standby can be mistaken for a frozen one.
 */

import type { Guest } from '../../pve/inventory/inventory.ts';
import { MINUTE } from '../../util/time/durations.ts';

/**
 * The balloon driver in a VM counts as silent after this long, which leaves time for a reboot. QEMU asks it for a report
 * every 2 s.
 */
export const LONG_SILENCE = 3 * MINUTE;
/** A guest's last disk access can complete, and be measured, this many seconds after its last report. */
const LAST_ACCESS_LAG_S = 15;
/** A crash dump is written within this time, and a working system rarely leaves its disks alone for as long. */
const LONG_IDLE_S = 30 * MINUTE;

interface Silence {
  /** Since the balloon driver's last report. */
  readonly seconds: number;
  /** True if disk activity ended together with the driver's reports, allowing time for a crash dump. */
  readonly areDisksStill: boolean;
  /** True if the disks have been idle for `LONG_IDLE_S`, whenever that began. */
  readonly areDisksLongIdle: boolean;
  /** True if the last report came just after the VM started. Some drivers report only once, when they are loaded. */
  readonly isFromBoot: boolean;
}

/**
 * Undefined unless the balloon driver has stopped reporting.
 *
 * @param clockAhead how far the node's clock, which dates the reports, is ahead of ours; in seconds
 */
export function balloonSilenceOf({ vitals, uptime = 0 }: Guest, clockAhead: number): Silence | undefined {
  if (vitals?.reportedAt === undefined) return undefined;
  const { readAt, reportedAt, disksIdle = 0 } = vitals;
  const seconds = readAt + clockAhead - reportedAt;
  // A report can't be older than the process, unless the clock was set since.
  if (seconds < LONG_SILENCE || seconds > uptime) return undefined;
  const areDisksLongIdle = disksIdle >= LONG_IDLE_S;
  // Activity after the last report passes as a crash dump only if the disks have been idle for long since.
  const allowedLag = areDisksLongIdle ? LONG_IDLE_S : LAST_ACCESS_LAG_S;
  const areDisksStill = disksIdle >= seconds - allowedLag;
  const uptimeAtLastReport = uptime - seconds;
  return { seconds, areDisksStill, areDisksLongIdle, isFromBoot: uptimeAtLastReport < LONG_SILENCE };
}
