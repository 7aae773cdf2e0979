/** Reads the pools and disks under a node's storages. The programs that list them can hang on a disk that is gone. */

import { isHang } from '../../api/errors.ts';
import { inTime } from '../../api/in-time.ts';
import { brokenIn } from '../../api/outage.ts';
import {
  complete,
  deniedAsHidden,
  type Gaps,
  NO_GAPS,
  NOT_ASKED,
  type Reading,
  unreadGaps,
  withGaps,
} from '../../api/reading.ts';
import type { Session } from '../../api/session.ts';
import type { Call } from '../api/call.ts';
import { readCephStatus } from '../ceph/read-ceph.ts';
import { type Inventory, reportGaps } from '../inventory/read-inventory.ts';
import { readAwakeDisks } from '../nodes/read-awake-disks.ts';
import { type Disk, readDisks } from '../nodes/read-disks.ts';
import { readThinPools, readVolumeGroups } from '../nodes/read-lvm.ts';
import { readZfsPools } from '../nodes/read-zfs.ts';
import type { NeedFacts, Needs } from './needs.ts';
import { poolStates, poolsToDetail } from './pool-needs.ts';
import { isOnOwnCeph, neededStorages } from './storage-needs.ts';

/** Less than the answer waits for all of them, so that it can name the list that hangs. */
const LIST_MS = 6_000;
/** How long a node is spared after one of its lists has hung, in milliseconds. */
const SPARED_MS = 60 * 60_000;

/** When a list last hung, by node. */
const hangs = new WeakMap<Session, Map<string, number>>();

type PoolFacts = Pick<NeedFacts, 'zfs' | 'groups' | 'thin' | 'disks' | 'ceph'>;

/** One list at a time, and none where one is likely to hang: each that does holds one of the node's three workers for good. */
export async function readPools(call: Call, needs: Needs, known: NeedFacts): Promise<Reading<PoolFacts>> {
  const { node } = needs;
  const gaps: Gaps[] = [];
  let spared = NO_GAPS;
  async function read<T>(what: string, isWanted: boolean, reader: () => Promise<Reading<T>>): Promise<T | undefined> {
    const isSilent = gaps.some(({ problems }) => problems.some(({ broken }) => broken !== undefined));
    if (!isWanted || isSilent) return undefined;
    const risk = riskOfHanging(call, known.inventory, node);
    if (risk !== undefined) {
      spared = sparedGaps(node, risk);
      return undefined;
    }
    const { data, ...missing } = await readList(call, node, what, reader());
    gaps.push(deniedAsHidden(missing, 'pools and disks'));
    return data;
  }

  const storages = neededStorages(needs, known);
  const uses = (...plugins: readonly string[]) => storages.some(({ plugin }) => plugins.includes(plugin));
  const zfs = await read('ZFS pools', needs.storages === 'all' || uses('zfspool', 'dir'), () =>
    readZfsPools(call, node, (all) => poolsToDetail(needs, { ...known, zfs: all })),
  );
  const thin = await read('thin pools', uses('lvmthin'), () => readThinPools(call, node).then(complete));
  const groups = await read('volume groups', uses('lvm', 'lvmthin'), () => readVolumeGroups(call, node).then(complete));
  const isAiling = poolStates(needs, { ...known, zfs, thin, groups }).some(({ fault }) => fault !== undefined);
  // Ceph gives up by itself, so it holds no worker for long.
  const ceph = storages.some((storage) => isOnOwnCeph(storage, known))
    ? await inTime(readCephStatus(call, [node]).then(complete), { what: "Ceph's status", where: { node }, ms: LIST_MS })
    : NOT_ASKED;
  const disks = await read('disks', isAiling || needs.withDisks === true, () =>
    call.session.health.skip?.includes('smart') === true
      ? readDisks(call, node, false).then(complete)
      : readAwakeDisks(call, node),
  );
  const facts = { zfs, thin, groups, disks, ceph: ceph.data?.state === 'present' ? ceph.data.data : undefined };
  return withGaps(facts, ...gaps, deniedAsHidden(ceph, 'pools and disks'), spared);
}

/** Lists a node's disks without their health, with the same care. */
export async function readDiskNames(
  call: Call,
  inventory: Inventory,
  node: string,
): Promise<Reading<readonly Disk[] | undefined>> {
  const risk = riskOfHanging(call, inventory, node);
  if (risk !== undefined) return withGaps(undefined, sparedGaps(node, risk));
  const { data, ...missing } = await readList(call, node, 'disks', readDisks(call, node, false).then(complete));
  return withGaps(data, deniedAsHidden(missing, 'pools and disks'));
}

function sparedGaps(node: string, risk: string): Gaps {
  return unreadGaps(true, `the pools and disks of ${node} weren't all read, because ${risk}`);
}

function riskOfHanging(call: Call, inventory: Inventory, name: string): string | undefined {
  const [unreported] = brokenIn(reportGaps(inventory, new Set([name])).problems);
  // pvestatd runs the same programs every ten seconds, and reports nothing while one of them hangs.
  if (unreported !== undefined) return `${unreported.what}, and whatever holds up its pvestatd could block its API too`;
  const hungAt = hangs.get(call.session)?.get(name);
  if (hungAt !== undefined && call.now() - hungAt < SPARED_MS) return 'a request for them has hung, and more could block its API';
  return undefined;
}

/** Notes a list that hangs, until it arrives after all. */
async function readList<T>(call: Call, node: string, what: string, list: Promise<Reading<T>>): Promise<Reading<T | undefined>> {
  const reading = await inTime(list, { what: `The list of ${what}`, where: { node }, ms: LIST_MS });
  if (!reading.problems.some(isHang)) return reading;
  const byNode = hangs.get(call.session) ?? new Map<string, number>();
  hangs.set(call.session, byNode.set(node, call.now()));
  void Promise.allSettled([list]).then(([late]) => {
    if (late.status === 'fulfilled' && !late.value.problems.some(isHang)) byNode.delete(node);
  });
  return reading;
}
