/** Runs the health checks on a list of storages. While their figures show nothing wrong, only their ZFS pools are read. */

import { eachNode } from '../../../api/fan-out.ts';
import { NO_GAPS, type Reading, withGaps } from '../../../api/reading.ts';
import { unique } from '../../../collections/unique.ts';
import { checkContext, type Judged } from '../../../findings/check.ts';
import { type Call, impatient } from '../../../pve/api/call.ts';
import { type Inventory, isOnline } from '../../../pve/inventory/read-inventory.ts';
import { listZfsPools } from '../../../pve/nodes/read-zfs.ts';
import { isOnRoot } from '../../../pve/storage/file-systems.ts';
import type { SilentStorage } from '../../../pve/storage/read-space.ts';
import type { Storage } from '../../../pve/storage/read-storage.ts';
import { zfsPoolOf } from '../../../pve/storage/storage-health.ts';
import { healthChecks } from '../checks/catalog.ts';
import type { FactName } from '../facts/catalog.ts';
import { judgeHealth } from '../judge.ts';
import { NO_BUDGET } from '../read/budget.ts';
import { readHealthFacts } from '../read/read-facts.ts';
import { readAcceptedEntries } from '../read-accepted.ts';
import { compareAdvice } from '../select-checks.ts';
import { distinctFindings, examineOperations, type Operation } from './examine-operations.ts';
import type { Examined } from './show-findings.ts';
import { isAbout } from './subject.ts';

/** What a list of storages has read already. */
const AT_HAND: ReadonlySet<FactName> = new Set(['nodes', 'figures', 'storages', 'definitions', 'silentStorages']);
const SCREENING = healthChecks.filter(({ needs }) => needs.every((name) => AT_HAND.has(name)));
/** These grade their findings without further facts. */
const CONCLUSIVE: ReadonlySet<string> = new Set(
  SCREENING.filter(({ uses, also }) => [...uses, ...also].every((name) => AT_HAND.has(name))).map(({ id }) => id),
);

interface StorageList {
  readonly storages: readonly Storage[];
  readonly silent: readonly SilentStorage[];
  /** The only node to look from. */
  readonly node: string | undefined;
}

/** A storage with a finding or an unhealthy pool is examined in full, from one node. */
export async function examineStorages(
  call: Call,
  inventory: Inventory,
  { storages, silent, node }: StorageList,
): Promise<Reading<Examined>> {
  const nodesOf = (storage: Storage) => storage.nodes.filter((name) => (node ?? name) === name);
  const concerns = (found: Judged, storage: Storage, from: string): boolean =>
    isAbout(found, { kind: 'storage', name: storage.storage, node: from, isOnRoot: isOnRoot(storage, inventory.nodes) });
  // A node that hangs on a storage has few workers left.
  const canBeAsked = (name: string): boolean =>
    isOnline(inventory.nodes, name) && silent.every((one) => one.node !== name || one.how !== 'hangs');

  const screened = distinctFindings(await screen(call, inventory, silent));
  const findings = screened.filter((found) => storages.some((one) => nodesOf(one).some((from) => concerns(found, one, from))));
  const operations = findings.flatMap((found) =>
    storages.flatMap((storage) => {
      const from = nodesOf(storage).find((name) => canBeAsked(name) && concerns(found, storage, name));
      return from === undefined ? [] : [{ node: from, storages: [storage.storage] }];
    }),
  );
  const onBadPools = await readOnBadPools(call, storages, canBeAsked);
  const home = inventory.nodes.length === 1 ? inventory.nodes[0]?.node : node;
  const examined = await examineOperations(call, inventory, [...onBadPools.data, ...operations], { home, withoutNode: true });
  const conclusive = findings.filter(({ check }) => CONCLUSIVE.has(check.id));
  return withGaps(
    { ...examined.data, findings: distinctFindings([...examined.data.findings, ...conclusive]) },
    examined,
    onBadPools,
  );
}

/** Proxmox VE calls a storage active as long as its pool is imported, even if that is suspended. */
async function readOnBadPools(
  call: Call,
  storages: readonly Storage[],
  canBeAsked: (node: string) => boolean,
): Promise<Reading<readonly Operation[]>> {
  if (!(await call.rights.has('Sys.Audit', '/'))) return withGaps([]);
  const onZfs = storages.filter((one) => one.state === 'available' && zfsPoolOf(one) !== undefined);
  const nodes = unique(onZfs.flatMap((one) => one.nodes)).filter(canBeAsked);
  const { results, gaps } = await eachNode(impatient(call), nodes, listZfsPools);
  const operations = results.flatMap(({ item: node, data: pools }) => {
    const bad = pools.filter(({ health }) => health !== 'ONLINE');
    const affected = onZfs.filter((one) => one.nodes.includes(node) && bad.some(({ name }) => name === zfsPoolOf(one)));
    return affected.map(({ storage }) => ({ node, storages: [storage] }));
  });
  return withGaps(operations, gaps);
}

async function screen(call: Call, inventory: Inventory, silent: readonly SilentStorage[]): Promise<readonly Judged[]> {
  const focus = { node: undefined, vmid: undefined };
  const base = { inventory, guests: NO_GAPS, storages: NO_GAPS, seesCluster: true };
  const scope = { ...focus, base, deep: false, budget: NO_BUDGET, advice: compareAdvice([], undefined) };
  const [{ facts }, { entries: acceptances }] = await Promise.all([
    readHealthFacts(call, AT_HAND, scope, { silentStorages: { data: silent, omissions: [] } }),
    readAcceptedEntries(call, inventory),
  ]);
  const by = checkContext(call.now(), call.session.health.thresholds);
  return judgeHealth(SCREENING, facts, { by, focus, guests: inventory.guests, acceptances }).findings;
}
