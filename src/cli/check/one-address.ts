/** The advice of `check` for a cluster that is reached through only one of its nodes. */

import { helpFor, settingName } from '../../api/settings-advice.ts';
import { pve } from '../../pve/api/product.ts';
import { setupCommand } from '../../util/words/own-command.ts';
import type { ClusterReport } from './check-cluster.ts';

interface AddressAdvice {
  readonly text: string;
  /** The command that the text leads up to, if any. It stands on a line of its own, so that it can be copied. */
  readonly commands: readonly string[];
}

export function describeOneAddress(nodeCount: number): string {
  return `There is only one address for ${nodeCount} nodes, so nothing can be read while that node is off.`;
}

/**
 * Advises listing further nodes. Setup is the best way, because an address that is added by hand lacks its pinned certificate.
 * Returns undefined if there are several addresses or no other node, and for the demo, whose settings aren't saved anywhere.
 *
 * Limit: an address that leads to a load balancer gets this advice too.
 */
export function adviseOnOneAddress(
  report: Pick<ClusterReport, 'name' | 'origin' | 'targets' | 'nodes'>,
): AddressAdvice | undefined {
  const { targets, nodes = [], origin } = report;
  if (targets.length > 1 || nodes.length < 2 || origin === undefined) return undefined;
  const help = helpFor(pve.help, report);
  const risk = describeOneAddress(nodes.length);
  const byHand = `Add one or two nodes to ${settingName(help, 'URL')}. If you pin certificates, add theirs to ${settingName(help, 'TLS_FINGERPRINT')}.`;
  if (origin === 'configuration file') return { text: `${risk} ${byHand}`, commands: [] };
  const lead = origin === 'environment' ? `${byHand} Or run setup` : 'Run setup again';
  return { text: `${risk} ${lead}, which offers the other nodes, or says how to add them:`, commands: [setupCommand()] };
}
