/** Runs the health checks on a list of storages. While their figures show nothing wrong, only the pools under them are read. */

import { NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { checkContext, type RankedFinding } from '../../findings/check.ts';
import { type Dependencies, readDependencies } from '../../models/needs/read-dependencies.ts';
import type { WriteStop } from '../../models/storage/write-stop.ts';
import type { Call } from '../../pve/api/call.ts';
import { assumingFullView } from '../../pve/api/full-view.ts';
import { type Inventory, isOnline } from '../../pve/inventory/read-inventory.ts';
import { isUsedUp } from '../../pve/nodes/read-lvm.ts';
import { isOnRoot } from '../../pve/storage/file-systems.ts';
import type { LiveState } from '../../pve/storage/read-space.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { healthChecks } from '../all-checks.ts';
import type { FactName } from '../all-facts.ts';
import { NO_BUDGET } from '../engine/budget.ts';
import { readHealthFacts } from '../engine/read-facts.ts';
import { type HealthVerdict, judgeHealth } from '../run/judge.ts';
import { readAcceptedEntries } from '../run/read-accepted.ts';
import { compareAdvice } from '../run/select-checks.ts';
import { distinctFindings, examineOperations } from './examine-operations.ts';
import { type Examined, poolFacts } from './examine-subject.ts';
import { readStoragesWithJournalFaults } from './journal-faults.ts';
import { isAbout } from './subject.ts';
import { storagesAffectedBy, writeStopsOf } from './write-stops.ts';

const CEPH_FACTS: readonly FactName[] = ['ceph', 'cephPools', 'cephParts', 'silentMonitors'];
/** What a list of storages has read already. */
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
/** These grade their findings without further facts. */
const CONCLUSIVE_CHECK_IDS: ReadonlySet<string> = new Set(
  SCREENING_CHECKS.filter(({ uses, also }) => [...uses, ...also].every((name) => SCREENING_FACTS.has(name))).map(({ id }) => id),
);

interface StorageList extends Partial<LiveState> {
  readonly storages: readonly Storage[];
  /** The only node to look from. */
  readonly node?: string | undefined;
}

interface ExaminedStorages extends Examined {
  /** The storages whose writes fail, also on the nodes that weren't examined in full. */
  readonly stops: readonly WriteStop[];
}

/** Whether these storages take writes, for an answer that shows no findings. */
export async function readWriteStops(
  call: Call,
  inventory: Inventory,
  list: StorageList,
): Promise<Reading<readonly WriteStop[]>> {
  if (list.storages.length === 0) return withGaps([]);
  const examined = await examineStorages(call, inventory, list, 'verdicts');
  return withGaps(examined.data.stops, examined);
}

/** To find the causes, a storage with a finding, or with an alarm about its pool, is examined in full, from one node. */
export async function examineStorages(
  call: Call,
  inventory: Inventory,
  list: StorageList,
  wanted: 'verdicts' | 'causes',
): Promise<Reading<ExaminedStorages>> {
  const { storages, silent = [], node } = list;
  const nodesOf = (storage: Storage) => storage.nodes.filter((name) => (node ?? name) === name);
  const concerns = (found: RankedFinding, storage: Storage, from: string): boolean =>
    isAbout(found, { kind: 'storage', name: storage.storage, node: from, isOnRoot: isOnRoot(storage, inventory.nodes) });
  // A node that hangs on a storage has few workers left.
  const canBeAsked = (name: string): boolean =>
    isOnline(inventory.nodes, name) && silent.every((one) => one.node !== name || one.how !== 'hangs');

  const available = storages.filter(({ state }) => state === 'available');
  const pools = await readPools(call, inventory, available, unique(available.flatMap(nodesOf)).filter(canBeAsked));
  const [verdict, logged] = await Promise.all([
    screen(call, inventory, list, pools.data),
    readStoragesWithJournalFaults(call, pools.data),
  ]);
  const screened = distinctFindings(verdict.findings);
  const findings = screened.filter((found) => storages.some((one) => nodesOf(one).some((from) => concerns(found, one, from))));
  const operations = findings.flatMap((found) =>
    storages.flatMap((storage) => {
      if (wanted === 'verdicts' && !mayBeOnlyReserved(storage)) return [];
      const from = nodesOf(storage).find((name) => canBeAsked(name) && concerns(found, storage, name));
      return from === undefined ? [] : [{ node: from, storages: [storage.storage] }];
    }),
  );
  const ofPools = screened.filter((found) => found.severity !== 'info' && !findings.includes(found));
  const onBadPools = ofPools
    .flatMap((found) => [...pools.data.values()].flatMap((ofNode) => storagesAffectedBy(found, ofNode)))
    .map((place) => ({ node: place.node, storages: [place.storage] }));
  const suspects = [...(wanted === 'causes' ? onBadPools : []), ...logged.data, ...operations];
  const home = inventory.nodes.length === 1 ? inventory.nodes[0]?.node : node;
  const examined = await examineOperations(call, inventory, suspects, { home, withoutNode: true });
  const conclusive = findings.filter(({ check }) => CONCLUSIVE_CHECK_IDS.has(check.id));
  const all = distinctFindings([...examined.data.findings, ...conclusive]);
  // What was examined in full replaces the first look at it.
  const latest = [...distinctFindings([...all, ...screened]), ...verdict.accepted];
  const judged = [...pools.data.values()].flatMap((ofNode) => writeStopsOf(ofNode, latest));
  const stops = [...judged, ...examined.data.dependencies.flatMap(({ writeStop }) => writeStop ?? [])];
  return withGaps({ ...examined.data, findings: all, stops }, examined, pools, logged);
}

/** Only its guests tell whether a full ZFS storage stops writes, or has merely set all its space aside for them. */
function mayBeOnlyReserved({ plugin, sparse, used, total }: Storage): boolean {
  return plugin === 'zfspool' && sparse !== true && isUsedUp(used, total);
}

/** What the storages rest on, node by node. */
async function readPools(
  call: Call,
  inventory: Inventory,
  storages: readonly Storage[],
  nodes: readonly string[],
): Promise<Reading<ReadonlyMap<string, Dependencies>>> {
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

async function screen(
  call: Call,
  inventory: Inventory,
  { silent = [], free }: StorageList,
  pools: ReadonlyMap<string, Dependencies>,
): Promise<HealthVerdict> {
  const focus = { node: undefined, vmid: undefined };
  const base = { inventory, guests: NO_GAPS, storages: NO_GAPS, seesCluster: true };
  const subject = { storages: 'all', isFirstPass: true } as const;
  const hasCeph = [...pools.values()].some(({ list }) => list.some(({ kind }) => kind === 'Ceph'));
  const needed = new Set([...SCREENING_FACTS].filter((name) => hasCeph || !CEPH_FACTS.includes(name)));
  const scope = { ...focus, base, subject, deep: false, budget: NO_BUDGET, advice: compareAdvice([], undefined) };
  const outlooks = [...(free ?? [])].map(([storage, bytes]) => ({ storage, free: bytes, forecast: undefined }));
  const liveFacts = { silentStorages: { data: silent, factGaps: [] }, fillings: { data: outlooks, factGaps: [] } };
  const [{ facts }, { entries: acceptances }] = await Promise.all([
    readHealthFacts(call, needed, scope, { ...poolFacts(pools), ...liveFacts }),
    readAcceptedEntries(call, inventory),
  ]);
  const by = checkContext(call.now(), call.session.health.thresholds);
  return judgeHealth(SCREENING_CHECKS, facts, { by, focus, guests: inventory.guests, acceptances });
}
