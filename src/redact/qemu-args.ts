import { REDACTED } from './marker.ts';

/**
 * QEMU's command-line option names. Only these are shown from a guest's `args`, because an unknown word could be the value of
 * the preceding option.
 */
const QEMU_OPTIONS = new Set(
  (
    'accel acpitable action add-fd alt-grab append async-teardown audio audiodev balloon bios blockdev boot bt cdrom chardev ' +
    'chroot compat cpu ctrl-grab curses d D daemonize debugcon dfilter device display dtb dump-vmstate echr enable-fips ' +
    'enable-kvm fda fdb fsdev full-screen fw_cfg g gdb global h hda hdb hdc hdd icount incoming initrd iscsi k kernel ' +
    'L loadvm m M machine mem-path mem-prealloc mon monitor msg mtdblock name net netdev nic no-acpi no-fd-bootchk no-hpet ' +
    'no-reboot no-shutdown no-user-config nodefaults nographic numa object only-migratable option-rom overcommit parallel ' +
    'perfmap pflash pidfile plugin portrait prom-env qmp qmp-pretty readconfig realtime rotate rtc run-with runas s S sandbox ' +
    'sd seed semihosting semihosting-config serial set shim singlestep smbios smp snapshot spice tb-size tdf tpmdev trace ' +
    'usb usbdevice uuid vga virtfs vnc watchdog watchdog-action win2k-hack writeconfig xen-attach xen-domid xen-domid-restrict'
  ).split(' '),
);

/** Matches one word as a shell would read it. Quoted text is part of its word, so it never looks like an option. */
const SHELL_WORD = /(?:[^\s"'\\]|\\.|"(?:[^"\\]|\\.)*"?|'[^']*'?)+/gs;

/**
 * Reduces a guest's raw QEMU arguments to the option names plus a single marker for everything else, such as `-device -set
 * [redacted]`.
 */
export function redactArgs(args: string): string {
  const names = new Set<string>();
  for (const [word] of args.matchAll(SHELL_WORD)) {
    const name = /^--?([A-Za-z][\w-]*)$/.exec(word)?.[1];
    if (name !== undefined && QEMU_OPTIONS.has(name)) names.add(`-${name}`);
  }
  return [...names, REDACTED].join(' ');
}
