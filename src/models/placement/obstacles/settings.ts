/**
 * Decides what a guest's devices and settings mean for moving it to any other node. A VM with a USB device of its node, for
 * example, can't move in any way: "usb0: passed through without a mapping". A *mapping* gives a device one name in the whole
 * cluster, and says which device that is on each node.
 *
 * A rule applies if its `when` returns a reason, and hinders only the moves that it names. A *recovery* is a start on another
 * node after the guest's own has failed.
 *
 * `config.values` holds the guest's settings by key, and `config.rawLines` a container's `lxc.*` lines. `describeIfAny` and
 * `evidencePerItem` word the reason for a list of items, and return undefined if it is empty.
 */

import { propertiesOf } from '../../../api/lenient.ts';
import { atLeast, parseRelease } from '../../../api/release.ts';
import type { ClaimedDevice } from '../../../pve/guests/claimed-devices.ts';
import { isActive } from '../../../pve/inventory/guest-state.ts';
import type { MappingEntry } from '../../../pve/nodes/read-mappings.ts';
import { storageAt } from '../../../pve/storage/read-storage.ts';
import { unique } from '../../../util/collections/unique.ts';
import { entriesOfDevice } from '../device-mappings.ts';
import { describeIfAny, type Evidence, evidencePerItem, type Rule, type RuleTest } from '../verdict.ts';
import { passesHostCpu } from './cpu.ts';
import { unknownSettings } from './known-settings.ts';
import { keysOf, type ParsedGuest } from './parsed-guest.ts';

/** Device files and file systems that every node has. */
const ON_EVERY_NODE =
  /^(?:path=)?(?:\/dev\/(?:net(?:\/tun)?|fuse|kvm|kmsg|null|zero|u?random)|proc|sysfs|tmpfs|cgroup2?|none)(?:[,\s]|$)/;

/** The ids that every node's /etc/subuid and /etc/subgid give to containers from the start. */
const DEFAULT_SUBORDINATE_IDS = { first: 100_000, count: 65_536 };

/** Builds a `when` for settings that match. Its reason names them first: `hugepages: the target needs enough free hugepages`. */
function hasSetting({ key, value }: { readonly key: RegExp; readonly value?: RegExp }, reason: string): RuleTest<ParsedGuest> {
  return ({ config }) => {
    const keys: string[] = [];
    for (const [name, text] of config.values) if (key.test(name) && (value === undefined || value.test(text))) keys.push(name);
    return describeIfAny(keys, () => `${keys.join(', ')}: ${reason}`);
  };
}

const encryptedMemory = hasSetting({ key: /^(?:amd-sev|intel-tdx)$/ }, 'the guest can only migrate offline');
const virglDisplay = hasSetting({ key: /^vga$/, value: /\bvirtio-gl\b/ }, "the state of a VirGL GPU can't be migrated");
const rawQemuArguments = hasSetting({ key: /^args$/ }, 'raw QEMU arguments may refer to files or devices of this node');
const numaBinding = hasSetting({ key: /^numa\d+$/, value: /\bhostnodes=/ }, "bound to this node's NUMA layout");
const hardwareRng = hasSetting({ key: /^rng\d+$/, value: /\/dev\/hwrng/ }, 'needs a hardware random generator');
const hugepages = hasSetting({ key: /^hugepages$/ }, 'the target needs enough free hugepages');

export const SETTING_RULES: readonly Rule<ParsedGuest>[] = [
  { topic: 'container', when: containerNotLive, liveMigration: 'no' },
  { topic: 'host devices', when: unmappedVmDevices, anyMove: 'no' },
  // These two concern containers, whose live migration the first rule has ruled out.
  { topic: 'devices', when: containerDevices, offlineMigration: 'risky', recovery: 'no' },
  { topic: 'devices', when: rawMounts, offlineMigration: 'unknown', recovery: 'unknown' },

  // What a running VM can't take along.
  { topic: 'mapped devices', when: offlineOnlyMappedDevices, liveMigration: 'no' },
  { topic: 'encrypted memory', when: encryptedMemory, liveMigration: 'no' },
  { topic: 'display', when: virglDisplay, liveMigration: 'no' },
  { topic: 'clipboard', when: clipboardMigrates('no'), liveMigration: 'no' },
  { topic: 'clipboard', when: clipboardMigrates('unknown'), liveMigration: 'unknown' },

  // What may depend on the node, in ways that aren't checked.
  { topic: 'args', when: rawQemuArguments, anyMove: 'unknown' },
  { topic: 'settings', when: numaBinding, anyMove: 'unknown' },
  { topic: 'settings', when: hardwareRng, anyMove: 'unknown' },
  { topic: 'settings', when: unrecognisedSettings, anyMove: 'unknown' },
  { topic: 'settings', when: customIdMap, anyMove: 'unknown' },
  { topic: 'snippets', when: localSnippets, anyMove: 'unknown' },

  { topic: 'hugepages', note: hugepages },
  { topic: 'CPU type', note: hostCpu },
];

function unrecognisedSettings({ config }: ParsedGuest): string | undefined {
  return describeIfAny(unknownSettings(config), (keys) => `${keys.join(', ')}: effect on other nodes not known`);
}

function containerNotLive({ config, guest }: ParsedGuest): string | undefined {
  if (config.type !== 'lxc') return undefined;
  return isActive(guest) ? 'can only migrate in restart mode' : "containers can't be live-migrated";
}

