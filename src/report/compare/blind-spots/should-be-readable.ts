import type { CurrentBlindSpot } from '../../../findings/health-run.ts';
import type { SavedRun } from '../../runs.ts';
import { hadPrivilege, visibilityOf } from '../run-visibility.ts';

/**
 * Whether a new blind spot is a loss. Data that was never readable is none: many USB disks never report SMART, and a token that
 * was limited from the start isn't meant to read the rest.
 *
 * @param before the run that the last report saved
 */
export function shouldBeReadable({ finding: { device }, refusals }: CurrentBlindSpot, before: SavedRun | undefined): boolean {
  // A disk (`device`) gives no SMART status.
  if (device !== undefined) return before?.withSmart?.includes(device) === true;
  // No check was refused the data, so the read has failed, as by a timeout.
  if (refusals.length === 0) return true;
  // The token is refused in its very first report.
  if (before === undefined) return false;
  const visibleBefore = visibilityOf(before);
  const sawEverything = (check: string): boolean => visibleBefore.ran(check) && visibleBefore.gapOf(check) === undefined;
  // `needs` is unset for a backup server's privilege. A report doesn't save those, so go by what the refused check saw then.
  return refusals.some(({ check, needs }) => (needs === undefined ? sawEverything(check) : hadPrivilege(before, needs)));
}
