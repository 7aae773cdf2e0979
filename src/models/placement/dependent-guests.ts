/**
 * Works out how a guest depends on a *target* (a node, storage, bridge, VNet, VLAN or device mapping), and what losing that would
 * do to it. For a running VM with one network card, the result can be:
 *
 *     target         why                 effect
 *     storage:nas    scsi0 (8 GiB)       would stop working: no boot disk
 *     bridge:vmbr0   net0 VLAN 20        would lose network access
 *     mapping:gpu    hostpci0            would lose hostpci0 and fail to restart
 *     node:pve1      runs on this node   would be down; you can start it on another node
 */

import { formatBytes, inSentence } from '../../answer/units.ts';
import { claimedDevices } from '../../pve/guests/claimed-devices.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { type GuestNic, holdsVlan } from '../../pve/guests/guest-nics.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { neverSynced } from '../../pve/ha/read-replication.ts';
import { isActive, statusOf } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { SdnObject } from '../../pve/sdn/read-sdn.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { guestsOnStorages } from '../storage-map/storage-map.ts';
import { isEssentialDiskOrBindMount } from './guest-dependencies.ts';
import { type Dependent, isVlanZone } from './impact.ts';
import { describeRecovery } from './loss-text.ts';
import type { Replica } from './model.ts';
import type { NodeLoss } from './node-loss.ts';
import type { ImpactFacts } from './read-impact-facts.ts';

/**
 * Describes how a guest depends on the target, or returns undefined if it doesn't. A node's own guests need no `config`.
 */
export function dependentGuest(facts: ImpactFacts, guest: Guest, config: GuestConfig | undefined): Dependent | undefined {
  // `nodeLoss` is set only if the target is a node, and predicts that node's failure.
  const { target, loss: nodeLoss } = facts;
  if (nodeLoss !== undefined && guest.node === nodeLoss.node) return dependenceOnOwnNode(nodeLoss, guest);
  if (config === undefined) return undefined;
  if (nodeLoss !== undefined) {
    // The guest is on another node, but may use a storage that the lost node serves.
    const lostStorages = nodeLoss.lostStorages.map(({ storage }) => storage);
    return dependenceOnStorages(facts, lostStorages, guest, config);
  }
  if (target.kind === 'storage') return dependenceOnStorages(facts, [target.id], guest, config);
  if (target.kind === 'mapping') return dependenceOnMapping(target.id, guest, config);
  return dependenceOnNetwork(facts, guest, config);
}

function toDependent(guest: Guest, why: readonly string[], effect: string): Dependent {
  const { vmid, name, node } = guest;
  return { kind: 'guest', id: String(vmid), name, node, status: statusOf(guest), why, effect };
}

function dependenceOnStorages(
  facts: ImpactFacts,
  storages: readonly string[],
  guest: Guest,
  config: GuestConfig,
): Dependent | undefined {
  const guestAndStorages = { configs: [{ guest, config }], definitions: facts.storages ?? [] };
  const [use] = guestsOnStorages(guestAndStorages, storages);
  if (use === undefined) return undefined;
  const { disks, snippets } = use;
  const why = [...disks.map(describeDisk), ...snippets.map((key) => `${key} (snippet)`)];
  const effect = effectWithoutStorage(guest, config, disks, snippets);
  if (facts.target.kind !== 'node') return toDependent(guest, why, effect);
  // The question named a node, so the row must also say which of its storages the guest uses.
  const usedStorages = storages.filter((storage) => guestsOnStorages(guestAndStorages, [storage]).length > 0);
  return toDependent(guest, [`uses ${usedStorages.join(', ')}`, ...why], effect);
}

