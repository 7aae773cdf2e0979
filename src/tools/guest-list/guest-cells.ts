/** The columns of list_guests that take more than the inventory: what each needs, and what its cell says. */

import { bytes, type Cell, type Column, extra, list, number, text } from '../../answer/spec.ts';
import { formatBytes, isoTime } from '../../answer/units.ts';
import { propertiesOf, timeOf } from '../../api/lenient.ts';
import { SOURCE_DESCRIPTION } from '../../models/backups/copy.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import type { LastChange } from '../../models/guests/power-change.ts';
import type { MonthlyUse } from '../../models/metrics/monthly-use.ts';
import { isSetting } from '../../models/placement/obstacles/known-settings.ts';
import { defaultCpuType, defaultValues } from '../../pve/guests/config-defaults.ts';
import { type GuestDisk, isIsoImage } from '../../pve/guests/guest-disks.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { guestOs } from '../../pve/guests/guest-os.ts';
import { agentEnabled, type GuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { assembleNetwork, isIsolated } from '../../pve/guests/read-guest-network.ts';
import type { Inside, InsidePart } from '../../pve/guests/read-inside.ts';
import type { Snapshot } from '../../pve/guests/read-snapshots.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';
import type { VlanOfVnet } from '../../pve/sdn/read-address-sources.ts';
import { unique } from '../../util/collections/unique.ts';
import { isKey } from '../common/match-settings.ts';
import { shortNotes } from '../guests/short-notes.ts';

export const NOT_SET = 'not set';
const UNKNOWN = 'unknown';
/** For a setting that this type of guest doesn't have. */
const NOT_APPLICABLE = 'n/a';

/** What was read about a guest. A part is undefined if it wasn't needed, or couldn't be read. */
export interface GuestFacts {
  readonly guest: Guest;
  readonly inventory: Inventory;
  readonly config?: GuestConfig | undefined;
  /** What the running guest reports about itself. Its `why` gives the reason if it reports nothing. */
  readonly selfReport?: Inside | undefined;
  readonly snapshots?: readonly Snapshot[] | undefined;
  readonly backups?: GuestCoverage | undefined;
  readonly vnets?: readonly VlanOfVnet[] | undefined;
  /** The state of its firewall, as get_guest words it. */
  readonly firewall?: string | undefined;
  readonly lastChange?: LastChange | undefined;
  /** Its history of the last month, from which `monthlyUse` is calculated. */
  readonly month?: readonly Point[] | undefined;
  readonly monthlyUse?: MonthlyUse | undefined;
}

export type Need = 'config' | 'snapshots' | 'backups' | 'vnets' | 'firewall' | 'lastChange' | 'monthlyUse' | InsidePart;

export interface ReadColumn {
  readonly column: Column;
  readonly needs: readonly Need[];
  cell(facts: GuestFacts): Cell;
}

/** Defines a column that is filled from the configuration. If `cell` returns undefined or an empty list, it shows "not set". */
function configColumn(column: Column, cell: (config: GuestConfig, facts: GuestFacts) => Cell, extraNeed?: Need): ReadColumn {
  const placeholder = (word: string): Cell => (column.kind === 'list' ? [word] : word);
  return {
    column,
    needs: extraNeed === undefined ? ['config'] : ['config', extraNeed],
    cell(facts) {
      if (facts.config === undefined) return placeholder(UNKNOWN);
      const value = cell(facts.config, facts) ?? [];
      return Array.isArray(value) && value.length === 0 ? placeholder(NOT_SET) : value;
    },
  };
}

function perNicColumn(about: string, cell: (nic: GuestNic) => string | number | undefined): ReadColumn {
  return configColumn(list(`${about} of each network card`), ({ nics }) => nics.map((nic) => String(cell(nic) ?? NOT_SET)));
}

const READ_COLUMNS: Readonly<Record<string, ReadColumn>> = {
  storages: configColumn(list('of its disks'), ({ disks }) =>
    unique(disks.flatMap(({ kind, storage }) => (kind === 'cdrom' ? [] : (storage ?? [])))),
  ),
  ip: { column: list('each marked as reported or configured'), needs: ['config', 'interfaces'], cell: addressesOf },
  mac: perNicColumn('address', ({ mac }) => mac),
  bridge: perNicColumn('bridge or VNet', ({ bridge }) => bridge),
  vlan: configColumn(
    list('tag of each network card, or of its VNet'),
    ({ nics }, facts) => nics.map((nic) => `${vlanOf(nic, facts) ?? NOT_SET}${nic.trunks ? ` (trunks ${nic.trunks})` : ''}`),
    'vnets',
  ),
  gateway: perNicColumn('configured gateway', ({ gateway, gateway6 }) => gateway ?? gateway6),
  nic_model: perNicColumn('model', ({ model }) => model),
  firewall: configColumn(text('whether it filters, as in get_guest'), (_, { firewall }) => firewall ?? UNKNOWN, 'firewall'),
  os: configColumn(text('marked as reported or configured'), osOf, 'os'),
  kernel: configColumn(
    text("as a VM's agent reports it"),
    (config, { selfReport }) => agentValue(config, selfReport, selfReport?.os?.kernel),
    'os',
  ),
  hostname: configColumn(text("a container's, or as a VM's agent reports it"), hostNameOf, 'hostName'),
  agent: configColumn(text('responding, not responding, enabled (if not asked), disabled or not set'), agentOf, 'ping'),
  cpu_type: configColumn(text(), cpuTypeOf),
  vcpus: configColumn(text(), (config) => config.values.get('vcpus') ?? `${summarizeConfig(config).cpus ?? 'all'} (default)`),
  disks: configColumn(list(), ({ disks }) => disks.filter(holdsData).map(diskText)),
  disk_size: {
    column: bytes('configured size of all its disks; blank if unknown'),
    needs: ['config'],
    cell: ({ config }) => config && totalSize(config.disks),
  },
  iso: configColumn(list('images in its drives'), ({ disks }) => disks.filter(isIsoImage).map(({ volume }) => volume)),
  clone_of: configColumn(text('the template of a linked clone'), templateOf),
  created: configColumn(text(), ({ values }) => isoTime(timeOf(propertiesOf(values.get('meta')).get('ctime')) ?? 0) ?? UNKNOWN),
  notes: configColumn(text(), ({ notes }) => notes && shortNotes(notes)),
  snapshots: {
    column: list(),
    needs: ['snapshots'],
    cell({ snapshots }) {
      if (snapshots === undefined) return [UNKNOWN];
      return snapshots.length === 0 ? ['none'] : snapshots.map(({ name }) => name);
    },
  },
  stopped_since: { column: text('time of the task that stopped it'), needs: ['lastChange'], cell: stopTimeOf },
  last_backup: { column: text('time of the newest usable one, none found or unknown'), needs: ['backups'], cell: lastBackupOf },
  backup_state: {
    column: text('as in check_backup_coverage'),
    needs: ['backups'],
    cell: ({ backups }) => backups?.state ?? UNKNOWN,
  },
  backup_source: { column: text(SOURCE_DESCRIPTION), needs: ['backups'], cell: ({ backups }) => backups?.source ?? UNKNOWN },
  cpus_used_30d: {
    column: number('busy CPUs, averaged over 30 days; blank if unknown'),
    needs: ['monthlyUse'],
    cell: ({ monthlyUse }) => monthlyUse?.cpus,
  },
  mem_used_30d: {
    column: bytes('averaged over 30 days; blank if unknown'),
    needs: ['monthlyUse'],
    cell: ({ monthlyUse }) => monthlyUse?.memory,
  },
};

export const readColumns = Object.fromEntries(Object.entries(READ_COLUMNS).map(([name, { column }]) => [name, extra(column)]));

/** For each column or setting, the other names that `fields=` accepts, separated by spaces. */
export const GUEST_ALIASES = {
  vmid: 'id vm_id',
  type: 'guest_type kind',
  name: 'guest vm_name',
  node: 'host',
  status: 'state power',
  cpu: 'cpu_usage',
  cpus: 'maxcpu cpu_count vcpu',
  mem: 'mem_usage memory_usage ram_usage',
  memory: 'ram maxmem',
  mem_used: 'memory_used ram_used used_memory',
  cpus_used: 'cpu_used cores_used',
  disk_read: 'diskread',
  disk_written: 'diskwrite disk_write',
  net_in: 'netin network_in',
  net_out: 'netout network_out',
  boot_disk: 'maxdisk',
  tags: 'tag',
  ha: 'hastate ha_state',
  storages: 'storage datastore',
  ip: 'ip_address ipaddress ip_addr address ipv4 ipv6 ip6',
  mac: 'mac_address macaddr hwaddr',
  bridge: 'network vnet',
  vlan: 'vlan_id vlan_tag',
  gateway: 'gw',
  nic_model: 'nic model',
  firewall: 'firewall_enabled firewall_state',
  stopped_since: 'stopped_at off_since last_stop last_shutdown powered_off',
  os: 'operating_system os_name os_version guest_os distro',
  agent: 'guest_agent qemu_agent qemu_guest_agent agent_status agent_enabled qga',
  cpu_type: 'cputype cpu_model',
  disk_size: 'size disks_size disk_total total_disk total_size total_disk_size provisioned',
  iso: 'cdrom cd',
  clone_of: 'linked_clone clone base_template parent_template',
  created: 'ctime creation_date created_at',
  notes: 'description comment note',
  snapshots: 'snapshot',
  last_backup: 'backup latest_backup backup_time',
  backup_state: 'backup_status coverage',
  onboot: 'on_boot start_on_boot start_at_boot autostart',
  startup: 'start_order startup_order order',
  boot: 'boot_order',
  ostype: 'os_type',
  machine: 'machine_type',
  bios: 'firmware',
  scsihw: 'scsi_controller controller',
  protection: 'protected',
  cpulimit: 'cpu_limit',
  balloon: 'ballooning',
  nameserver: 'dns',
  sshkeys: 'ssh_keys',
};

/**
 * Whether this type of guest has such a setting. Also true for `hostpci`, which stands for all of `hostpci0`, `hostpci1` and
 * so on.
 */
export function isSettingOf(type: Guest['type'], name: string): boolean {
  return isSetting(type, name) || isSetting(type, `${name}0`) || (type === 'lxc' && /^lxc(?:\.[\w-]+)+$/.test(name));
}

/** Returns the column of this name. Any other name is taken for a Proxmox setting. */
export function readColumnOf(name: string): ReadColumn {
  return READ_COLUMNS[name] ?? configColumn(text(), (config) => settingOf(config, name));
}

/** Returns a setting's value or default. A name for a family of keys, such as `hostpci` or `lxc.mount`, lists them all. */
function settingOf(config: GuestConfig, name: string): string | undefined {
  const { type, values, rawLines, sshKeys } = config;
  if (!isSettingOf(type, name)) return NOT_APPLICABLE;
  if (name === 'sshkeys') return sshKeys.map((key) => key.comment ?? key.fingerprint ?? key.type).join('; ') || undefined;
  const defaultIfUnset = defaultValues(config).get(name);
  if (defaultIfUnset !== undefined) return `${NOT_SET} (default: ${defaultIfUnset})`;
  const matchingOptions = [...values].map(([key, value]) => ({ key, value })).filter(({ key }) => isKey(name, key));
  const matchingRawLines = rawLines.filter(({ key }) => `${key}.`.startsWith(`${name}.`));
  const lines = [...matchingOptions, ...matchingRawLines].map(({ key, value }) => (key === name ? value : `${key}: ${value}`));
  return values.get(name) ?? (lines.sort().join('; ') || undefined);
}

/** Returns the card's VLAN tag or its VNet's: a VNet tags the traffic of its cards, which then have no tag of their own. */
export function vlanOf({ vlan, bridge }: GuestNic, { vnets }: GuestFacts): number | undefined {
  return vlan ?? vnets?.find(({ vnet }) => vnet === bridge)?.vlan;
}

function stopTimeOf({ guest, lastChange }: GuestFacts): string {
  if (guest.status === 'unknown') return UNKNOWN;
  if (guest.status !== 'stopped' || guest.template) return NOT_APPLICABLE;
  // `isoTime(0)` is undefined.
  const stoppedAt = isoTime(lastChange?.time ?? 0);
  if (stoppedAt !== undefined) return stoppedAt;
  const startedAt = isoTime(lastChange?.earlierStart?.start ?? 0);
  return startedAt === undefined ? UNKNOWN : `${UNKNOWN} (last started ${startedAt})`;
}

function unknownText(selfReport: Inside | undefined): string {
  return selfReport?.why === undefined ? UNKNOWN : `${UNKNOWN} (${selfReport.why})`;
}

/**
 * Lists a guest's addresses, each marked as reported or configured.
 *
 * @param nic only the addresses of this network card
 */
export function addressesOf({ config, selfReport }: GuestFacts, nic?: GuestNic): readonly string[] {
  const { addresses, nics, nicsKnown } = assembleNetwork(config?.nics, selfReport?.live);
  const labelledAddresses = addresses
    .filter((address) => nic === undefined || address.nic === nic.key)
    .map(({ address, source, nic: key, interface: name }) => {
      if (source === 'config') return `${address} (configured)`;
      const isCreatedInGuest = nicsKnown && key === undefined;
      return isCreatedInGuest ? `${address} (reported on ${name})` : `${address} (reported)`;
    });
  const hasGuestAnswered = selfReport?.live !== undefined;
  if (hasGuestAnswered) return labelledAddresses.length > 0 ? labelledAddresses : ['none (reported)'];
  const usesDhcp = (nic === undefined ? nics : [nic]).some(({ ip }) => ip === 'dhcp');
  if (usesDhcp) return [...labelledAddresses, 'dhcp (configured)'];
  if (labelledAddresses.length > 0) return labelledAddresses;
  return [config !== undefined && isIsolated(config) ? NOT_SET : unknownText(selfReport)];
}

function osOf(config: GuestConfig, { selfReport }: GuestFacts): string | undefined {
  const os = guestOs(config, selfReport?.os);
  return os && `${os.name} (${os.source})`;
}

function agentValue({ type }: GuestConfig, selfReport: Inside | undefined, value: string | undefined): string {
  return type === 'lxc' ? NOT_APPLICABLE : (value ?? unknownText(selfReport));
}

function hostNameOf(config: GuestConfig, { selfReport }: GuestFacts): string | undefined {
  return config.type === 'lxc' ? config.values.get('hostname') : agentValue(config, selfReport, selfReport?.hostName);
}

function agentOf({ type, values }: GuestConfig, { selfReport }: GuestFacts): string | undefined {
  if (type === 'lxc') return NOT_APPLICABLE;
  if (!values.has('agent')) return undefined;
  if (!agentEnabled(values.get('agent'))) return 'disabled';
  if (selfReport?.responds === undefined) return `enabled (${selfReport?.why ?? 'state unknown'})`;
  return selfReport.responds ? 'responding' : 'not responding';
}

function cpuTypeOf(config: GuestConfig): string {
  const defaultIfUnset = defaultCpuType(config);
  if (defaultIfUnset !== undefined) return `${defaultIfUnset} (default)`;
  return config.values.get('cpu')?.replace(/^cputype=/, '') ?? NOT_APPLICABLE;
}

/** Whether a volume is the guest's own, and takes up space. */
export function holdsData(disk: GuestDisk): boolean {
  return !['cdrom', 'cloud-init', 'bind'].includes(disk.kind) && !isIsoImage(disk);
}

function diskText({ key, storage, volume, size }: GuestDisk): string {
  return `${key}: ${storage ?? volume}${size === undefined ? '' : ` ${formatBytes(size)}`}`;
}

/**
 * Sums the sizes of the disks in use. Undefined if one of them has no size, because a partial sum would pass for the total.
 * Unused disks never have a size.
 */
function totalSize(disks: readonly GuestDisk[]): number | undefined {
  const inUse = disks.filter((disk) => holdsData(disk) && disk.kind !== 'unused' && disk.kind !== 'state');
  const isUnknown = inUse.some(({ size, kind }) => !size && kind !== 'efi' && kind !== 'tpm');
  return isUnknown ? undefined : inUse.reduce((sum, { size = 0 }) => sum + size, 0);
}

/** The storage types that name the base in a linked clone's volume, or have no linked clones. LVM-thin and btrfs do neither. */
const TYPES_SHOWING_CLONES = /^(?:dir|nfs|cifs|glusterfs|cephfs|zfspool|zfs|rbd|lvm|iscsi|iscsidirect|nvmeof)$/;

function templateOf({ disks }: GuestConfig, { inventory }: GuestFacts): string | undefined {
  const templates = unique(disks.flatMap(({ cloneOf }) => cloneOf ?? []));
  if (templates.length > 0) return templates.join(', ');
  const plugins = disks
    .filter(holdsData)
    .flatMap(({ storage }) => storage ?? [])
    .map((id) => inventory.storages.find(({ storage }) => storage === id)?.plugin ?? `storage ${id}`);
  const inconclusiveType = plugins.find((plugin) => !TYPES_SHOWING_CLONES.test(plugin));
  return inconclusiveType === undefined ? undefined : `${UNKNOWN} (${inconclusiveType} doesn't show it)`;
}

function lastBackupOf({ backups }: GuestFacts): string {
  const newest = backups?.usableCopies[0] ?? backups?.best;
  if (newest !== undefined) return isoTime(newest.time ?? 0) ?? UNKNOWN;
  return backups?.restorable === 'none' ? 'none found' : UNKNOWN;
}
