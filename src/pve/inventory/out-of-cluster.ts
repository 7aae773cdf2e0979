/**
 * Corrects the inventory where it can be wrong about nodes:
 * - A node that is listed as offline may still respond.
 * - If corosync, the cluster's messaging service, is down on the entry node, its list of the other nodes is stale.
 *
 * The functions here write to the map `correctionsOf(call)`, which every later `readInventory` of the call applies.
 */

import { attempt } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import { type Gaps, NO_GAPS, type ReadProblem } from '../../api/reading.ts';
import { settingName } from '../../api/settings-advice.ts';
import { derive } from '../../util/collections/derive.ts';
import { unique } from '../../util/collections/unique.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Words } from '../../util/words/phrase.ts';
import type { Call } from '../api/call.ts';
import type { Inventory } from './inventory.ts';
import { readClusterStatus, readConfiguredNodes, readCorosyncNodes } from './read-cluster-status.ts';
import { correctionsOf, markAsUnknown, readInventory } from './read-inventory.ts';

/** Reads the inventory for an answer about one node, and asks that node if it isn't online. */
export async function readInventoryAbout(call: Call, node: string): Promise<Inventory> {
  await Promise.all([probeUnlessOnline(call, node), discountStaleMembers(call)]);
  // Probe again, because before the correction the node may have been listed as online, or not at all.
  await probeUnlessOnline(call, node);
  return readInventory(call);
}

/** Adds a node to the inventory if corosync's configuration names it. A list that can't be read is for the tool to report. */
export async function addIfUnlistedMember(call: Call, node: string): Promise<void> {
  const { data: inventory } = await attempt({}, () => readInventory(call));
  if (inventory === undefined || inventory.nodes.some((listed) => listed.node === node)) return;
  if ((await readConfiguredNodes(call))?.includes(node) === true) markAsUnknown(call, node);
}

/**
 * Sends one request to a node that isn't online, and records whether it responds.
 *
 * Source: GET /nodes/{node}/status (Sys.Audit on /nodes/{node}), or else /nodes/{node}/subscription (any user).
 */
async function probeUnlessOnline(call: Call, node: string): Promise<void> {
  const listedNode = (await readInventory(call)).nodes.find((n) => n.node === node);
  const wasProbed = listedNode?.responds !== undefined;
  if (listedNode === undefined || listedNode.status === 'online' || wasProbed) return;
  // Choose a path that the token can read. The entry node would refuse any other without asking the node in question.
  const seesStatus = await attempt({}, () => call.rights.has('Sys.Audit', `/nodes/${node}`));
  const path = seesStatus.data === true ? '/nodes/{node}/status' : '/nodes/{node}/subscription';
  const { problems } = await attempt({ node }, () => withTimeout(call, LIMIT_MS.nodeOutOfCluster).get(path, { node }));
  const [failure] = problems;
  const corrections = correctionsOf(call);
  corrections.set(node, {
    ...corrections.get(node),
    responds: failure === undefined,
    silence: failure && describeFailedProbe(failure, call),
  });
}

function describeFailedProbe({ kind, reason = '', message }: ReadProblem, { session }: Call): Words {
  if (kind === 'timeout') return `It didn't respond within ${LIMIT_MS.nodeOutOfCluster / 1000} s.`;
  // A failed lookup is no sign of an outage: the entry node learns another's address only once that has joined it.
  if (!reason.startsWith('hostname lookup')) return message;
  return `The node in ${settingName(session.help, 'URL')} doesn't know its address, so it may well be up.`;
}

/**
 * A cheaper `discountStaleMembers` for tools that only list things: runs it only if a node with guests is neither reporting
 * nor offline. After corosync stops, that symptom takes up to five minutes to appear.
 */
export async function discountSilentMembers(call: Call): Promise<Gaps> {
  const { nodes, guests } = await readInventory(call);
  const reportingOrOffline = new Set(
    nodes.filter(({ status, reports }) => reports || status === 'offline').map(({ node }) => node),
  );
  return derive(guests, hostNodesOf).every((node) => reportingOrOffline.has(node)) ? NO_GAPS : discountStaleMembers(call);
}

function hostNodesOf(guests: Inventory['guests']): readonly string[] {
  return unique(guests.flatMap(({ node, isOnFormerNode }) => (isOnFormerNode ? [] : node)));
}

/**
 * If corosync isn't running on the entry node, marks the other nodes as unknown, because the entry node then lists them as
 * it last saw them, or not at all. Changes nothing if the token can't read the cluster's status.
 */
export async function discountStaleMembers(call: Call): Promise<Gaps> {
  // Just try, and ignore a refusal: asking for the token's privileges first would cost every call a round trip.
  const { data: status, ...statusGaps } = await attempt({}, () => readClusterStatus(call));
  if (statusGaps.problems.some(({ kind }) => kind === 'forbidden')) return NO_GAPS;
  if (status?.lacksCorosync !== true) return statusGaps;
  const { data: configuredNodes = [], ...gaps } = await attempt({}, () => readCorosyncNodes(call));
  const entryNode = status.members.find(({ local }) => local)?.node;
  const corrections = correctionsOf(call);
  for (const { node } of [...status.members, ...configuredNodes]) {
    if (node === entryNode) corrections.set(node, { ...corrections.get(node), lacksCorosync: true });
    else markAsUnknown(call, node);
  }
  return gaps;
}
