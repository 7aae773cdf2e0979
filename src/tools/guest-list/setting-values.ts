/**
 * Makes the values of those columns of `list_guests` that show one setting of a guest. For VM 100, `bios` is `not set (default:
 * seabios)`. A condition finds such a value (`byDefault`) both as the default and as "not set".
 *
 * A value has the `cell` that is shown, and what a condition of `where=` searches: its `items`, and perhaps `lines`, the full
 * texts behind them. `UNSET` means that the guest hasn't set it, and `NOT_APPLICABLE` that it can't have it.
 */

import { propertiesOf } from '../../api/lenient.ts';
import { defaultCpuType, defaultValues } from '../../pve/guests/config-defaults.ts';
import { type GuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { REDACTED } from '../../redact/marker.ts';
import { oneLine, repairMojibake } from '../../redact/plain-text.ts';
import { scrubSearchedNotes } from '../../redact/text/scrub-text.ts';
import { isKey, type SettingLine } from '../common/match-settings.ts';
import { MAX_NOTES_CHARS, shortNotes, withoutHtml } from '../guests/short-notes.ts';
import { byDefault, type GuestFacts, type GuestValue, known, NOT_APPLICABLE, NOT_SET, UNSET } from './guest-value.ts';

/**
 * Returns a setting's value or default. A name for a family of keys, such as `hostpci` or `lxc.mount`, lists them all:
 * `hostpci0: 0000:01:00.0,pcie=1; hostpci1: mapping=gpu-a`.
 */
export function settingOf(config: GuestConfig, name: string): GuestValue {
  const defaultIfUnset = defaultValues(config).get(name);
  if (defaultIfUnset !== undefined) return byDefault(defaultIfUnset, `${NOT_SET} (default: ${defaultIfUnset})`);
  const lines = linesOf(config, name);
  if (lines.length === 0) return UNSET;
  const shownLines = lines.map(({ key, value }) => (key === name ? value : `${key}: ${value}`));
  const cell = (name === 'sshkeys' ? shownLines : shownLines.toSorted()).join('; ');
  // LXC's own manual writes its lines with `=`, so a condition finds them in that spelling too.
  const lxcLines = name.startsWith('lxc') ? lines.flatMap(({ key, value }) => [`${key}=${value}`, `${key} = ${value}`]) : [];
  return { cell, items: lines.map(({ value }) => value), lines: [...shownLines, ...lxcLines] };
}

/** Returns the configuration's line with this key, or else the lines of the family of that name. */
function linesOf({ values, rawLines, sshKeys }: GuestConfig, name: string): readonly SettingLine[] {
  if (name === 'sshkeys') return sshKeys.map((key) => ({ key: name, value: key.comment ?? key.fingerprint ?? key.type }));
  const ownValue = values.get(name);
  if (ownValue !== undefined) return [{ key: name, value: ownValue }];
  const numberedLines = [...values].map(([key, value]) => ({ key, value })).filter(({ key }) => isKey(name, key));
  // For `lxc.mount`, these are lines such as `lxc.mount.entry`.
  const lxcLines = rawLines.filter(({ key }) => `${key}.`.startsWith(`${name}.`));
  return [...numberedLines, ...lxcLines];
}

export function cpuTypeOf(config: GuestConfig): GuestValue {
  const defaultIfUnset = defaultCpuType(config);
  if (defaultIfUnset !== undefined) return byDefault(defaultIfUnset, `${defaultIfUnset} (default)`);
  const setting = config.values.get('cpu');
  if (setting === undefined) return NOT_APPLICABLE;
  const cell = setting.replace(/^cputype=/, '');
  return { cell, items: [propertiesOf(setting, 'cputype').get('cputype')], lines: [cell] };
}

export function vcpusOf(config: GuestConfig): GuestValue {
  const setting = config.values.get('vcpus');
  if (setting !== undefined) return known(setting);
  const { cpus } = summarizeConfig(config);
  return byDefault(cpus, `${cpus ?? 'all'} (default)`);
}

/**
 * A condition searches the notes' words, and also their HTML. It leaves out the HTML if the words hide a secret: some secrets are
 * recognised only once the HTML around them is gone, so the full notes may still have them.
 */
export function notesOf({ notes }: GuestConfig, { showsNotes }: GuestFacts): GuestValue {
  if (notes === undefined) return UNSET;
  const words = oneLine(scrubSearchedNotes(repairMojibake(withoutHtml(notes))).text, MAX_NOTES_CHARS);
  const searched = { ...known(words), lines: words.includes(REDACTED) ? [] : [notes] };
  const cell = showsNotes === true ? shortNotes(notes) : undefined;
  return cell === words ? searched : { ...known(cell ?? 'not shown'), withheld: searched };
}
