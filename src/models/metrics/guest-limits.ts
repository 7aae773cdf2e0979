/** Converts the limits in a guest's configuration to the units of its metrics. */

import { sum } from 'd3-array';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { type GuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import type { Ceiling } from './shape/plateaus.ts';

/** The MB in Proxmox VE's MB/s. */
const MIB = 2 ** 20;
/** Matches a disk's bandwidth limit: `mbps_rd=60`, `bps=1000000`. */
const THROTTLE = /^(m?)bps(_rd|_wr)?=([\d.]+)$/;

/**
 * Returns a guest's limits on disk, network and CPU use. Limits on operations per second are left out, because the metrics
 * count only bytes.
 *
 * @param cpus the guest's number of CPUs; its CPU usage is a share of these
 */
export function ceilingsOf(config: GuestConfig, cpus: number | undefined): readonly Ceiling[] {
  const ceilings = [...config.disks.flatMap(diskCeilings), ...config.nics.flatMap(networkCeilings), ...cpuCeilings(config, cpus)];
  // A level of 0 means that no limit is set.
  return ceilings.filter(({ level }) => level > 0);
}

function diskCeilings({ key, options }: GuestDisk): readonly Ceiling[] {
  return options.flatMap((value): readonly Ceiling[] => {
    const [, mega, direction, amount] = THROTTLE.exec(value) ?? [];
    if (amount === undefined) return [];
    const limit = { level: Number(amount) * (mega === 'm' ? MIB : 1), setting: { key, value } };
    if (direction === undefined) return [{ ...limit, of: ['diskread', 'diskwrite'] }];
    return [{ ...limit, of: [direction === '_rd' ? 'diskread' : 'diskwrite'] }];
  });
}

function networkCeilings({ key, rate = 0 }: GuestNic): readonly Ceiling[] {
  return ['netin', 'netout'].map((name) => ({ of: [name], level: rate * MIB, setting: { key, value: `rate=${rate}` } }));
}

function cpuCeilings(config: GuestConfig, cpus: number | undefined): readonly Ceiling[] {
  if (!cpus) return [];
  const { cpuLimit = 0 } = summarizeConfig(config);
  const affinity = config.values.get('affinity') ?? '';
  const limitOf = (cores: number, value: string): Ceiling => ({
    of: ['cpu'],
    level: cores / cpus,
    setting: { key: 'its CPU time', value },
  });
  const limits = [limitOf(cpuLimit, `cpulimit=${cpuLimit}`), limitOf(countCores(affinity), `affinity=${affinity}`)];
  // One core is a ceiling too: a single thread can use no more.
  return cpus > 1 ? [...limits, { of: ['cpu'], level: 1 / cpus, setting: undefined }] : limits;
}

/** The size of a set such as `0,4-7`. */
function countCores(set: string): number {
  const ranges = [...set.matchAll(/(\d+)(?:-(\d+))?/g)];
  return sum(ranges, ([, low, high = low]) => Number(high) - Number(low) + 1);
}