/** Finds the devices that a VM takes from its node without a mapping. Memory shared with the node (`ivshmem`) counts as one. */
function unmappedVmDevices({ config, devices }: ParsedGuest): Evidence | undefined {
  if (config.type !== 'qemu') return undefined;
  const unmappedDevices = [
    ...devices.filter(({ mapping }) => mapping === undefined),
    ...(config.values.has('ivshmem') ? [{ key: 'ivshmem' }] : []),
  ];
  return evidencePerItem(unmappedDevices, (items) => `${keysOf(items)}: passed through without a mapping`);
}

/**
 * Finds the devices that a container takes from its node. Proxmox VE migrates it without checking them, and then can't start
 * it unless the target has the same.
 */
function containerDevices({ config, devices }: ParsedGuest): Evidence | undefined {
  const nodeDevices = config.type === 'lxc' ? devices.filter(({ device }) => !ON_EVERY_NODE.test(device)) : [];
  return evidencePerItem(nodeDevices, (items) => `${keysOf(items)}: a device of this node`);
}

/** Finds the paths that a container mounts with `lxc.mount.entry`, unless every node has them or they lie on a shared storage. */
function rawMounts({ config, model }: ParsedGuest): string | undefined {
  const sources = config.rawLines
    .filter(({ key, value }) => key === 'lxc.mount.entry' && !ON_EVERY_NODE.test(value))
    .map(({ value }) => value.split(/\s/)[0] ?? '')
    .filter((source) => storageAt(`${source}/`, model.facts.storages ?? [])?.shared !== true);
  return describeIfAny(sources, () => `lxc.mount.entry needs ${sources.join(', ')} on the target`);
}

/** Finds a container that maps ids beyond the default ones. Each node has its own list of those, which the API doesn't show. */
function customIdMap({ config }: ParsedGuest): string | undefined {
  const needsOwnIds = config.rawLines.some(({ key, value }) => key === 'lxc.idmap' && !mapsToDefaultIds(value));
  return needsOwnIds ? 'lxc.idmap needs its ids in /etc/subuid and /etc/subgid on the target' : undefined;
}

/** @param idMap such as `u 0 100000 1000`: user or group, the container's first id, the node's first id, and the count */
function mapsToDefaultIds(idMap: string): boolean {
  const [, , first = Number.NaN, count = Number.NaN] = idMap.trim().split(/\s+/).map(Number);
  const defaults = DEFAULT_SUBORDINATE_IDS;
  return first >= defaults.first && first + count <= defaults.first + defaults.count;
}

/** The entries of a device's mapping, one or more for each node; none if the mapping is hidden or wasn't read. */
export function mappingEntriesOf({ model }: ParsedGuest, device: ClaimedDevice): readonly MappingEntry[] {
  return entriesOfDevice(model.facts.mappings ?? [], device);
}

/**
 * Finds the mapped devices that prevent a live migration. Only a PCI mapping can allow one. If such a mapping can't be
 * read, its device isn't reported here.
 */
function offlineOnlyMappedDevices(parsed: ParsedGuest): string | undefined {
  const offlineOnlyDevices = parsed.devices.filter((device) => {
    if (device.mapping === undefined) return false;
    const isPci = device.key.startsWith('hostpci');
    if (!isPci) return true;
    const [entry] = mappingEntriesOf(parsed, device);
    return entry !== undefined && entry.liveMigration !== true;
  });
  const names = offlineOnlyDevices.map(({ key, mapping }) => `${key} (${mapping})`);
  return describeIfAny(names, () => `${names.join(', ')}: passed through, so the guest can only migrate offline`);
}

const CLIPBOARD_REASON = 'the VNC clipboard needs machine version 10.1 for live migration';

/** Builds a `when` that applies if a VM has the VNC clipboard, and this is the verdict on migrating it. */
function clipboardMigrates(verdict: 'no' | 'unknown'): RuleTest<ParsedGuest> {
  return (parsed) => {
    const hasVncClipboard = propertiesOf(parsed.config.values.get('vga'), 'type').get('clipboard') === 'vnc';
    return hasVncClipboard && canMigrateClipboard(parsed) === verdict ? CLIPBOARD_REASON : undefined;
  };
}

/** The VNC clipboard migrates from QEMU's machine version 10.1 on. */
function canMigrateClipboard({ config, model }: ParsedGuest): 'yes' | 'no' | 'unknown' {
  const pinnedVersion = parseRelease(config.values.get('machine') ?? '');
  if (pinnedVersion !== undefined) return atLeast(pinnedVersion, '10.1') ? 'yes' : 'no';
  // Without a pinned version, a VM runs the one of its last start. Before Proxmox VE 9.1, that is taken to be too old.
  return atLeast(model.facts.release, '9.1') ? 'unknown' : 'no';
}

/** Finds the hook script and cloud-init files that aren't known to be on shared storage. */
function localSnippets(parsed: ParsedGuest): string | undefined {
  const local = parsed.snippets.filter(({ storage }) => parsed.model.storages.get(storage)?.shared !== true);
  const keys = unique(local.map(({ key }) => key));
  return describeIfAny(keys, () => `${keys.join(', ')}: not on shared storage, so the file must also exist on the target`);
}

function hostCpu({ cpuType: type }: ParsedGuest): string | undefined {
  return passesHostCpu(type)
    ? `with CPU type "${type}", the guest can only be live-migrated to a node with the same CPU`
    : undefined;
}
