/** What text a column can hold. A condition with any other text was meant as a pattern or a list, and would mislead. */

import { findField } from '../common/fields.ts';
import { isSizeWithUnit } from '../common/match-settings.ts';
import type { WrittenCondition } from './condition-syntax.ts';
import { isRawSetting } from './guest-cells.ts';
import { GUEST_FIELDS, isInInventory } from './guest-table.ts';
import { NOT_SET } from './guest-value.ts';

/**
 * - `word`: a name, such as `web-01`
 * - `address`: a word with colons, such as `fd00::1`
 * - `phrase`: words or an amount, such as `Debian GNU/Linux 12`
 * - `options`: a line such as `local:vm-100-disk-0,size=8G`
 * - `free`: any text
 */
export type Form = 'word' | 'address' | 'phrase' | 'options' | 'free';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

const COLUMNS_BY_FORM: readonly (readonly [Form, readonly string[]])[] = [
  [
    'word',
    words(`
      name hostname node pool tags ha lock template storages bridge nic_model snapshots firewall
      acpi arch autostart balloon bios bootdisk citype ciupgrade cmode console cpulimit cpuunits hugepages keyboard kvm
      localtime onboot ostype protection reboot scsihw shares sockets swap tablet timezone tty unprivileged`),
  ],
  ['address', words('ip mac gateway')],
  // `cpu=host,flags=+aes` means `cpu_type`.
  ['options', words('disks iso cpu cpu_type')],
  ['free', words('notes args sshkeys entrypoint env ciuser hotplug affinity nameserver searchdomain')],
];

export function formOf(name: string): Form {
  const [listedForm] = COLUMNS_BY_FORM.find(([, names]) => names.includes(name)) ?? [];
  if (listedForm !== undefined) return listedForm;
  if (name.startsWith('lxc')) return 'free';
  return !isInInventory(name) && isRawSetting(name) ? 'options' : 'phrase';
}

const CARD_LINE = /^net\d*$/;
const DISK_LINE = /^(?:disks|iso|rootfs|(?:ide|sata|scsi|virtio|efidisk|tpmstate|mp|unused)\d*)$/;
/** Matches the rest of a card's line up to an option that only a card has, as in `bridge=vmbr0,firewall=1,tag=20`. */
const CARD_OPTIONS =
  /^(?:(?:bridge|firewall|gw6?|hwaddr|ip6?|link_down|mtu|name|queues|rate)=[^\s,]+,)*(?:tag=\d+|type=veth)(?:$|[\s,;&])/i;
/** The options that have a column's name, but belong to the disk before them. */
const DISK_OPTION = /^(?:size|backup)=/i;

/**
 * Whether what follows a bare comma continues the value of a condition on this field, as in `startup=order=1,up=30`.
 *
 * @param rest begins with `nextField`
 */
export function continuesValue(field: string, nextField: string, rest: string): boolean {
  const name = findField(GUEST_FIELDS, field) ?? field;
  if (CARD_LINE.test(name) && CARD_OPTIONS.test(rest)) return true;
  if (DISK_LINE.test(name) && DISK_OPTION.test(rest)) return true;
  if (findField(GUEST_FIELDS, nextField) !== undefined) return false;
  const form = formOf(name);
  return form === 'free' || (form === 'options' && rest.startsWith(`${nextField}=`));
}

/** Pieces of regular expressions and shell patterns: `^app`, `app$`, `\d`, `app?`, `a.+`, `a-.*`, `a*b`, `[0-9]` and `(a|b)`. */
const PATTERNS = [/(?:^|\|)\^/, /\$(?:$|\|)/, /\\/, /\?/, /\.\+/, /(?:^|[|_-])\.\*/, /[^|]\*[^|]/, /\[[^:\]]*\]/, /\([^)]*\|/];

/** For each form, what else it can't hold. */
const IMPOSSIBLE_TEXT: Readonly<Record<Exclude<Form, 'free'>, RegExp>> = {
  word: /[\s,;:^$%(){}<>=~!&]|^\//,
  address: /[\s,;^$%(){}<>=~!&]|^\//,
  phrase: /[,;]/,
  // A comparison, or a comma that something other than an option follows, as in `q35,i440fx`.
  options: /[<>]|,(?![\w-]+=|$)/,
};

/** @param value in lower case, without quotes */
export function canHold(name: string, { operator, value }: WrittenCondition): boolean {
  const form = formOf(name);
  if (form === 'free') return true;
  if (PATTERNS.some((pattern) => pattern.test(value))) return false;
  const isPossible = (text: string): boolean => {
    if (operator.endsWith('~') && endsInExpression(name, text)) return false;
    return text === NOT_SET || isSizeWithUnit(text) || !IMPOSSIBLE_TEXT[form].test(text);
  };
  return value.split('|').every(isPossible);
}

/** The columns in which a number ends a name, and is no part of an address or a version. */
const NUMBERED_NAMES = words('name hostname node disks');

/** `~` needs no wildcard, so `name~web1.*` is a regular expression. An address or a version, as in `kernel~6.8.*`, isn't. */
function endsInExpression(name: string, text: string): boolean {
  if (formOf(name) === 'address' || !text.endsWith('.*')) return false;
  return NUMBERED_NAMES.includes(name) || !/\d\.\*$/.test(text);
}
