import { bytes, duration, int, percent, table, text } from '../../answer/spec.ts';
import { counted, shareOf } from '../../answer/units.ts';
import { brokenIn } from '../../api/outage.ts';
import { mergeGaps } from '../../api/reading.ts';
import { guestCounts } from '../../pve/inventory/guest-state.ts';
import { discountStaleMembers } from '../../pve/inventory/out-of-cluster.ts';
import { membershipOutages, stepToAbsentNode } from '../../pve/inventory/outage.ts';
import { guestCoverage, nodeCoverage, readInventory } from '../../pve/inventory/read-inventory.ts';
import { defineTool } from '../common/define-tool.ts';

export const listNodes = defineTool({
  name: 'list_nodes',
  title: 'Nodes',
  toolset: 'nodes',
  description:
    'Which hosts (nodes, servers) are online or offline, and how busy is each one? CPU load, memory, root disk, uptime, number of guests.',
  searchHint: 'node nodes host hosts server servers hypervisor up down online offline load cpu memory ram',
  params: {},
  paged: true,
  output: {
    nodes: table({
      node: text(),
      status: text('online or offline, by cluster membership; unknown if the node that answers runs no corosync'),
      cpu: percent('usage across all CPUs'),
      cpus: int(),
      mem: percent('memory usage'),
      memory: bytes(),
      root: percent('root file system usage'),
      uptime: duration(),
      guests: int('visible guests only'),
      running: int(),
      ha: text(),
    }),
  },
  async run(_args, call) {
    const [guests, members] = await Promise.all([guestCoverage(call), discountStaleMembers(call), readInventory(call)]);
    const inventory = await readInventory(call);
    const gaps = await nodeCoverage(call, inventory);
    const counts = guestCounts(inventory, guests);
    const rows = inventory.nodes.map((n) => {
      return {
        ...n,
        cpus: n.maxCpu,
        mem: shareOf(n.mem, n.maxMem),
        memory: n.maxMem,
        root: shareOf(n.disk, n.maxDisk),
        ...counts.get(n.node),
        ha: n.haState,
      };
    });
    const online = inventory.nodes.filter((n) => n.status === 'online').length;
    const unknown = inventory.nodes.filter((n) => n.status === 'unknown').length;
    return {
      broken: [...membershipOutages(inventory), ...brokenIn(gaps.problems)],
      headline: `${counted(rows.length, 'node')}, ${online} online${unknown === 0 ? '' : `, ${unknown} unknown`}`,
      sections: { nodes: { rows, key: (row) => [row.node ?? ''] } },
      gaps: mergeGaps(gaps, guests, members),
      next: stepToAbsentNode(inventory),
    };
  },
});
