/** ZFS counts a device's errors only since the pool was imported. After a boot, zeros prove nothing until a scrub has passed. */

import { onPart } from '../../findings/finding.ts';
import type { CounterReset } from '../../findings/health-run.ts';
import type { ZfsDevice } from '../../pve/nodes/read-zfs.ts';
import { fromLocal, UTC, zoneNamed } from '../../util/time/zone.ts';
import type { HealthFacts } from '../all-facts.ts';
import { deviceName, lastScan } from './zfs-health.ts';

/**
 * Returns the pools that haven't been scrubbed since their node booted, so that a report doesn't take their zeros for a
 * repair.
 */
export function counterResetsOf({ zfsPools, nodes, clocks }: HealthFacts, now: number): readonly CounterReset[] {
  return (nodes.data ?? []).flatMap(({ node, uptime = 0 }) => {
    const bootTime = now - uptime;
    const zone = zoneNamed(clocks.data?.get(node)?.timezone ?? UTC.name) ?? UTC;
    return (zfsPools.data?.get(node) ?? []).flatMap((pool) => {
      const scan = lastScan(pool);
      const isFinishedScrub = typeof scan === 'object' && scan.kind === 'scrub' && scan.outcome === 'finished';
      if (isFinishedScrub && fromLocal(scan.time, zone) > bootTime) return [];
      return { on: onPart(node, pool.name).name, at: bootTime, faults: pool.detail?.tree.flatMap(deviceNames) ?? [] };
    });
  });
}

function deviceNames(device: ZfsDevice): readonly string[] {
  return [deviceName(device, []), ...device.children.flatMap(deviceNames)];
}
