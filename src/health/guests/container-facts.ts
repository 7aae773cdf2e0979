/**
 * Facts that correct a container's figures for disk and memory. They are read only for the containers that are near a limit, and
 * have no gaps: without them, a check goes by Proxmox VE's figures, and proves no fix.
 */

import { capFor } from '../../api/call.ts';
import { complete, type Reading } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { readCreationTimesSince } from '../../models/backups/read-creation-times.ts';
import { readContainerOutlooks } from '../../models/metrics/read-container-outlooks.ts';
import { readMemoryWaits } from '../../models/metrics/read-memory-waits.ts';
import { readFullestConfigs } from '../../pve/guests/read-container-configs.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { mayReachPercent, measureRootDisk } from '../../pve/guests/root-disk.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import {
  clusterFact,
  detailOnly,
  type Fact,
  type Facts,
  FULLY_CHECKED,
  RECENT_S,
  type ReadContext,
  SOURCE_ONLY,
} from '../engine/define-fact.ts';
import { guestsWithKnownState } from '../engine/known-states.ts';
import { OPTIONAL_FACT_OPTIONS } from '../engine/proof-of-fix.ts';
import { FORECAST_CACHE_S } from '../storage/facts.ts';
import { configsOf, details } from './facts.ts';

type Configs = ReadonlyMap<number, GuestConfig>;

/** For how many containers an ordinary check of a large cluster reads a configuration beyond its budget. */
const MAX_FULLEST_CONFIGS = 5;

const fullestConfigs = clusterFact('configurations of full containers', readConfigsOfFullest, {
  cacheSeconds: RECENT_S,
  isSafeToMail: true,
  ...SOURCE_ONLY,
});

export const containerFacts = {
  /** The configurations that say whether a container's root disk has a reserve, by VMID. */
  rootDiskConfigs: { dependsOn: [fullestConfigs], isSafeToMail: true, ...OPTIONAL_FACT_OPTIONS, read: collectConfigs },
  containerOutlooks: detailOnly(
    clusterFact('history of full containers', readOutlooks, {
      dependsOn: [fullestConfigs],
      cacheSeconds: FORECAST_CACHE_S,
      isSafeToMail: true,
      ...SOURCE_ONLY,
    }),
  ),
  memoryWaits: clusterFact(
    'memory pressure of containers',
    async (context) => complete(await readMemoryWaits(context.call, guestsInScope(context))),
    { cacheSeconds: RECENT_S, isSafeToMail: true, ...OPTIONAL_FACT_OPTIONS },
  ),
} as const satisfies Facts;

function guestsInScope(context: ReadContext): readonly Guest[] {
  return guestsWithKnownState(context).data ?? [];
}

function warningPercentOf({ call }: ReadContext): number {
  return thresholdOf(call.session.health.thresholds, 'guest-disk-warning');
}

async function readConfigsOfFullest(context: ReadContext): Promise<Reading<Configs>> {
  const guests = guestsInScope(context);
  const candidates = guests.filter((guest) => mayReachPercent(guest, warningPercentOf(context)));
  const maxCount = guests.length <= FULLY_CHECKED ? candidates.length : capFor(context.call, MAX_FULLEST_CONFIGS);
  return complete(await readFullestConfigs(context.call, candidates, maxCount));
}

/** Adds the configurations that this health check reads anyway to those of the fullest containers. */
async function collectConfigs(context: ReadContext): Promise<Fact<Configs>> {
  const [{ data: ofFullest = [] }, scanned] = await Promise.all([
    context.once(fullestConfigs.read),
    context.wanted.includes(details) ? configsOf(context) : [],
  ]);
  return { data: new Map([...scanned.map(({ guest, config }) => [guest.vmid, config] as const), ...ofFullest]), factGaps: [] };
}

/** Reads forecasts for the containers that are full enough for a finding. It costs nothing while there are none. */
async function readOutlooks(context: ReadContext): ReturnType<typeof readContainerOutlooks> {
  const { call, base, once } = context;
  const { data: configs = new Map() } = await once(fullestConfigs.read);
  const isNearlyFull = (guest: Guest): boolean =>
    100 * (measureRootDisk(guest, configs.get(guest.vmid))?.share ?? 0) >= warningPercentOf(context);
  const containers = guestsInScope(context).filter((guest) => guest.type === 'lxc' && isNearlyFull(guest));
  return readContainerOutlooks(call, containers, configs, (selected, since) =>
    readCreationTimesSince(call, base.inventory, selected, since),
  );
}
