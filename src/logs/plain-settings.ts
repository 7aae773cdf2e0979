/** Keeps the values of those settings in a line that can hold no secret: figures, choices, disks, devices and networks. */

const OF_GUESTS = [
  'memory|balloon|shares|swap|cores|sockets|vcpus|cpu|cpulimit|cpuunits|affinity|numa|hugepages|kvm|acpi|arch|bios|machine|ostype',
  'agent|boot|bootdisk|onboot|startup|protection|lock|hotplug|tablet|scsihw|vga|watchdog|features|unprivileged|name|hostname|tags',
  'delete|revert|rootfs|cdrom|(?:ide|sata|scsi|virtio|efidisk|tpmstate|unused|mp|net|ipconfig|hostpci|usb|serial|dev|numa)\\d+',
];
const OF_STORAGES = ['content|nodes|disable|shared|sparse|blocksize|format|path|pool|vgname|thinpool|krbd|port|prune-backups'];

const PLAIN = `(?:${[...OF_GUESTS, ...OF_STORAGES].join('|')})`;
const PLAIN_SETTING = new RegExp(`^${PLAIN}$`);

/** After any other setting, names can't be told from words in its value. */
const PLAIN_CHANGES = new RegExp(String.raw`^(?: -+${PLAIN} \S+(?= -|$))*(?: -+[\w-]+)?`);

/** The schema's reasons, up to where they repeat the value. */
const REASON =
  /^(?::| -) (?:(?:unexpected|duplicate) property|unknown setting|type check \('\w+'\) failed|value (?:may|must|does) [\w ]+$)/;

/** @param changes as in `update VM 100: -memory 512 -description …`, after the colon */
export function quotableChanges(changes: string): string {
  return startOf(changes, PLAIN_CHANGES);
}

/** @param reason why a setting's value was rejected, with what separates it from the name */
export function quotableReason(setting: string, reason: string): string {
  return PLAIN_SETTING.test(setting) ? reason : startOf(reason, REASON);
}

function startOf(text: string, quotable: RegExp): string {
  const start = quotable.exec(text)?.[0] ?? '';
  return start === text ? text : `${start} …`;
}
