/** Says which parts of a QEMU option's value can hold no secret. Whatever isn't listed here is hidden. */

import { isSecretName } from './secret-names.ts';

const FLAG = /^(?:on|off|yes|no|true|false|auto)$/;
/** A number that is too short for a key or a token: a port, an address on a bus, a size. */
const NUMBER = /^(?:0x[\da-f]{1,8}|\d{1,6}[kmgt]?)(?:\.\d)?$/i;
const NAME = /^[\w.+-]{1,40}$/;
const PATH = /^\/[\w./:@+-]{1,200}$/;
const ADDRESS = /^(?:\d{1,3}(?:\.\d{1,3}){3}|\[?[\da-f]{0,4}(?::[\da-f]{0,4}){2,7}\]?|localhost)$/i;
const PCI_ADDRESS = /^(?:[\da-f]{4}:)?(?:[\da-f]{2}:)?[\da-f]{1,2}(?:\.\d)?$/i;
const DISPLAY = /^(?:(?:\d{1,3}(?:\.\d{1,3}){3}|\[[\da-f:]{2,39}\]|localhost)?:\d{1,5}|none|unix:\/[\w./-]{1,200})$/i;
const DEVICE =
  /^(?:(?:virtio|vhost|vfio|usb|pcie?|isa|ide|scsi|ich9|ivshmem|hda|qxl|tpm|nec|qemu|intel|amd)-[a-z\d-]{1,30}|nvme|ahci|e1000e?|rtl8139|vmxnet3|ioh3420|VGA|AC97|ramfb|virtserialport|virtconsole|i6300esb|pvpanic|vmgenid)$/;

/** What can be shown of one option's value, which is a list of comma-separated parts. */
interface ValueRule {
  /** The first part, if it has no key: the `host` of `-cpu host,kvm=off`. */
  readonly first?: RegExp;
  /** Later parts without a key. */
  readonly bare?: RegExp;
  /** Space-separated keys, with the pattern that their values must match to be shown. Any key can show `on` or `off`. */
  readonly keys?: readonly (readonly [keys: string, value: RegExp])[];
  /** Set if keys are properties of a device or CPU. There are too many to list, so any can show a number. */
  readonly hasProperties?: true;
}

const oneOf = (words: string): RegExp => new RegExp(`^(?:${words.replaceAll(' ', '|')})$`);

const MACHINE: ValueRule = {
  first: /^(?:pc|q35|virt)[\w.+-]{0,24}$/,
  keys: [['type accel kernel_irqchip kernel-irqchip', NAME]],
};
const CHARACTER_DEVICE: ValueRule = {
  first: /^(?:(?:tcp|telnet):[\d.]{0,15}:\d{1,5}|(?:unix:|file:)?\/[\w./-]{1,200}|pty|none)$/,
  bare: oneOf('server nowait'),
};

const RULES_BY_OPTION: ReadonlyMap<string, ValueRule> = new Map(
  Object.entries<ValueRule>({
    acpitable: { keys: [['file', PATH]] },
    audiodev: {
      first: oneOf('alsa jack none pa pipewire spice'),
      keys: [
        ['id driver', NAME],
        ['server', PATH],
      ],
    },
    bios: { first: PATH },
    boot: {
      keys: [
        ['order once', /^[a-p]{1,4}$/],
        ['splash-time reboot-timeout', NUMBER],
      ],
    },
    chardev: {
      first: oneOf('socket file pipe pty serial spicevmc qemu-vdagent'),
      bare: oneOf('server nowait telnet'),
      keys: [
        ['id name', NAME],
        ['path', PATH],
        ['host', ADDRESS],
        ['port', NUMBER],
      ],
    },
    cpu: {
      first: NAME,
      bare: /^[+-]?[a-z][a-z\d_.-]{1,30}$/,
      keys: [['vendor hv_vendor_id hv-vendor-id', /^\w{1,12}$/]],
      hasProperties: true,
    },
    device: {
      first: DEVICE,
      keys: [
        ['id bus drive netdev chardev memdev audiodev fsdev mount_tag tag', NAME],
        ['host addr', PCI_ADDRESS],
        ['romfile sysfsdev', PATH],
        ['mac', /^[\da-f]{2}(?::[\da-f]{2}){5}$/i],
      ],
      hasProperties: true,
    },
    display: { first: oneOf('none egl-headless gtk sdl'), keys: [['rendernode', PATH]] },
    drive: {
      keys: [
        ['file', PATH],
        ['id if format media cache aio discard', NAME],
        ['index unit', NUMBER],
      ],
    },
    global: { hasProperties: true },
    initrd: { first: PATH },
    k: { first: /^[a-z]{2}(?:-[a-z]{2})?$/ },
    kernel: { first: PATH },
    M: MACHINE,
    machine: MACHINE,
    monitor: CHARACTER_DEVICE,
    netdev: { first: oneOf('user tap bridge socket vhost-user'), keys: [['id ifname br chardev', NAME]] },
    numa: {
      first: oneOf('node'),
      keys: [
        ['memdev', NAME],
        ['nodeid cpus', /^\d{1,4}(?:-\d{1,4})?$/],
      ],
    },
    object: {
      first: /^(?:memory-backend-(?:file|memfd|ram)|input-linux|iothread|rng-random|secret|tls-creds-\w{3,4})$/,
      keys: [
        ['id grab-toggle', NAME],
        ['mem-path evdev filename', PATH],
        ['size', NUMBER],
      ],
    },
    overcommit: {},
    qmp: CHARACTER_DEVICE,
    rtc: {
      keys: [
        ['base', /^(?:utc|localtime|[\dT:-]{10,19})$/],
        ['clock driftfix', oneOf('host rt vm slew none')],
      ],
    },
    serial: CHARACTER_DEVICE,
    set: { hasProperties: true },
    smbios: { keys: [['type', NUMBER]] },
    smp: { first: NUMBER, hasProperties: true },
    spice: {
      bare: oneOf('disable-ticketing'),
      keys: [
        ['port tls-port', NUMBER],
        ['addr', ADDRESS],
      ],
    },
    vga: { first: oneOf('none std cirrus qxl virtio vmware') },
    vnc: { first: DISPLAY, bare: oneOf('password websocket'), keys: [['websocket to', NUMBER]] },
  }),
);

const KEY_AND_VALUE = /^([A-Za-z][\w.-]{0,79})=(.*)$/s;

/** @param part one of the value's comma-separated parts, such as `host` or `kvm=off` */
export function isHarmlessPart(option: string, part: string, isFirst: boolean): boolean {
  const rule = RULES_BY_OPTION.get(option);
  if (rule === undefined) return false;
  const [, key, value = ''] = KEY_AND_VALUE.exec(part) ?? [];
  if (key === undefined) {
    const pattern = isFirst ? rule.first : rule.bare;
    return pattern?.test(part) === true;
  }
  if (FLAG.test(value)) return true;
  if (rule.hasProperties === true && NUMBER.test(value)) return !isSecretName(key.split('.').at(-1) ?? key);
  return rule.keys?.some(([keys, pattern]) => keys.split(' ').includes(key) && pattern.test(value)) === true;
}
