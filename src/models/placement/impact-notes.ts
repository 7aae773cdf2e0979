/**
 * Writes the notes below the rows of `search_inventory depends_on=`, and suggests the next call. The *target* is the object that
 * was asked about. For `mapping:gpu`, a note says on which nodes that mapping is defined; for a node, whether quorum would hold.
 */

import { compareNatural } from '../../answer/sort-key.ts';
import { inSentence } from '../../answer/units.ts';
import type { ConfigScan } from '../../pve/guests/config-scan.ts';
import { isOnline } from '../../pve/inventory/inventory.ts';
import { votesWithout } from '../../pve/inventory/read-cluster-status.ts';
import { unique } from '../../util/collections/unique.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { describeServer } from '../storage-map/map-text.ts';
import { addressesByNode, servedStorages } from '../storage-map/storage-servers.ts';
import { describeStall } from './loss-text.ts';
import { unseenServersNote } from './lost-storages.ts';
import { memoryNote } from './model.ts';
import type { NodeLoss } from './node-loss.ts';
import type { ImpactFacts } from './read-impact-facts.ts';

/** Describes the target's current state and how losing it would affect the cluster. */
export function impactNotes(facts: ImpactFacts, configs: ConfigScan['configs']): readonly string[] {
  const { target } = facts;
  if (target.kind === 'node') return nodeNotes(facts);
  if (target.kind === 'storage') return [...serverNotes(facts, configs), ...storageNotes(facts)];
  if (target.kind === 'mapping') return mappingNotes(facts);
  return target.kind === 'bridge' ? bridgeNotes(facts) : [];
}

function mappingNotes({ target, mappings }: ImpactFacts): readonly string[] {
  const nodes = nodesOfMapping(target.id, mappings).toSorted(compareNatural);
  return nodes.length === 0 ? [] : [`Mapping ${target.id} is defined on ${inSentence(nodes)}.`];
}

/** Suggests a call that plans a node's reboot, or shows which backups a storage holds. */
export function impactNext({ target, inventory, storages }: ImpactFacts): readonly Words[] {
  const { kind, id } = target;
  if (kind === 'node' && isOnline(inventory.nodes, id))
    return [suggestCall('get_node_status', { node: id, sections: 'reboot' }, 'plans a reboot')];
  const content =
    storages?.find((entry) => entry.storage === id)?.content ??
    inventory.storages.find((entry) => entry.storage === id)?.content ??
    [];
  return kind === 'storage' && content.includes('backup')
    ? [suggestCall('list_storage_content', { storage: id, content: 'backup' }, 'lists the backups on it')]
    : [];
}

function nodeNotes({ loss }: ImpactFacts): readonly string[] {
  if (loss === undefined) return [];
  const { model, node, fenced, ceph, recoveries } = loss;
  const status = model.hosts.get(node)?.status ?? 'unknown';
  if (status !== 'online') return [`${node} is currently ${status}, so its guests are already affected.`];
  const lacksMemory = recoveries.some(({ obstacles }) => obstacles.some(({ what }) => what === 'memory'));
  const notes = [
    quorumNote(loss),
    fenced.length === 0 ? undefined : `HA would then also fence ${fenced.join(', ')}, stopping all guests there.`,
    ceph === undefined ? undefined : `Without ${node}, ${describeStall(ceph)}.`,
    unseenServersNote(model, node),
    lacksMemory ? memoryNote(model) : undefined,
  ];
  return notes.filter((note) => note !== undefined);
}

function quorumNote({ model, node, quorum: outcome }: NodeLoss): string | undefined {
  const quorum = model.facts.membership?.quorum;
  const votesLeft = quorum && votesWithout(quorum, node);
  if (quorum?.votes === undefined || votesLeft === undefined) return undefined;
  const { expected, needed } = quorum.votes;
  const effect =
    outcome === 'kept' ? 'it would keep quorum' : 'it would lose quorum, and no guest could be started, not even by HA';
  return `Without ${node} the cluster would have ${votesLeft} of ${expected} votes (${needed} needed): ${effect}.`;
}

/** For example, `Storage nas is served by guest 105 on pve1 (192.0.2.50), and goes down with it.` */
function serverNotes({ target, inventory, storages = [], networks = [] }: ImpactFacts, configs: ConfigScan['configs']): string[] {
  const addresses = addressesByNode([], new Map(networks.map(({ node, interfaces }) => [node, interfaces])));
  const definitions = storages.filter(({ storage }) => storage === target.id);
  return servedStorages({ inventory, definitions, configs, addresses }).map(
    (served) => `Storage ${served.storage} is ${describeServer(served)}, and goes down with it.`,
  );
}

function storageNotes({ target, inventory, storages }: ImpactFacts): readonly string[] {
  const definition = storages?.find((entry) => entry.storage === target.id);
  const rows = inventory.storages.filter((entry) => entry.storage === target.id);
  const inactiveNodes = rows.filter((row) => row.status === 'inactive').map((row) => row.node);
  const notes: string[] = [];
  if (definition?.enabled === false) notes.push(`Storage ${target.id} is already disabled.`);
  else if (inactiveNodes.length > 0)
    notes.push(
      `Storage ${target.id} can't be reached from ${inactiveNodes.join(', ')} now: guests there that use it are already affected.`,
    );
  const shared = definition?.shared ?? rows[0]?.shared;
  if (shared === false && rows.length > 1)
    notes.push(`Each node has its own "${target.id}" storage; a failure on one node affects only the guests there.`);
  return notes;
}

function bridgeNotes({ target, networks, allBridgesVisible }: ImpactFacts): readonly string[] {
  if (networks === undefined || networks.length === 0) return [];
  const nodesWithBridge = networks
    .filter(({ interfaces }) => interfaces.some(({ name }) => name === target.id))
    .map(({ node }) => node);
  // No node lists the bridge. That is worth saying only if the token can see all bridges.
  if (nodesWithBridge.length === 0)
    return allBridgesVisible === true ? [`No bridge ${target.id} on ${networks.map(({ node }) => node).join(', ')}.`] : [];
  const scopeNote = nodesWithBridge.length > 1 ? '; a failure on one node affects only the guests there' : '';
  return [`${target.id} is a bridge on ${inSentence(nodesWithBridge)}${scopeNote}.`];
}

export function nodesOfMapping(id: string, entries: ImpactFacts['mappings'] = []): readonly string[] {
  return unique(entries.filter((entry) => entry.id === id).map(({ node }) => node));
}
