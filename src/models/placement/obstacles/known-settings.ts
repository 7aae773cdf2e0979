/**
 * Every configuration key of Proxmox VE 7.4 to 9.3. A key is here if it doesn't tie a guest to its node, or if a table of obstacles
 * judges it. Any other key gives "can't tell".
 */

import type { GuestConfig } from '../../../pve/guests/read-guest-config.ts';
import { unique } from '../../../util/collections/unique.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Builds a pattern that matches any of the keys. `N` stands for a number, so `netN` matches `net0`. */
const toKeyPattern = (keys: readonly string[]): RegExp => new RegExp(`^(?:${keys.join('|').replaceAll('N', '\\d+')})$`);

const COMMON_KEYS = words(`
  arch cores cpulimit cpuunits description hookscript lock memory meta nameserver netN onboot ostype parent protection
  searchdomain snapstate snaptime startup tags template unusedN`);

const KEYS = {
  qemu: [
    ...COMMON_KEYS,
    ...words(`
      acpi affinity agent allow-ksm amd-sev args audioN autostart balloon bios boot bootdisk cdrom cicustom cipassword citype
      ciupgrade ciuser cloudinit cpu efidiskN freeze hostpciN hotplug hugepages ideN intel-tdx ipconfigN ivshmem keephugepages
      keyboard kvm localtime machine migrate_downtime migrate_speed name numa numaN parallelN reboot rngN
      running-nets-host-mtu runningcpu runningmachine sataN scsiN scsihw serialN shares smbiosN smp sockets spice_enhancements
      sshkeys startdate tablet tdf tpmstateN usbN vcpus vga virtioN virtiofsN vmgenid vmstate vmstatestorage watchdog`),
  ],
  lxc: [
    ...COMMON_KEYS,
    ...words('cmode console debug devN entrypoint env features hostname lxc mpN rootfs swap timezone tty unprivileged'),
  ],
};

const KEY_PATTERNS: Readonly<Record<GuestConfig['type'], RegExp>> = {
  qemu: toKeyPattern(KEYS.qemu),
  lxc: toKeyPattern(KEYS.lxc),
};

/** All the keys, with `net0` for `netN`. */
export const SETTING_NAMES: readonly string[] = [...KEYS.qemu, ...KEYS.lxc].map((key) => key.replace('N', '0'));

export function isSetting(type: GuestConfig['type'], key: string): boolean {
  return KEY_PATTERNS[type].test(key);
}

/** Raw `lxc.*` keys that name nothing on the node. `lxc.mount.entry` is judged by its source, and `lxc.idmap` by its ids. */
const PORTABLE_RAW_KEY =
  /^lxc\.(?:apparmor|arch|autodev|cap|cgroup2?|environment|group|idmap|init|kmsg|log|mount\.auto|mount\.entry|no_new_privs|prlimit|proc|pty|signal|start|sysctl|tty|uts)(?:\.|$)/;

export function unknownSettings({ type, values, rawLines }: GuestConfig): readonly string[] {
  const keys = [...values.keys()].filter((key) => !KEY_PATTERNS[type].test(key));
  return unique([...keys, ...rawLines.map(({ key }) => key).filter((key) => !PORTABLE_RAW_KEY.test(key))]);
}
