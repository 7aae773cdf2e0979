import { z } from 'zod';
import { type Gaps, mergeGaps, NO_GAPS, NOT_ASKED } from '../../api/reading.ts';
import { nonEmpty } from '../../collections/non-empty.ts';
import { guestCoverage, type Inventory, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { needRows } from '../../pve/needs/need-rows.ts';
import { hasZfs } from '../../pve/nodes/node-memory.ts';
import type { NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { defineTool } from '../../pve/tool/define-tool.ts';
import { node } from '../../pve/tool/params.ts';
import { findingRows } from '../health/subject/show-findings.ts';
import { describeReboot, readReboot, rebootNotes, rebootSections } from '../placement/reboot-answer.ts';
import { nodeHeadline } from './node-headline.ts';
import { describeMemoryUse, memoryUse } from './node-memory-use.ts';
import { nextForNode } from './node-next.ts';
import { nodeOutput } from './node-output.ts';
import { clockText, statusRecord } from './node-records.ts';
import { readOfflineAnswer } from './offline-node.ts';
import { readBootFindings } from './read-boot-findings.ts';
import { lastBootText, pastNotes, pastSections, readNodePast } from './read-node-past.ts';
import { readNodeSections, SECTIONS, wantedSections } from './read-node-sections.ts';
import { type NodeState, readNodeState } from './read-node-state.ts';

export const getNodeStatus = defineTool({
  name: 'get_node_status',
  title: 'Node status',
  toolset: 'nodes',
  description:
    'One host (server) in detail, for example when it is slow: load, IO delay, memory, swap, uptime, kernel, failed services, time sync (NTP). sections= shows the Proxmox version, subscription, DNS and more; sections=reboot, whether it is safe to reboot. If the host is down, shows its guests and where their backups and replicas are.',
  searchHint:
    'host server load io delay iowait laggy slow services daemon kernel version uptime ntp clock swap pressure down dead lost guests reboot restart maintenance evacuate',
  params: {
    node,
    sections: z
      .array(z.enum([...SECTIONS, 'all', 'reboot']))
      .max(14)
      .optional(),
  },
  output: nodeOutput,
  async run(args, call) {
    const inventory = await readInventory(call);
    requireNode(inventory, args.node);
    const known = inventory.nodes.find((n) => n.node === args.node);
    if (known?.status !== 'online') return readOfflineAnswer(call, inventory, args.node, known);
    const wanted = wantedSections(args.sections);
    const wantsStatus = wanted.includes('status');
    const [own, seen, reboot] = await Promise.all([
      readNodeSections(call, args.node, wanted),
      wantsStatus ? guestCoverage(call) : NO_GAPS,
      args.sections?.includes('reboot') === true
        ? readReboot(call, inventory, args.node, readBootFindings(call, args.node))
        : NOT_ASKED,
    ]);
    const { status, services, clock } = own;
    // A node that doesn't even report its status is asked for nothing more.
    const [state, past] = await Promise.all([
      status === undefined ? NOT_ASKED : readNodeState(call, inventory, known, status),
      status === undefined ? NOT_ASKED : readNodePast(call, inventory, args.node),
    ]);
    const gaps = mergeGaps(seen, own.gaps, state, past, reboot);
    const facts = { node: known, inventory, wantsStatus, status, services, clock, state: state.data, past: past.data, gaps };
    return {
      headline: reboot.data === undefined ? nodeHeadline(facts, call.now()) : describeReboot(reboot.data),
      sections: {
        ...(reboot.data && rebootSections(reboot.data)),
        ...(state.data && stateSections(state.data, args.node)),
        ...(past.data && pastSections(past.data, call.now())),
        ...own.sections,
        status: wantsStatus
          ? {
              ...statusRecord(status, known, inventory, seen),
              last_boot: past.data && lastBootText(past.data),
              io_delay: state.data?.ioDelay,
              // Without the node's reports, its guests would seem to use nothing.
              mem_used_by: known.reports ? memoryText(args.node, status, state.data, inventory, seen) : undefined,
            }
          : undefined,
      },
      inText: { services_not_running: nonEmpty(own.sections.services_not_running ?? []) },
      gaps,
      notes: [
        ...(past.data === undefined ? [] : pastNotes(past.data, status?.uptime)),
        ...(reboot.data === undefined ? [] : rebootNotes(reboot.data)),
        // The headline is about the reboot then.
        ...(reboot.data === undefined || clock === undefined ? [] : [`${args.node}: ${clockText(clock)}.`]),
        ...own.notes,
      ],
      next: nextForNode(facts),
    };
  },
});

function stateSections({ strains, findings, needs, running }: NodeState, name: string) {
  return {
    strain: nonEmpty(strains),
    findings: findingRows(findings, { subject: { isNode: true, needs: { node: name, storages: 'all' } } }),
    depends_on: nonEmpty(needRows(needs, name)),
    running_tasks: nonEmpty(running),
  };
}

function memoryText(
  name: string,
  status: NodeStatus | undefined,
  state: NodeState | undefined,
  { guests, storages }: Inventory,
  seen: Gaps,
): string | undefined {
  const used = status?.memory.used;
  if (used === undefined) return undefined;
  const seesAllGuests = seen.coverage === 'complete';
  return describeMemoryUse(
    memoryUse({ node: name, used, cache: state?.cache?.size, hasZfs: hasZfs(name, storages), guests, seesAllGuests }),
  );
}
