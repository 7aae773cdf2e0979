/**
 * Runs the *screening*: a cheap first pass over many storages. It has only the health checks that can run on basic data, such as
 * the storages' figures and the pools under them. It finds that the ZFS storage `tank` is full, for example, but not whether
 * that space is really used or only reserved.
 *
 * A *fact* is one kind of data for the checks. A check can't run without those in its `needs`, but can without those in `also`
 * and `uses`.
 */

import { NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { checkContext } from '../../findings/check.ts';
import { readDependencies, type TracedDependencies } from '../../models/dependencies/read-dependencies.ts';
import type { Call } from '../../pve/api/call.ts';
import { assumingFullView } from '../../pve/api/full-view.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { LiveState } from '../../pve/storage/read-space.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { healthChecks } from '../all-checks.ts';
import type { FactName } from '../all-facts.ts';
import { NO_BUDGET } from '../engine/budget.ts';
import type { HealthScope } from '../engine/define-fact.ts';
import { readHealthFacts } from '../engine/read-facts.ts';
import { compareAdvice } from '../run/comparing-checks.ts';
import { type HealthVerdict, judgeHealth } from '../run/judge.ts';
import { readAcceptedEntries } from '../run/read-accepted.ts';
import { poolFacts } from './preset-facts.ts';

const CEPH_FACTS: readonly FactName[] = ['ceph', 'cephPools', 'cephParts', 'silentMonitors'];
/** The facts whose data an answer that lists storages has read already. */
const SCREENING_FACTS: ReadonlySet<FactName> = new Set([
  'nodes',
  'figures',
  'storages',
  'definitions',
  'silentStorages',
  'zfsPools',
  'thinPools',
  'volumeGroups',
  ...CEPH_FACTS,
]);
const SCREENING_CHECKS = healthChecks.filter(({ needs }) => needs.every((name) => SCREENING_FACTS.has(name)));
/** The screening checks whose findings are final, because they use no facts beyond the screening's. */
export const CONCLUSIVE_CHECK_IDS: ReadonlySet<string> = new Set(
  SCREENING_CHECKS.filter(({ uses, also }) => [...uses, ...also].every((name) => SCREENING_FACTS.has(name))).map(({ id }) => id),
);

/** For each node, the storages and the pools and devices under them. */
export type PoolsByNode = ReadonlyMap<string, TracedDependencies>;

/** Reads the pools and devices under the storages, by node. */
export async function readPools(
  call: Call,
  inventory: Inventory,
  storages: readonly Storage[],
  nodes: readonly string[],
): Promise<Reading<PoolsByNode>> {
  const readings = await Promise.all(
    nodes.map(async (node) => {
      const nodeStorages = storages.filter((storage) => storage.nodes.includes(node)).map(({ storage }) => storage);
      return {
        node,
        ...(await readDependencies(assumingFullView(call), inventory, { node, storages: nodeStorages, withoutNode: true })),
      };
    }),
  );
  return withGaps(new Map(readings.map(({ node, data }) => [node, data])), ...readings);
}

/** Runs the screening checks, reusing the pools and live figures that were read already. */
export async function screen(
  call: Call,
  inventory: Inventory,
  { silentStorages = [], free: freeBytesByStorage }: Partial<LiveState>,
  pools: PoolsByNode,
): Promise<HealthVerdict> {
  const hasCeph = [...pools.values()].some(({ dependencies }) => dependencies.some(({ kind }) => kind === 'Ceph'));
  const needed = new Set([...SCREENING_FACTS].filter((name) => hasCeph || !CEPH_FACTS.includes(name)));
  const focus = { node: undefined, vmid: undefined };
  const scope: HealthScope = {
    ...focus,
    // Don't spend requests on finding out what is hidden from the token.
    base: { inventory, guests: NO_GAPS, storages: NO_GAPS, seesCluster: true },
    subject: { storages: 'all', isFirstPass: true }, // With a subject, the reads wake no disk
    deep: false,
    budget: NO_BUDGET, // No guest is read
    advice: compareAdvice([], undefined),
  };
  const outlooks = [...(freeBytesByStorage ?? [])].map(([storage, bytes]) => ({ storage, free: bytes, forecast: undefined }));
  // Pass in what the caller knows: which storages don't answer, and how much space is free. There are no forecasts.
  const liveFacts = { silentStorages: { data: silentStorages, factGaps: [] }, fillings: { data: outlooks, factGaps: [] } };
  const [{ facts }, { acceptances }] = await Promise.all([
    readHealthFacts(call, needed, scope, { ...poolFacts(pools), ...liveFacts }),
    readAcceptedEntries(call, inventory),
  ]);
  const context = checkContext(call.now(), call.session.health.thresholds);
  return judgeHealth(SCREENING_CHECKS, facts, { context, focus, guests: inventory.guests, acceptances });
}
