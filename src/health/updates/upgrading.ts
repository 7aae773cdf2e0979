/** What the checks of versions and of updates share. */

import { overSsh } from '../../findings/advice.ts';
import type { Change } from '../../findings/finding.ts';
import type { Node } from '../../pve/inventory/inventory.ts';
import type { Certificate } from '../../pve/maintenance/read-certificates.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { PerNode } from '../engine/define-fact.ts';
import { MAINTENANCE_INTERVAL, MIN_UPDATE_BACKLOG } from './facts.ts';

/** The node's uptime, if it is so long that the node has probably missed its maintenance. */
export function overdueUptime(node: string, nodes: readonly Node[] | undefined): number | undefined {
  const uptime = nodes?.find((n) => n.node === node)?.uptime ?? 0;
  return uptime > MAINTENANCE_INTERVAL ? uptime : undefined;
}

/** Whether the node has had as many upgrades within the maintenance interval as would make a backlog. */
export function wasUpgradedLately(node: string, recentUpgrades: PerNode<number> | undefined): boolean {
  return (recentUpgrades?.get(node) ?? 0) >= MIN_UPDATE_BACKLOG;
}

/**
 * Whether the installation is older than the maintenance interval; any fresh one has many updates waiting. Its age is that
 * of the cluster's certificate authority, which is created with it.
 */
export function isPastFirstMaintenance(certificates: readonly Certificate[] = [], now: number): boolean {
  return certificates.some(({ use, notBefore = now }) => use === 'ca' && now - notBefore > MAINTENANCE_INTERVAL);
}

export const KEEP_CONNECTED =
  'A dropped SSH connection interrupts dpkg halfway, so rather run it at the console, or in tmux on the node';

export function upgradeAdvice(node: string): Change {
  return {
    // `ssh -t` provides the terminal on which packages ask their questions.
    steps: [overSsh(node, 'apt', 'update'), `ssh -t ${shellWord(node)} apt dist-upgrade`],
    risk: `This restarts services, so upgrade one node at a time. ${KEEP_CONNECTED}. Answer no if apt wants to remove proxmox-ve, or if the repositories name another Debian release`,
  };
}
