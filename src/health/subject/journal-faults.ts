/** The API calls a storage active even if its RAID is degraded or its file system is read-only. Only the journal shows that. */

import { problemGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { storagesDependedOn, traceDependencies } from '../../models/dependencies/dependencies.ts';
import type { TracedDependencies } from '../../models/dependencies/read-dependencies.ts';
import type { Call } from '../../pve/api/call.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import type { Operation } from './examine-operations.ts';

const MD_DEVICE = /^\/dev\/md/;

/**
 * Returns, for each node whose journal shows such a fault, the storages that it may affect.
 *
 * @param byNode the pools and devices under the storages
 */
export async function readStoragesWithJournalFaults(
  call: Call,
  byNode: ReadonlyMap<string, TracedDependencies>,
): Promise<Reading<readonly Operation[]>> {
  const isOnlyNode = byNode.size === 1;
  const candidates = [...byNode]
    .map(([node, traced]) => ({ node, storages: storagesNeedingJournal(node, traced, isOnlyNode) }))
    .filter(({ storages }) => storages.length > 0);
  const { data: digests, problems } = await readLastDayDigests(
    call,
    candidates.map(({ node }) => node),
  );
  const faultyNodes = digests
    .filter(({ histories: devices }) => devices.some(({ state: faultyState }) => faultyState !== undefined))
    .map(({ node }) => node);
  // Only failed reads are gaps: a token may lack Sys.Syslog on purpose.
  return withGaps(
    candidates.filter(({ node }) => faultyNodes.includes(node)),
    problemGaps(problems),
  );
}

/**
 * Returns the local storages that justify reading the node's journal:
 * - always: those on md RAID, on btrfs, or in a directory outside the root file system
 * - if the answer covers only this node: also any other directory, and plain LVM. Nearly every node has those.
 */
function storagesNeedingJournal(
  node: string,
  { dependencies, nodeLayout }: TracedDependencies,
  isOnlyNode: boolean,
): readonly string[] {
  const listed = dependencies.filter(({ kind }) => kind === 'storage').map(({ name }) => name);
  const local = storagesDependedOn({ node, storages: listed }, nodeLayout).filter(({ shared }) => !shared);
  const atRisk = local.filter(({ storage, plugin }) => {
    const beneath = traceDependencies({ node, storages: [storage], withoutNode: true }, nodeLayout);
    const pool = beneath.find(({ kind }) => kind === 'volume group' || kind === 'ZFS pool');
    if (pool === undefined && plugin === 'dir') return isOnlyNode || beneath.every(({ isOnRoot }) => isOnRoot !== true);
    if (pool === undefined) return plugin === 'btrfs';
    if (pool.devices?.some((device) => MD_DEVICE.test(device)) === true) return true;
    return isOnlyNode && pool.kind === 'volume group';
  });
  return atRisk.map(({ storage }) => storage);
}
