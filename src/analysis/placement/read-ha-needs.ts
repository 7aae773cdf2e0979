/** The state of what HA needs: the services of each node, and the storages and bridges of the guests that it fails to run. */

import { formatAge, inSentence } from '../../answer/units.ts';
import { eachNode } from '../../api/fan-out.ts';
import { deniedAsHidden, type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../collections/group-by.ts';
import { groupText, isHaReport } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Guest, type Inventory, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import { inTrouble } from '../../pve/needs/need-rows.ts';
import type { NeedState } from '../../pve/needs/needs.ts';
import { readSharedNeeds } from '../../pve/needs/read-shared-needs.ts';
import { downCoreServices, HA_SERVICES, readServices, serviceVerdict } from '../../pve/nodes/read-services.ts';
import { type PickedLine, readLinesAbout } from '../../pve/related-lines/read-lines-about.ts';
import { see } from '../../words/phrase.ts';

const REASON_CHARS = 160;

const UNDER_HA: ReadonlySet<string> = new Set([...HA_SERVICES, 'corosync', 'pve-cluster']);

const HA_PROGRAMS = [...HA_SERVICES, 'watchdog-mux', 'corosync', 'pmxcfs'];

/** @param nodes the most important first */
export function readHaLines(call: Call, inventory: Inventory, nodes: readonly string[]): Promise<Reading<readonly PickedLine[]>> {
  const online = onlineNodes(inventory);
  const asked = [...nodes, ...online].filter((node) => online.includes(node));
  return readLinesAbout(call, asked, { programs: HA_PROGRAMS, names: HA_PROGRAMS.map((program) => `${program}.service`) });
}

/**
 * For the headline: the first new error that says more than what became of a guest.
 *
 * @param lines in the order of time
 */
export function reasonClause(lines: readonly PickedLine[], nowMs: number): readonly string[] {
  const reason = lines.find(({ group }) => group.level === 'error' && group.category !== 'chronic' && !isHaReport(group));
  if (reason === undefined) return [];
  const { node, group } = reason;
  return [`${node} logged ${formatAge(group.first, nowMs)}: ${shortenError(groupText(group), REASON_CHARS)}`];
}

/** Returns only what is in trouble. */
export async function readHaNeeds(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
): Promise<Reading<readonly NeedState[]>> {
  const [services, ofGuests] = await Promise.all([
    eachNode(call, onlineNodes(inventory), readServices),
    readSharedNeeds(
      call,
      inventory,
      guests.map((guest) => ({ node: guest.node, guest, usesNetwork: true })),
    ),
  ]);
  const use = { isClustered: inventory.nodes.length > 1, usesHa: true };
  const down = services.results.flatMap(({ item: node, data }) =>
    downCoreServices(data, use)
      .filter(({ service }) => UNDER_HA.has(service))
      .map((one) => ({ node, service: one.service, verdict: serviceVerdict(one) })),
  );
  const ofServices = [...groupBy(down, ({ service, verdict }) => `${service} ${verdict}`).values()].map((same): NeedState => {
    const [{ service, verdict, node }] = same;
    const where = inSentence(same.map((one) => one.node));
    return {
      kind: 'service',
      name: service,
      node: undefined,
      state: `${verdict} on ${where}`,
      fault: `${verdict === 'failed' ? 'has failed' : 'is stopped'} on ${where}`,
      next: see('get_incident_timeline', `node=${node} shows when and why.`),
    };
  });
  // A node's own row would repeat its services, and the quorum.
  const others = inTrouble(ofGuests.data).filter(({ kind, name }) => kind !== 'node' || down.every(({ node }) => node !== name));
  return withGaps([...ofServices, ...others], deniedAsHidden(services.gaps, 'services'), ofGuests);
}
