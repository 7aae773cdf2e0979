import { REDACTED, type Scrubbed } from '../marker.ts';
import { SHELL_WORD } from '../shell-words.ts';
import { isGeneratedPart, isGeneratedValue } from './qemu-generated.ts';
import { isHarmlessPart } from './qemu-values.ts';

/**
 * QEMU's command-line option names. Any other word in a guest's `args` is hidden, because it could be the value of
 * the preceding option.
 */
const QEMU_OPTIONS = new Set(
  (
    'accel acpitable action add-fd alt-grab append async-teardown audio audiodev balloon bios blockdev boot bt cdrom chardev ' +
    'chroot compat cpu ctrl-grab curses d D daemonize debugcon dfilter device display drive dtb dump-vmstate echr enable-fips ' +
    'enable-kvm fda fdb fsdev full-screen fw_cfg g gdb global h hda hdb hdc hdd icount id incoming initrd iscsi k kernel ' +
    'L loadstate loadvm m M machine mem-path mem-prealloc mon monitor msg mtdblock name net netdev nic no-acpi no-fd-bootchk no-hpet ' +
    'no-reboot no-shutdown no-user-config nodefaults nographic numa object only-migratable option-rom overcommit parallel ' +
    'perfmap pflash pidfile plugin portrait prom-env qmp qmp-pretty readconfig realtime rotate rtc run-with runas s S sandbox ' +
    'sd seed semihosting semihosting-config serial set shim singlestep smbios smp snapshot spice tb-size tdf tpmdev trace ' +
    'usb usbdevice uuid vga virtfs vnc watchdog watchdog-action win2k-hack writeconfig xen-attach xen-domid xen-domid-restrict'
  ).split(' '),
);

/** Options that take no value. A word that follows one is hidden, unless it is the next option. */
const SWITCHES = new Set('S s daemonize nodefaults nographic snapshot usb enable-kvm no-hpet no-reboot no-shutdown'.split(' '));

/** Keys that are named although their value is hidden. Any other key could itself be a piece of a secret. */
const NAMED_KEY = /^(?:password|osk|data|value|serial|file|path)=/;

/**
 * Redacts a guest's raw QEMU arguments, except for the parts that can hold no secret:
 * `-spice port=5930,password=[redacted]`.
 */
export function redactArgs(args: string): Scrubbed {
  return redactOptions(args, (option, word) => redactValue(option, word, isHarmlessPart));
}

const STARTS_JSON_OBJECT = /^'?\{"/;

/** Like {@link redactArgs}, but also shows the kinds of options that Proxmox generates. */
export function redactCommandLine(options: string): Scrubbed {
  const isShown: IsPartShown = (...part) => isHarmlessPart(...part) || isGeneratedPart(...part);
  return redactOptions(options, (option, word) =>
    STARTS_JSON_OBJECT.test(word) ? redactJson(option, word) : redactValue(option, word, isShown),
  );
}

/** Decides whether to show one of the comma-separated parts of an option's value. */
type IsPartShown = (option: string, part: string, isFirst: boolean) => boolean;

/** Keeps the names of known options, passes their values through `redact`, and hides every other word. */
function redactOptions(args: string, redact: (option: string, word: string) => string): Scrubbed {
  const shown: string[] = [];
  let optionAwaitingValue: string | undefined;
  for (const [word] of args.matchAll(SHELL_WORD)) {
    const name = /^--?([A-Za-z][\w-]*)$/.exec(word)?.[1];
    const isOption = name !== undefined && QEMU_OPTIONS.has(name);
    if (isOption) shown.push(word);
    else shown.push(optionAwaitingValue === undefined ? REDACTED : redact(optionAwaitingValue, word));
    optionAwaitingValue = isOption && !SWITCHES.has(name) ? name : undefined;
  }
  const text = mergeMarkers(shown).join(' ');
  const redacted = text.split(REDACTED).length - 1;
  // Joining the words changes the spacing, which no marker would show.
  return { text: redacted === 0 ? args : text, redacted };
}

/** Matches a string in JSON. Captures its key if it has one, its content, and the colon after it if it is itself a key. */
const JSON_STRING = /(?:"([\w.-]{1,80})": ?)?"((?:[^"\\]|\\.)*)(?:"(?=(:?))|\\?$)/gs;

const CEPH_AUTH_MODE = /^(?:cephx|none)$/;

/** Hides the strings in an option's JSON value, except for keys and the kinds of values that Proxmox generates. */
function redactJson(option: string, word: string): string {
  return word.replace(JSON_STRING, (whole, key: string | undefined, value: string, colon: string | undefined) => {
    if (key === undefined) return colon === ':' || CEPH_AUTH_MODE.test(value) ? whole : `"${REDACTED}"`;
    return isGeneratedValue(option, key, value) ? whole : `"${key}":"${REDACTED}"`;
  });
}

const QUOTED_WORD = /^(["'])([^"']*)\1$/;

function redactValue(option: string, word: string, isShown: IsPartShown): string {
  // A doubled comma belongs to a value, so the parts can't be told apart by splitting.
  if (word.includes(',,')) return REDACTED;
  const [, quote = '', value = word] = QUOTED_WORD.exec(word) ?? [];
  const shown: string[] = [];
  for (const [index, part] of value.split(',').entries()) {
    shown.push(isShown(option, part, index === 0) ? part : (NAMED_KEY.exec(part)?.[0] ?? '') + REDACTED);
    // Drop the remaining parts after a quote, because they may still be inside it.
    if (/["'\\]/.test(part)) break;
  }
  const text = mergeMarkers(shown).join();
  return text === REDACTED ? text : quote + text + quote;
}

/** Replaces each run of `[redacted]` with a single one. */
function mergeMarkers(pieces: readonly string[]): readonly string[] {
  return pieces.filter((piece, index) => piece !== REDACTED || pieces[index - 1] !== REDACTED);
}
