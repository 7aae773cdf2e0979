import { CLUSTER } from '../../../findings/finding.ts';
import { WHOLE_NODE } from '../../../findings/health-run.ts';
import type { CarriedFinding, CurrentRun } from '../../runs.ts';
import { blindSpotKey } from './names.ts';

/**
 * Whether one of today's blind spots may cover the data of an earlier finding such as "Still can't read disks on pve1", so that
 * it can't be called resolved. In these findings, `on` is the place (`pve1`), and `fault` is the kind of data (`disks`).
 */
export function isStillUnread(old: CarriedFinding, { blindSpots = [], unreadSince = [] }: CurrentRun): boolean {
  const keysOfNewerSpots = unreadSince.filter(({ since }) => since > old.seenAt).map(({ key }) => key);
  return blindSpots.some(({ finding, refusals }) => {
    // Today pve1 doesn't respond at all.
    if (finding.fault === WHOLE_NODE) return finding.on === old.node;
    // The same kind of data is missing in the same place, or in one that contains the other, as pve1 does its disk /dev/sda.
    if (finding.fault === old.fault) return [old.on, old.node, CLUSTER.name].includes(finding.on) || old.on === CLUSTER.name;
    // The token has since been refused other data. The old blind spot may have vanished only because the token sees less.
    return refusals.length > 0 && keysOfNewerSpots.includes(blindSpotKey(finding));
  });
}