function describeDisk(disk: GuestDisk): string {
  const size = disk.size === undefined ? '' : ` (${formatBytes(disk.size)})`;
  if (disk.kind === 'cdrom') return `${disk.key}: ${volumeName(disk.volume)} mounted`;
  if (disk.kind === 'unused') return `${disk.key}, not in use`;
  if (disk.kind === 'cloud-init') return `${disk.key}, cloud-init drive`;
  if (disk.kind === 'state') return 'saved memory';
  if (disk.kind === 'bind') return `${disk.key}: bind mount of ${disk.volume}`;
  if (disk.kind === 'efi') return `${disk.key}, EFI variables${size}`;
  if (disk.kind === 'tpm') return `${disk.key}, TPM state${size}`;
  if (disk.kind === 'mount' && disk.mount !== undefined) return `${disk.key} at ${disk.mount}${size}`;
  return `${disk.key}${size}`;
}

/** Describes the effect of losing these disks and *snippets*: files on a storage, such as a hook script. */
function effectWithoutStorage(
  guest: Guest,
  config: GuestConfig,
  disks: readonly GuestDisk[],
  snippets: readonly string[],
): string {
  const essentialDisks = disks.filter(isEssentialDiskOrBindMount);
  if (essentialDisks.length > 0) return effectWithoutDisks(guest, config, essentialDisks);
  if (disks.some((disk) => disk.kind === 'state')) return 'would lose its hibernation state and boot from scratch';
  // A guest keeps running without a CD-ROM image, a cloud-init drive or a snippet, but its next start needs it.
  const drive = disks.find((disk) => disk.kind === 'cdrom' || disk.kind === 'cloud-init');
  if (drive === undefined && snippets.length === 0) return 'would only lose an unused volume';
  const fileWord = snippets.length === 1 ? 'file' : 'files';
  const lostItem = drive === undefined ? `its ${inSentence(snippets)} ${fileWord}` : `the image in ${drive.key}`;
  return isActive(guest)
    ? `would keep running, but would fail to restart without ${lostItem}`
    : `would fail to start without ${lostItem}`;
}

function effectWithoutDisks(guest: Guest, config: GuestConfig, essentialDisks: readonly GuestDisk[]): string {
  if (guest.template) return 'the template and its linked clones would be lost';
  if (!isActive(guest)) return 'would fail to start';
  const keys = essentialDisks.map(({ key }) => key);
  const boot = bootDisk(config);
  if (boot === undefined || !keys.includes(boot)) return `would get I/O errors on ${keys.join(', ')}`;
  return config.type === 'lxc' ? 'would stop working: no root file system' : 'would stop working: no boot disk';
}

/**
 * Returns the key of a guest's boot disk: `scsi0` for `boot: order=ide2;scsi0;net0`, if ide2 is a CD-ROM drive. Falls back to
 * `bootdisk`, and then to the first disk.
 */
function bootDisk(config: GuestConfig): string | undefined {
  const disks = config.disks.filter((disk) => disk.kind === 'disk' || disk.kind === 'root').map((disk) => disk.key);
  const order = /(?:^|,)order=([^,]+)/.exec(config.values.get('boot') ?? '')?.[1]?.split(';') ?? [];
  return order.find((key) => disks.includes(key)) ?? config.values.get('bootdisk') ?? disks[0];
}

function dependenceOnMapping(mapping: string, guest: Guest, config: GuestConfig): Dependent | undefined {
  const mappedDevices = claimedDevices(config).filter((device) => device.mapping === mapping);
  if (mappedDevices.length === 0) return undefined;
  const keys = mappedDevices.map((device) => device.key);
  const effect = isActive(guest) ? `would lose ${keys.join(', ')} and fail to restart` : 'would fail to start';
  return toDependent(guest, keys, effect);
}

function dependenceOnNetwork(facts: ImpactFacts, guest: Guest, config: GuestConfig): Dependent | undefined {
  const describeConnection = facts.target.kind === 'vlan' ? describeCardOnVlan : describeCardOnBridge;
  const connections = config.nics.flatMap((nic) => {
    const text = describeConnection(facts, nic);
    return text === undefined ? [] : [{ nic, text }];
  });
  if (connections.length === 0) return undefined;
  const why = connections.map(({ nic, text }) => (nic.linkDown ? `${text} (link down)` : text));
  const connectedNics = connections.map(({ nic }) => nic);
  return toDependent(guest, why, effectWithoutNetwork(facts, guest, config, connectedNics));
}

