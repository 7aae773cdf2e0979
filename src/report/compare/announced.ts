/**
 * Says what the reader has heard of a saved finding. A report announces a finding as it is, unless it postpones that (see
 * hold-back.ts). It then saves in `toldAs` what the reader last heard:
 *
 *     severity   toldAs    the reader
 *     critical   unset     knows that it is critical
 *     critical   warning   still takes it for a warning
 *     critical   nothing   hasn't heard of it
 */

import type { SavedFinding } from '../../findings/health-run.ts';
import type { Severity } from '../../findings/severity.ts';

/** Returns the severity that the reader last heard of, or undefined if the finding was never announced. */
export function announcedSeverity({ severity, toldAs }: SavedFinding): Severity | undefined {
  if (toldAs === 'nothing') return undefined;
  return toldAs ?? severity;
}

/** Whether the report held back that the finding was new, or had got worse. */
export function wasPostponed({ toldAs }: SavedFinding): boolean {
  return toldAs !== undefined;
}

export function wasNeverAnnounced({ toldAs }: SavedFinding): boolean {
  return toldAs === 'nothing';
}

/** Whether the reader knows of the finding as an open one, at any severity: it wasn't accepted, and it has been announced. */
export function wasAnnouncedAsOpen(old: SavedFinding): boolean {
  return old.accepted !== true && !wasNeverAnnounced(old);
}

/** Like `wasAnnouncedAsOpen`, but only if the reader last heard of it as a warning or a critical finding. */
export function wasAnnouncedAsAlarm(old: SavedFinding): boolean {
  return wasAnnouncedAsOpen(old) && announcedSeverity(old) !== 'info';
}
