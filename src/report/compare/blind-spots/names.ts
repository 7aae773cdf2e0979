/** Names a blind spot by its finding, whose `on` is the place (`pve1`), and whose `fault` is the kind of data (`disks`). */

import { inSentence } from '../../../answer/units.ts';
import type { CurrentFinding } from '../../../findings/health-run.ts';
import { unique } from '../../../util/collections/unique.ts';

const MAX_NAMED = 3;

/** Names them for the reader, such as `disks on pve1 and node pve2`. */
export function nameBlindSpots(findings: readonly CurrentFinding[], maxNames = MAX_NAMED): string {
  const names = findings.map(({ label, faultTitle }) => faultTitle ?? label);
  return inSentence(unique(names), 'and', maxNames);
}

/** Identifies one from run to run, such as `pve1:disks`. A disk goes by its node and serial number (`device`). */
export function blindSpotKey({ on, device, fault }: CurrentFinding): string {
  return `${device ?? on}:${fault}`;
}
