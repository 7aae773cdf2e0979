/**
 * The defaults that apply to a guest where its configuration sets nothing. Only those that can explain a problem are
 * included.
 */

import { propertiesOf } from '../../api/lenient.ts';
import type { GuestConfig } from './read-guest-config.ts';

/** A node's resolver settings. */
export interface NodeDns {
  readonly search: string | undefined;
  readonly servers: readonly string[];
}

/** The CPU type of a VM that names none. Undefined if it names one, and for containers. */
export function defaultCpuType({ type, values }: GuestConfig): string | undefined {
  if (type !== 'qemu' || propertiesOf(values.get('cpu'), 'cputype').has('cputype')) return undefined;
  const isEmulated = values.get('kvm') === '0';
  if (values.get('arch') === 'aarch64') return isEmulated ? 'max' : 'host';
  return isEmulated ? 'qemu64' : 'kvm64';
}

/** The SCSI controller of a VM that has SCSI drives and names none. */
export function defaultController({ values, disks }: GuestConfig): string | undefined {
  return !values.has('scsihw') && disks.some(({ key }) => key.startsWith('scsi')) ? 'lsi' : undefined;
}

/** The settings that a configuration leaves out, each with the value that applies then. */
export function defaultValues(config: GuestConfig): ReadonlyMap<string, string> {
  const board = config.values.get('arch') === 'aarch64' ? { machine: 'virt' } : { machine: 'i440fx', bios: 'seabios' };
  const vmDefaults = {
    agent: '0',
    ostype: 'other',
    cores: '1',
    sockets: '1',
    numa: '0',
    kvm: '1',
    acpi: '1',
    tablet: '1',
    ...board,
  };
  const defaults = {
    ...{ onboot: '0', protection: '0', template: '0', memory: '512' },
    ...(config.type === 'qemu' ? { ...vmDefaults, hotplug: 'network,disk,usb' } : { unprivileged: '0', swap: '0' }),
    cpu: defaultCpuType(config),
    scsihw: defaultController(config),
  };
  return new Map(
    Object.entries(defaults).flatMap(([key, value]) => (value === undefined || config.values.has(key) ? [] : [[key, value]])),
  );
}

/** The resolver settings that Proxmox VE copies from the node: into a container when it starts, into a VM through cloud-init. */
export function inheritedDnsKeys(config: GuestConfig): readonly ('nameserver' | 'searchdomain')[] {
  const { type, values, nics } = config;
  const isConfiguredByPve = type === 'lxc' ? values.get('ostype') !== 'unmanaged' : hasCloudInitDrive(config);
  if (!isConfiguredByPve || nics.length === 0 || networkSnippetOf(config) !== undefined) return [];
  return (['nameserver', 'searchdomain'] as const).filter((key) => !values.has(key));
}

export function hasCloudInitDrive({ disks }: GuestConfig): boolean {
  return disks.some(({ kind }) => kind === 'cloud-init');
}

/** The file that replaces the network configuration which Proxmox VE would give to cloud-init, name servers included. */
function networkSnippetOf(config: GuestConfig): string | undefined {
  return hasCloudInitDrive(config) ? propertiesOf(config.values.get('cicustom')).get('network') : undefined;
}

/**
 * Lists the notable defaults as `key=value`, and says which come from the node.
 *
 * @param dns the node's resolver settings; undefined if they weren't read
 */
export function defaultsOf(config: GuestConfig, node: string, dns?: NodeDns): readonly string[] {
  const cpu = defaultCpuType(config);
  const nodeValues = { nameserver: dns?.servers.join(' '), searchdomain: dns?.search };
  const inherited = inheritedDnsKeys(config).map((key) =>
    dns === undefined ? `${key} from ${node}` : `${key}=${nodeValues[key] || 'none'} from ${node}`,
  );
  const snippet = networkSnippetOf(config);
  const fromSnippet = snippet === undefined ? [] : [`addresses and DNS from ${snippet}`];
  return [...(cpu === undefined ? [] : [`cpu=${cpu}`]), ...systemDefaults(config, node), ...inherited, ...fromSnippet];
}

/**
 * Lists the defaults for the OS type and the time zone. A container doesn't inherit its node's time zone by default. A VM's
 * OS type decides which time its hardware clock shows, and whether Windows gets the optimisations that make it fast.
 */
function systemDefaults({ type, values }: GuestConfig, node: string): readonly string[] {
  if (type === 'lxc') return values.has('timezone') ? [] : ['timezone as set inside'];
  const os = values.get('ostype');
  if (os === undefined) return ['ostype=other'];
  const isWindows = os.startsWith('w');
  return isWindows && !values.has('localtime') ? [`localtime=1 (time zone of ${node})`] : [];
}
