/**
 * Works out how a guest depends on a *target* (a node, storage, bridge, VNet, VLAN or device mapping), and what losing that would
 * do to it. For a running VM with one network card, the result can be:
 *
 *     target         why                 effect
 *     storage:nas    scsi0 (8 GiB)       would stop working: no boot disk
 *     bridge:vmbr0   net0 VLAN 20        would lose network access
 *     mapping:gpu    hostpci0            would lose hostpci0 and fail to restart
 *     node:pve1      runs on this node   would be down; you can start it on another node
 *
 * `facts.loss` is set only if the target is a node. It predicts that node's failure: how each of its guests can be recovered, and
 * which storages go down with it.
 */

import { formatBytes, inSentence } from '../../answer/units.ts';
import { claimedDevices } from '../../pve/guests/claimed-devices.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { type GuestNic, holdsVlan } from '../../pve/guests/guest-nics.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { neverSynced } from '../../pve/ha/read-replication.ts';
import { isActive, statusOf } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { guestsOnStorages } from '../storage-map/storage-map.ts';
import { isEssentialDiskOrBindMount } from './guest-dependencies.ts';
import { type Dependent, isVlanZone } from './impact.ts';
import { describeRecovery } from './loss-text.ts';
import type { Replica } from './model.ts';
import type { ImpactFacts } from './read-impact-facts.ts';

/**
 * Describes how a guest depends on the target, or returns undefined if it doesn't. A node's own guests need no `config`.
 */
export function dependentGuest(facts: ImpactFacts, guest: Guest, config: GuestConfig | undefined): Dependent | undefined {
  const { target, loss } = facts;
  if (guest.node === loss?.node) return dependenceOnNode(facts, guest);
  if (config === undefined) return undefined;
  if (loss !== undefined) {
    // The guest is on another node, but may use a storage that the lost node serves.
    const lostStorages = loss.lostStorages.map(({ storage }) => storage);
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
  const map = { configs: [{ guest, config }], definitions: facts.storages ?? [] };
  const [use] = guestsOnStorages(map, storages);
  if (use === undefined) return undefined;
  const why = [...use.disks.map(describeDisk), ...use.snippets.map((key) => `${key} (snippet)`)];
  if (facts.target.kind === 'node')
    why.unshift(`uses ${storages.filter((storage) => guestsOnStorages(map, [storage]).length > 0).join(', ')}`);
  return toDependent(guest, why, effectWithoutStorage(guest, config, use.disks, use.snippets));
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
  const claims = claimedDevices(config).filter((dependency) => dependency.mapping === mapping);
  if (claims.length === 0) return undefined;
  const keys = claims.map((dependency) => dependency.key);
  const effect = isActive(guest) ? `would lose ${keys.join(', ')} and fail to restart` : 'would fail to start';
  return toDependent(guest, keys, effect);
}

function dependenceOnNetwork(facts: ImpactFacts, guest: Guest, config: GuestConfig): Dependent | undefined {
  const connections = config.nics.flatMap((nic) => {
    const route = describeRoute(facts, nic);
    return route === undefined ? [] : [{ nic, route }];
  });
  if (connections.length === 0) return undefined;
  const why = connections.map(
    ({ nic, route }) => `${nic.key}${route === '' ? '' : ` ${route}`}${nic.linkDown ? ' (link down)' : ''}`,
  );
  const nics = connections.map(({ nic }) => nic);
  return toDependent(guest, why, effectWithoutNetwork(facts, guest, config, nics));
}

/**
 * Describes how an interface connects to the target: `VLAN 20`, `via VNet office`, or an empty string if directly and
 * untagged. Returns undefined if it doesn't connect.
 */
function describeRoute({ target, vnets, zones }: ImpactFacts, nic: GuestNic): string | undefined {
  const vnet = vnets?.find((entry) => entry.id === nic.bridge);
  const zone = vnet === undefined ? undefined : zones?.find((entry) => entry.id === vnet.settings.get('zone'));
  // A card can be on a VLAN in three ways: by its own tag, through a VNet with that tag, or as a trunk that includes it.
  if (target.kind === 'vlan') {
    const vlan = Number(target.id);
    if (nic.vlan === vlan) return `on ${nic.bridge ?? 'no bridge'}`;
    if (vnet !== undefined && isVlanZone(zone) && Number(vnet.settings.get('tag')) === vlan) return `via VNet ${vnet.id}`;
    const isInTrunk = nic.trunks !== undefined && holdsVlan(nic.trunks, vlan);
    return isInTrunk ? `(trunk) on ${nic.bridge ?? 'no bridge'}` : undefined;
  }
  // The target is a bridge or VNet. A card is attached to it directly, or to a VNet whose zone runs over that bridge.
  if (nic.bridge === target.id) return nic.vlan === undefined ? '' : `VLAN ${nic.vlan}`;
  const isZoneOnBridge = target.kind === 'bridge' && zone?.settings.get('bridge') === target.id;
  return vnet !== undefined && isZoneOnBridge ? `via VNet ${vnet.id}` : undefined;
}

function effectWithoutNetwork({ target }: ImpactFacts, guest: Guest, config: GuestConfig, nics: readonly GuestNic[]): string {
  if (guest.template) return 'no immediate effect, but new clones would be affected';
  // A guest can't start without its bridge, whereas a missing VLAN only stops its traffic.
  if (!isActive(guest)) return target.kind === 'vlan' ? 'no immediate effect' : 'would fail to start';
  const lostNics = nics.filter((nic) => !nic.linkDown);
  if (lostNics.length === 0) return 'no effect: link down';
  const remainingNics = config.nics.filter((nic) => !nic.linkDown && !nics.includes(nic));
  if (remainingNics.length === 0) return 'would lose network access';
  return `would lose ${lostNics.map((nic) => nic.key).join(', ')} but keep ${remainingNics.map((nic) => nic.key).join(', ')}`;
}

function dependenceOnNode({ loss }: ImpactFacts, guest: Guest): Dependent | undefined {
  const recovery = loss?.recoveries.find((entry) => entry.guest === guest);
  if (loss === undefined || recovery === undefined) return undefined;
  const why = [
    `${relationToNode(guest)} this node`,
    ...(guest.haState === undefined ? [] : [`HA: ${guest.haState}`]),
    ...(loss.model.replicas.get(guest.vmid) ?? []).map(describeReplica),
  ];
  return toDependent(guest, why, describeRecovery(recovery));
}

function relationToNode({ status }: Guest): string {
  if (status === 'unknown') return 'belongs to';
  return status === 'running' ? 'runs on' : 'hosted on';
}

function describeReplica({ job: { target = '?' }, state, recovery }: Replica): string {
  if (recovery !== undefined) return `not synced to ${target} since HA recovered it`;
  if (state === undefined) return `replication to ${target}, state unknown`;
  return neverSynced(state) ? `replication to ${target} never succeeded` : `replica on ${target}`;
}
