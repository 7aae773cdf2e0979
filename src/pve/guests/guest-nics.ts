import { boolOf, intOf, numberOf, propertiesOf, textOf } from '../../api/lenient.ts';
import type { GuestType } from '../inventory/inventory.ts';
import { compareKeys } from './guest-disks.ts';

/** A guest's configured addresses. An address can also be `dhcp`, `auto` or `manual`. */
type StaticAddresses = Readonly<ReturnType<typeof staticAddresses>>;

/** One network interface in a guest's configuration. */
export interface GuestNic extends StaticAddresses {
  /** The configuration key, e.g. `net0`. */
  readonly key: string;
  /** `virtio`, `e1000`, ... for VMs; `veth` for containers. */
  readonly model: string | undefined;
  /** Upper case, with colons. */
  readonly mac: string | undefined;
  readonly bridge: string | undefined;
  readonly vlan: number | undefined;
  /** Allowed VLANs, e.g. `10;20-30`. */
  readonly trunks: string | undefined;
  /** The interface's firewall flag. Without it, the guest's firewall ignores this interface. */
  readonly firewall: boolean;
  /** Limit in MB/s. */
  readonly rate: number | undefined;
  readonly linkDown: boolean;
  readonly mtu: number | undefined;
  /** The interface's name inside the container. */
  readonly name: string | undefined;
}

const MODELS: ReadonlySet<string> = new Set([
  'e1000',
  'e1000-82540em',
  'e1000-82544gc',
  'e1000-82545em',
  'e1000e',
  'i82551',
  'i82557b',
  'i82559er',
  'ne2k_isa',
  'ne2k_pci',
  'pcnet',
  'rtl8139',
  'virtio',
  'vmxnet3',
]);

const NIC_KEY = /^net\d+$/;

export function isNicKey(key: string): boolean {
  return NIC_KEY.test(key);
}

/** Parses all network interfaces in a configuration, sorted by key. VMs get their addresses from `ipconfigN`. */
export function parseNics(config: ReadonlyMap<string, string>, type: GuestType): readonly GuestNic[] {
  const nics: GuestNic[] = [];
  for (const [key, value] of config) {
    if (!isNicKey(key)) continue;
    const properties = propertiesOf(value, 'model');
    // A VM usually has its model as the key of its MAC address: `virtio=BC:24:11:00:00:01`.
    const model =
      type === 'qemu'
        ? ([...properties.keys()].find((name) => MODELS.has(name)) ?? properties.get('model'))
        : (properties.get('type') ?? 'veth');
    const mac =
      properties.get('hwaddr') ?? properties.get('macaddr') ?? (model === undefined ? undefined : properties.get(model));
    nics.push({
      key,
      model,
      mac: normalMac(mac),
      bridge: textOf(properties.get('bridge')),
      vlan: intOf(properties.get('tag')),
      trunks: textOf(properties.get('trunks')),
      firewall: boolOf(properties.get('firewall')) ?? false,
      rate: numberOf(properties.get('rate')),
      linkDown: boolOf(properties.get('link_down')) ?? false,
      mtu: intOf(properties.get('mtu')),
      name: textOf(properties.get('name')),
      ...(type === 'lxc' ? staticAddresses(value) : staticAddresses(config.get(key.replace('net', 'ipconfig')))),
    });
  }
  return nics.sort((a, b) => compareKeys(a.key, b.key));
}

/** Parses the addresses in a container's `netN` or a VM's cloud-init `ipconfigN`. */
function staticAddresses(value: string | undefined) {
  const properties = propertiesOf(value);
  return {
    /** For example, `192.0.2.10/24`, `dhcp` or `manual`. */
    ip: textOf(properties.get('ip')),
    ip6: textOf(properties.get('ip6')),
    gateway: textOf(properties.get('gw')),
    gateway6: textOf(properties.get('gw6')),
  };
}

/** Normalises a MAC address to upper case with colons. Returns undefined if it is invalid. */
export function normalMac(value: unknown): string | undefined {
  const mac = textOf(value)?.trim().toUpperCase().replaceAll('-', ':');
  return mac !== undefined && /^(?:[0-9A-F]{2}:){5}[0-9A-F]{2}$/.test(mac) ? mac : undefined;
}

/** Whether a tag (`20`) or trunk list (`10;20-30`) includes the given VLAN. */
export function holdsVlan(vlans: string, vlan: number): boolean {
  return vlans.split(/[;,\s]+/).some((part) => {
    const [low, high = low] = part.split('-').map(Number);
    return part !== '' && low !== undefined && high !== undefined && low <= vlan && vlan <= high;
  });
}
