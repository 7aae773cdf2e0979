/**
 * Words the figures in the second line of `get_cluster_overview`:
 *
 *     Cluster demo (Proxmox VE 9.3.1): quorate, 2 of 3 nodes online. 32 guests (17 running) and 3 templates.
 *     Ceph reports HEALTH_WARN. 4 failed tasks in the last 24 h.
 *
 * `facts` holds what the health checks have read. A fact's `data` is undefined if it couldn't be read, and its `factGaps` say
 * what is missing. `base.guests` says whether the token sees all guests.
 */

import { counted } from '../../answer/units.ts';
import { visiblePrefix } from '../../api/gap-words.ts';
import type { Examination } from '../../health/run/examine.ts';
import { runningText } from '../../pve/inventory/guest-state.ts';
import { inMaintenance, maintenanceText } from '../../pve/inventory/node-state.ts';
import { type ClusterStatus, isolatedNode } from '../../pve/inventory/read-cluster-status.ts';
import { noGuestsVisible } from '../common/guest-text.ts';

function describeNodes({ inventory, facts }: Examination): string {
  const status = facts.membership.data;
  const total = inventory.nodes.length;
  const online = inventory.nodes.filter((n) => n.status === 'online').length;
  const release = facts.release.data;
  const version = release === undefined ? '' : ` (Proxmox VE ${release.text})`;
  if (status?.clustered === false) return `Standalone node ${inventory.nodes[0]?.node ?? ''}${version}`;
  // corosync isn't running on the node that answers, so what it says about the other nodes may be out of date.
  if (status?.lacksCorosync) return `Cluster member ${isolatedNode(status) ?? ''}${version}: NOT QUORATE`;
  const name = status?.name === undefined ? '' : ` ${status.name}`;
  const maintenanceNodes = inMaintenance(inventory.nodes);
  const maintenanceRemark = maintenanceNodes.length === 0 ? '' : ` (${maintenanceText(maintenanceNodes)})`;
  return `Cluster${name}${version}: ${quorumPrefix(status)}${online} of ${total} nodes online${maintenanceRemark}`;
}

function describeGuests({ base, inventory }: Examination): string {
  const noGuestsSentence = noGuestsVisible(inventory, base.guests);
  if (noGuestsSentence !== undefined) return noGuestsSentence;
  const nonTemplates = inventory.guests.filter((g) => !g.template);
  const templates = inventory.guests.length - nonTemplates.length;
  // The state of other nodes is unknown, so their guests can't be counted as running.
  const where = inventory.nodes.some(({ status }) => status === 'unknown') ? ' on this node' : '';
  const guests = `${counted(nonTemplates.length, `${visiblePrefix(base.guests)}guest`)} (${runningText(nonTemplates)}${where})`;
  return templates === 0 ? guests : `${guests} and ${counted(templates, 'template')}`;
}

/** Returns the sentences, with `false` in place of one that doesn't apply. */
export function describeFigures(examination: Examination): readonly (string | false)[] {
  const { facts } = examination;
  const { data: endedTasks, factGaps: taskGaps } = facts.ended;
  const failedTasks = endedTasks?.filter((task) => task.state === 'failed').length;
  // Some tasks couldn't be read, and not just those of particular nodes, so more may have failed.
  const hasClusterWideGap = taskGaps.some(({ nodes }) => nodes === undefined);
  const isLowerBound = failedTasks !== 0 && hasClusterWideGap;
  const ceph = facts.ceph.data === 'absent' ? undefined : facts.ceph.data?.status.health;
  return [
    describeNodes(examination),
    describeGuests(examination),
    ceph !== undefined && `Ceph reports ${ceph}`,
    failedTasks !== undefined && `${isLowerBound ? 'At least ' : ''}${counted(failedTasks, 'failed task')} in the last 24 h`,
  ];
}

function quorumPrefix(status: ClusterStatus | undefined): string {
  if (status?.quorate === undefined) return '';
  return status.quorate ? 'quorate, ' : 'NOT QUORATE, ';
}