/** A card is on the target VLAN by its own tag, through a VNet with that tag, or as a trunk. Returns undefined if it isn't. */
function describeCardOnVlan(facts: ImpactFacts, nic: GuestNic): string | undefined {
  const vlan = Number(facts.target.id);
  const bridge = nic.bridge ?? 'no bridge';
  if (nic.vlan === vlan) return `${nic.key} on ${bridge}`;
  const { vnet, zone } = findVnetAndZone(facts, nic);
  const isOnTaggedVnet = vnet !== undefined && isVlanZone(zone) && Number(vnet.settings.get('tag')) === vlan;
  if (isOnTaggedVnet) return `${nic.key} via VNet ${vnet.id}`;
  const isInTrunk = nic.trunks !== undefined && holdsVlan(nic.trunks, vlan);
  return isInTrunk ? `${nic.key} (trunk) on ${bridge}` : undefined;
}

/**
 * A card is on the target bridge or VNet directly, or on a VNet whose zone runs over that bridge. Returns undefined if it isn't.
 */
function describeCardOnBridge(facts: ImpactFacts, nic: GuestNic): string | undefined {
  const { target } = facts;
  if (nic.bridge === target.id) return nic.vlan === undefined ? nic.key : `${nic.key} VLAN ${nic.vlan}`;
  const { vnet, zone } = findVnetAndZone(facts, nic);
  const isZoneOnBridge = target.kind === 'bridge' && zone?.settings.get('bridge') === target.id;
  return vnet !== undefined && isZoneOnBridge ? `${nic.key} via VNet ${vnet.id}` : undefined;
}

/** A card's `bridge` setting can also name a VNet. */
function findVnetAndZone({ vnets, zones }: ImpactFacts, nic: GuestNic): { vnet?: SdnObject; zone?: SdnObject } {
  const vnet = vnets?.find(({ id }) => id === nic.bridge);
  if (vnet === undefined) return {};
  return { vnet, zone: zones?.find(({ id }) => id === vnet.settings.get('zone')) };
}

function effectWithoutNetwork(
  { target }: ImpactFacts,
  guest: Guest,
  config: GuestConfig,
  connectedNics: readonly GuestNic[],
): string {
  if (guest.template) return 'no immediate effect, but new clones would be affected';
  // A guest can't start without its bridge, whereas a missing VLAN only stops its traffic.
  if (!isActive(guest)) return target.kind === 'vlan' ? 'no immediate effect' : 'would fail to start';
  const lostNics = connectedNics.filter((nic) => !nic.linkDown);
  if (lostNics.length === 0) return 'no effect: link down';
  const remainingNics = config.nics.filter((nic) => !nic.linkDown && !connectedNics.includes(nic));
  if (remainingNics.length === 0) return 'would lose network access';
  return `would lose ${lostNics.map((nic) => nic.key).join(', ')} but keep ${remainingNics.map((nic) => nic.key).join(', ')}`;
}

function dependenceOnOwnNode({ recoveries, model }: NodeLoss, guest: Guest): Dependent | undefined {
  // The prediction of whether, and how, the guest can be started on another node.
  const recovery = recoveries.find((entry) => entry.guest === guest);
  if (recovery === undefined) return undefined;
  const why = [
    `${relationToNode(guest)} this node`,
    ...(guest.haState === undefined ? [] : [`HA: ${guest.haState}`]),
    ...(model.replicas.get(guest.vmid) ?? []).map(describeReplica),
  ];
  return toDependent(guest, why, describeRecovery(recovery));
}

function relationToNode({ status }: Guest): string {
  if (status === 'unknown') return 'belongs to';
  return status === 'running' ? 'runs on' : 'hosted on';
}

function describeReplica({ job: { target = '?' }, state, recovery: pastHaRecovery }: Replica): string {
  if (pastHaRecovery !== undefined) return `not synced to ${target} since HA recovered it`;
  if (state === undefined) return `replication to ${target}, state unknown`;
  return neverSynced(state) ? `replication to ${target} never succeeded` : `replica on ${target}`;
}
