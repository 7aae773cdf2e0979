/** Facts about Ceph. */

import { attempt, complete, mergeGaps, optional, type Reading, unreadGaps } from '../../../api/reading.ts';
import {
  type CephPool,
  type CephStatus,
  type CephVersion,
  likelyNodes,
  readCephFlags,
  readCephPools,
  readCephStatus,
  readCephVersions,
} from '../../../pve/ceph/read-ceph.ts';
import { audited, type Facts, nodesInScope, type ReadContext } from '../read/define-fact.ts';
import { nodeFacts } from './nodes.ts';

/** Maximum number of nodes to try if the node serving the API doesn't run Ceph. */
const MAX_CEPH_NODES = 2;

export interface CephFacts {
  readonly status: CephStatus;
  readonly flags: readonly string[] | undefined;
  readonly versions: readonly CephVersion[] | undefined;
}

const ceph = audited('Ceph', 3, readCeph, { quotesNothing: true });

export const cephFacts = {
  ceph,
  /** Empty without Ceph. */
  cephPools: audited('Ceph pools', 1, readPools, { from: [ceph], quotesNothing: true }),
} as const satisfies Facts;

async function readPools({ call, base, once }: ReadContext): Promise<Reading<readonly CephPool[] | undefined>> {
  const { data } = await once(ceph.read);
  if (data === 'absent') return complete([]);
  const unread = (why: string) => ({ data: undefined, ...unreadGaps(true, why) });
  if (data === undefined) return unread("Ceph's state couldn't be read");
  const pools = await readCephPools(call, likelyNodes(data.status.monitors, base.inventory));
  return pools.state === 'present' ? complete(pools.data) : unread('none of the nodes checked has Ceph');
}

/** Detects whether Ceph is in use and, if so, reads its state, flags and versions. */
async function readCeph(context: ReadContext): Promise<Reading<CephFacts | 'absent' | undefined>> {
  const { call } = context;
  const { inventory, storages } = context.base;
  const nodes = nodesInScope(context);
  // Try other nodes only if Ceph might be in use, that is, if there is a Ceph storage or some storages may be hidden from the
  // token.
  const hidden = storages.coverage !== 'complete';
  const used = hidden || inventory.storages.some((s) => s.plugin === 'rbd' || s.plugin === 'cephfs');
  if (!used && (await isUninstalled(context))) return complete('absent');
  const status = await attempt({}, () => readCephStatus(call, used ? nodes.slice(0, MAX_CEPH_NODES) : []));
  if (status.data === undefined) return { ...status, data: undefined };
  if (status.data.state === 'absent') {
    const why = `only ${MAX_CEPH_NODES} of ${nodes.length} nodes were checked for Ceph, and Ceph storages may be hidden`;
    return { data: 'absent', ...unreadGaps(hidden && nodes.length > MAX_CEPH_NODES, why) };
  }
  const [flags, versions] = await Promise.all([optional(() => readCephFlags(call)), optional(() => readCephVersions(call))]);
  return {
    data: { status: status.data.data, flags: flags.data, versions: versions.data },
    ...mergeGaps(status, flags, versions),
  };
}

/**
 * Whether the nodes' lists of packages name Ceph's client, which every node has, but not Ceph itself. Asking for Ceph's state
 * would then only fail. The lists cost more than that, so they count only if another check reads them anyway.
 */
async function isUninstalled({ wanted, once, node }: ReadContext): Promise<boolean> {
  if (node !== undefined || !wanted.includes(nodeFacts.versions)) return false;
  const { data, omissions } = await once(nodeFacts.versions.read);
  if (data === undefined || omissions.length > 0) return false;
  return [...data.values()].every(({ packages }) => {
    const installed = packages.filter((one) => one.installed !== undefined).map(({ name }) => name);
    return installed.includes('ceph-fuse') && !installed.includes('ceph');
  });
}
