/** Facts about disks, ZFS pools and thin pools. */

import { type Gaps, mergeGaps, type Reading } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type CheckedDisk, canSleep, readAllDisks, readAwakeDisks } from '../../pve/nodes/read-awake-disks.ts';
import { readThinPools, readVolumeGroups } from '../../pve/nodes/read-lvm.ts';
import { withSmart } from '../../pve/nodes/read-node-disks.ts';
import { readZfsPools } from '../../pve/nodes/read-zfs.ts';
import {
  askNodes,
  type Fact,
  type Facts,
  nodeFact,
  nodesInScope,
  omissionsOf,
  type PerNode,
  type ReadContext,
  unknownIfEmpty,
} from '../engine/define-fact.ts';

const SMART_READS = { disturbs: 'disks', keep: 900 } as const;

const disks = { what: 'disk SMART status and wear', node: 1, ...SMART_READS, quotesNothing: true, read: readDiskHealth };

export const diskFacts = {
  disks,
  thinPools: nodeFact('thin pools', readThinPools, { quotesNothing: true }),
  zfsPools: {
    what: 'ZFS pools',
    node: 3,
    quotesNothing: true,
    read: (context: ReadContext) => readNodes(context, nodesInScope(context), readZfsPools),
  },
  volumeGroups: { ...nodeFact('volume groups', readVolumeGroups), keep: 60, quotesNothing: true },
  /** The same disks with their SMART values, which take one request per disk. */
  smart: {
    what: 'SMART error counters',
    node: 6,
    from: [disks],
    ...SMART_READS,
    quotesNothing: true,
    async read(context: ReadContext) {
      const listed = await context.once(disks.read);
      const { data: byNode } = listed;
      if (byNode === undefined || sparesDisks(context)) return listed;
      const { data = [], omissions } = await readNodes(context, [...byNode.keys()], (call, node) =>
        withSmart(call, node, byNode.get(node) ?? []),
      );
      // If the time has run out, the values that came with the disks' health still count.
      const known = [...byNode].filter(([, list]) => list.some(({ smart }) => smart !== undefined));
      return unknownIfEmpty({ data: new Map([...known, ...data]), omissions: [...listed.omissions, ...omissions] });
    },
  },
} as const satisfies Facts;

function sparesDisks({ brief = false, subject }: ReadContext): boolean {
  return brief || subject !== undefined;
}

async function readDiskHealth(context: ReadContext): Promise<Fact<PerNode<readonly CheckedDisk[]>>> {
  const nodes = nodesInScope(context);
  if (!sparesDisks(context)) return readNodes(context, nodes, readAllDisks);
  const { data, omissions } = await readNodes(context, nodes, readAwakeDisks);
  const spared = [...(data ?? [])].flatMap(([node, list]) => (list.some(canSleep) ? [node] : []));
  if (spared.length === 0) return { data, omissions };
  const why = 'check_health reads it, which wakes them';
  return { data, omissions: [...omissions, { why, what: 'SMART of hard disks', nodes: spared, skipped: 'spared' }] };
}

type NodeReader<T> = (call: Call, node: string) => Promise<Reading<T>>;

/** Like `askNodes`, for a reader whose result may be incomplete. */
async function readNodes<T>(context: ReadContext, nodes: readonly string[], read: NodeReader<T>): Promise<Fact<PerNode<T>>> {
  const gaps: Gaps[] = [];
  const { data, omissions } = await askNodes(context, nodes, async (node) => {
    const reading = await read(context.call, node);
    gaps.push(reading);
    return reading.data;
  });
  return { data, omissions: [...omissions, ...omissionsOf(mergeGaps(...gaps))] };
}
