import { z } from 'zod';
import { bool, deprecated, int, list, table, text } from '../../answer/spec.ts';
import { counted, shortList } from '../../answer/units.ts';
import { eachNode } from '../../api/fan-out.ts';
import { deniedAsHidden, mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, offlineGaps, onlineNodes, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import {
  coreUpdates,
  findDrift,
  isDebianFix,
  type Repositories,
  readRepositories,
  readUpdates,
  type Update,
} from '../../pve/maintenance/read-updates.ts';
import { kernelPending, type NodeVersions, readNodeVersions } from '../../pve/nodes/read-node-versions.ts';
import { readTasks } from '../../pve/tasks/read-tasks.ts';
import { defineTool } from '../common/define-tool.ts';
import { node } from '../common/params.ts';

export const listUpdates = defineTool({
  name: 'list_updates',
  title: 'Updates',
  toolset: 'maintenance',
  description:
    'Is Proxmox up to date? Available package updates and security patches, hosts that need a reboot for a new kernel, and versions that differ between nodes. repositories=true also lists the APT repositories.',
  searchHint:
    'update apt upgrade package packages security patches kernel reboot repository repositories version versions subscription',
  params: {
    node: node.optional(),
    repositories: z.boolean().optional(),
  },
  paged: true,
  output: {
    nodes: table({
      node: text(),
      pve_manager: text(),
      kernel: text('running'),
      newest_kernel: text('installed'),
      reboot_pending: bool(),
      updates: int('empty if the list is hidden'),
      from_debian: int('fixes for security problems or serious bugs'),
    }),
    updates: table({
      package: text(),
      installed: text(),
      available: text(),
      origin: text(),
      nodes: list(),
      security: deprecated(bool("never set: the API can't tell security updates apart")),
    }),
    drift: table({ package: text(), versions: list('version: nodes') }, 'packages that differ between nodes'),
    repositories: table({ node: text(), source: text(), enabled: bool(), comment: text(), file: text() }),
    remarks: table({ node: text(), remark: text() }, 'warnings about package sources'),
  },
  nodeOf: (args) => args.node,
  async run(args, call) {
    const inventory = await readInventory(call);
    const nodes = args.node === undefined ? onlineNodes(inventory) : [requireOnlineNode(inventory, args.node)];
    const [updates, versions, repositories] = await Promise.all([
      eachNode(call, nodes, readUpdates),
      eachNode(call, nodes, readNodeVersions),
      args.repositories === true ? eachNode(call, nodes, readRepositories) : undefined,
    ]);
    const whole = new Map(updates.results.map((r) => [r.item, r.data]));
    // Every node has `pve-` packages installed, so if a node reports none, treat its versions as unknown.
    const known = versions.results
      .filter((r) => r.data.packages.some((p) => p.name.startsWith('pve-') && p.installed !== undefined))
      .map((r) => ({ node: r.item, versions: r.data }));
    // If a node's update list is hidden, fall back to the core Proxmox packages, whose versions are still visible.
    const perNode = nodes.map((n) => ({
      node: n,
      updates: whole.get(n) ?? coreUpdates(known.find((k) => k.node === n)?.versions ?? NOTHING_KNOWN),
    }));
    const rows = updateRows(perNode);
    const drift = findDrift(known);
    const hiddenOn = updates.gaps.problems.filter(({ kind }) => kind === 'forbidden').length;
    const read = new Set([...whole.keys(), ...known.map((k) => k.node)]).size;
    const stale = await readFailedRefreshes(call, inventory, rows.length === 0 ? [...whole.keys()] : []);
    const doubt = stale.data.length === 0 ? '' : `; the last package list update failed on ${shortList(stale.data)}`;
    return {
      headline:
        read === 0
          ? `Updates and versions on ${counted(nodes.length, 'node')} could not be read`
          : headline(rows, read, nodes.length - read, drift.length, known, hiddenOn) + doubt,
      sections: {
        nodes: read === 0 ? undefined : nodes.map((n) => nodeRow(n, known.find((k) => k.node === n)?.versions, whole.get(n))),
        updates:
          read === 0
            ? undefined
            : {
                rows,
                key: (row) => [isDebianFix(row) ? 0 : 1, row.package ?? '', row.available ?? '', row.installed ?? ''],
              },
        drift:
          known.length < 2
            ? undefined
            : drift.map((d) => ({
                package: d.name,
                versions: [...d.versions].map(([version, on]) => `${version}: ${on.join(', ')}`),
              })),
        repositories: repositories?.results.flatMap((r) => repositoryRows(r.item, r.data)),
        remarks: repositories?.results.flatMap((r) => r.data.remarks.map(({ remark }) => ({ node: r.item, remark }))),
      },
      gaps: mergeGaps(
        deniedAsHidden(updates.gaps, 'the list of updates'),
        stale,
        deniedAsHidden(versions.gaps, 'package versions'),
        deniedAsHidden(repositories?.gaps ?? NO_GAPS, 'package sources'),
        args.node === undefined ? offlineGaps(inventory) : NO_GAPS,
      ),
      notes: [
        ...(read > 0 ? ["Based on each node's package lists, which may be out of date."] : []),
        ...(hiddenOn === 0 || known.length === 0
          ? []
          : [
              "On nodes where this token can't list updates, only Proxmox VE's own packages are checked, so there may be more updates.",
            ]),
        ...kernelNotes(known),
      ],
    };
  },
});

const NOTHING_KNOWN: NodeVersions = {
  packages: [],
  manager: undefined,
  runningKernel: undefined,
  newestKernel: undefined,
};

/** A node that can't fetch its package lists has no updates either. */
async function readFailedRefreshes(call: Call, inventory: Inventory, nodes: readonly string[]): Promise<Reading<string[]>> {
  const lists = await Promise.all(nodes.map((node) => readTasks(call, inventory, { node, type: 'aptupdate', perNode: 1 })));
  const failed = nodes.filter((_, at) => lists[at]?.data.tasks[0]?.state === 'failed');
  return withGaps(failed, ...lists);
}

/** One row per package update, however many nodes need it. */
function updateRows(perNode: readonly { readonly node: string; readonly updates: readonly Update[] }[]) {
  const groups = new Map<string, { update: Update; nodes: string[] }>();
  for (const { node: n, updates } of perNode) {
    for (const update of updates) {
      const key = JSON.stringify([update.name, update.installed, update.available]);
      const group = groups.get(key) ?? { update, nodes: [] };
      group.nodes.push(n);
      // Not every node reports the package's origin, so prefer an entry that has it.
      groups.set(key, { update: update.origin === undefined ? group.update : update, nodes: group.nodes });
    }
  }
  return [...groups.values()].map(({ update, nodes }) => ({
    ...update,
    package: update.name,
    nodes,
  }));
}

function nodeRow(name: string, versions: NodeVersions | undefined, updates: readonly Update[] | undefined) {
  return {
    node: name,
    pve_manager: versions?.manager,
    kernel: versions?.runningKernel,
    newest_kernel: versions?.newestKernel,
    reboot_pending: versions === undefined ? undefined : kernelPending(versions.runningKernel, versions.newestKernel),
    updates: updates?.length,
    from_debian: updates?.filter(isDebianFix).length,
  };
}

function headline(
  rows: readonly Update[],
  nodes: number,
  unread: number,
  drift: number,
  known: readonly { readonly versions: NodeVersions }[],
  hiddenOn: number,
): string {
  const fixes = rows.filter(isDebianFix).length;
  const waiting = known.filter((k) => kernelPending(k.versions.runningKernel, k.versions.newestKernel) === true).length;
  const share = fixes === rows.length ? 'all' : `${fixes} of them`;
  const fromDebian = fixes === 0 ? '' : `, ${share} from Debian (security or important bug fixes)`;
  const listed = `${counted(rows.length, 'package')} to update on ${counted(nodes, 'node')}${fromDebian}`;
  // A node whose update list is hidden may have pending updates even if none are shown.
  const hidden = `The full list of updates on ${counted(hiddenOn, 'node')} is hidden from this token; ${counted(rows.length, 'update')} visible`;
  const parts = [hiddenOn === 0 ? listed : hidden];
  if (unread > 0) parts.push(`${counted(unread, 'node')} could not be read`);
  if (waiting > 0) parts.push(`${waiting} ${waiting === 1 ? 'node needs' : 'nodes need'} a reboot to load a newer kernel`);
  if (drift > 0) parts.push(`${drift} packages differ between nodes`);
  return parts.join('; ');
}

function kernelNotes(known: readonly { readonly versions: NodeVersions }[]): readonly string[] {
  const waiting = known.some((k) => kernelPending(k.versions.runningKernel, k.versions.newestKernel) === true);
  return waiting ? ['The newer kernel is loaded at the next reboot, unless the running one is pinned.'] : [];
}

function repositoryRows(name: string, repositories: Repositories) {
  return repositories.repositories.map((r) => ({
    ...r,
    node: name,
  }));
}
