/** Compares a query such as `cpu=host` or `onboot: no` with a guest's settings. */

import { propertiesOf, sizeOf } from '../../api/lenient.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

/** A setting that is searched for, in lower case. An empty value matches any value. */
export interface Setting {
  readonly name: string;
  readonly value: string;
}

/** The settings that the inventory has, so that no configuration needs to be read for them. */
export const INVENTORY_SETTINGS = new Map<string, (guest: Guest) => string | readonly string[] | undefined>([
  ['name', ({ name }) => name],
  ['vmid', ({ vmid }) => String(vmid)],
  ['node', ({ node }) => node],
  ['pool', ({ pool }) => pool],
  ['tag', ({ tags }) => tags],
  ['status', ({ status }) => status],
  ['guest_type', ({ type }) => type],
  ['lock', ({ lock }) => lock],
]);

export function isInventorySetting({ name }: Setting): boolean {
  return INVENTORY_SETTINGS.has(name);
}

/** Maps other names for a setting, such as our own columns', to the name that is compared. */
const SETTING_ALIASES: ReadonlyMap<string, string> = new Map([
  ['cpu_type', 'cpu'],
  ['cputype', 'cpu'],
  ['cpu_limit', 'cpulimit'],
  ['start_on_boot', 'onboot'],
  ['balloon_min', 'balloon'],
  ['dns', 'nameserver'],
  ['gateway', 'gw'],
  ['gateway6', 'gw6'],
  ['notes', 'description'],
  ['hostname', 'name'],
  ['tags', 'tag'],
]);

/** Matches `cpu=host` and `cpu: host`. A colon needs a space after it, or the text is a volume, such as `local:iso`. */
const ASSIGNMENT = /^([a-z][\w.-]*)\s*(?:=|:\s|:$)\s*(.*)$/;
/** Matches `--cpu host`. */
const COMMAND_LINE_OPTION = /^--([a-z]\w*)[\s=]+(.+)$/;
const QUOTED = /^(["'])(.*)\1$/;

export function parseSetting(text: string): Setting | undefined {
  const [, name, value = ''] = ASSIGNMENT.exec(text) ?? COMMAND_LINE_OPTION.exec(text) ?? [];
  if (name === undefined) return undefined;
  if (name === 'type' && (value === 'qemu' || value === 'lxc')) return { name: 'guest_type', value };
  return { name: SETTING_ALIASES.get(name) ?? name, value: value.replace(QUOTED, '$2') };
}

/** One line of a configuration. `isDefault` marks a value that applies because there is no such line. */
export interface SettingLine {
  readonly key: string;
  readonly value: string;
  readonly isDefault?: boolean;
}

/** Returns the line's whole value if `name` is its key, and otherwise its option of that name, such as `bridge` in `net0`. */
export function valueNamed(name: string, { key, value }: SettingLine, config: GuestConfig): string | undefined {
  if (isKey(name, key)) return value;
  const nic = config.nics.find((device) => device.key === key);
  const disk = config.disks.find((device) => device.key === key);
  const parsedOptions = new Map(
    Object.entries({
      model: nic?.model,
      firewall: nic?.firewall,
      storage: disk?.storage,
      volume: disk?.volume,
      backup: disk?.backup,
    }),
  );
  return parsedOptions.get(name)?.toString() ?? propertiesOf(value).get(name);
}

/** Whether `name` refers to this key. `net` stands for `net0`, `net1` and so on. */
export function isKey(name: string, key: string): boolean {
  return name === key || name === key.replace(/\d+$/, '');
}

const SETTINGS_IN_MIB: ReadonlySet<string> = new Set(['memory', 'balloon', 'swap']);
/** The option that holds a setting's main value: the unnamed one, or one as in `agent: enabled=1`. */
const MAIN_OPTIONS = ['', 'enabled', 'current', 'order'];

/**
 * Whether a guest's value matches the wanted one, as a wildcard, a size, a number or text. A value must match in whole
 * parts, so that `bridge=vmbr1` doesn't find vmbr10, nor `agent=1` an option of a disabled agent.
 */
export function hasValue(actual: string, { name, value: wanted }: Setting): boolean {
  const value = actual.toLowerCase();
  if (wanted === '' || wanted.endsWith('*')) return value.includes(withoutWildcards(wanted));
  if (isSizeWithUnit(wanted)) return bytesOf(wanted) === bytesOfSetting(name, value);
  if (/^\d+$/.test(booleanToDigit(wanted))) return booleanToDigit(mainValueOf(value)) === booleanToDigit(wanted);
  // A machine type can carry a version, as in pc-q35-8.1, and `pc` alone is i440fx.
  if (name === 'machine' && /^(?:q35|i440fx)$/.test(wanted)) return value.replace(/^pc(?:,|$)/, 'i440fx').includes(wanted);
  return hasPart(value, wanted);
}

/** Whether the text has this part between separators. */
export function hasPart(text: string, part: string): boolean {
  const spaceSeparated = (words: string): string => ` ${words.replace(/[\s,;:=/.]+/g, ' ').trim()} `;
  return spaceSeparated(text).includes(spaceSeparated(part));
}

/** Removes a `*` at either end. */
export function withoutWildcards(wanted: string): string {
  return wanted.replace(/^\*|\*$/g, '');
}

/** Returns a setting's value without its further options: `1` for `enabled=1,fstrim_cloned_disks=1`. */
export function mainValueOf(value: string): string {
  const options = propertiesOf(value);
  return MAIN_OPTIONS.map((key) => options.get(key)).find((part) => part !== undefined) ?? '';
}

export function bytesOfSetting(name: string, value: string): number | undefined {
  return bytesOf(`${mainValueOf(value)}${SETTINGS_IN_MIB.has(name) ? 'm' : ''}`);
}

/** True for `4g`, `512 mb` or `1.5 tib`. */
export function isSizeWithUnit(text: string): boolean {
  return /^[\d.]+ ?[kmgt]i?b?$/.test(text);
}

export function booleanToDigit(value: string): string {
  if (/^(?:yes|on|true|enabled)$/.test(value)) return '1';
  return /^(?:no|off|false|disabled)$/.test(value) ? '0' : value;
}

export function bytesOf(size: string): number | undefined {
  return sizeOf(size.replace(/ |i?b$/g, '').toUpperCase());
}
