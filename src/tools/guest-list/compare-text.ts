/**
 * Compares one text of a guest, such as a tag or a line of its configuration, with what a condition of `where=` wants.
 *
 *     condition            the guest's text                 result
 *     agent=responding     not responding                   no: `=` compares the whole of a plain text
 *     net0=bridge=vmbr1    bridge=vmbr10,firewall=1         no: `=` compares the whole parts of a line
 *     net0~vmbr1           bridge=vmbr10,firewall=1         yes: `~` finds any piece
 *
 * Both texts are in lower case. `wanted` isn't a regular expression, but a `*` at either end stands for any text.
 */

import { REDACTED } from '../../redact/marker.ts';
import { hasPart, hasValue, withoutWildcards } from '../common/match-settings.ts';
import { type ComparedColumn, isProxmoxSetting } from './compared-columns.ts';
import { formOf } from './value-forms.ts';

/**
 * Decides `~`. In a line such as `bridge=vmbr0,firewall=1,tag=20`, the wanted options may be in any order, and have others
 * between them.
 *
 * Limit: only the options that are written in the line are found, and not a default such as `backup=1`.
 */
export function containsText(text: string, wanted: string, column: ComparedColumn): boolean {
  const bareText = withoutWildcards(wanted);
  if (!holdsOptions(column)) return includesOutsideSecrets(text, bareText);
  const options = bareText.split(',');
  // Each option keeps the commas that it was typed with, so that `vmbr1,tag=20` doesn't find vmbr10.
  const withCommas = options.map((option, at) => `${at > 0 ? ',' : ''}${option}${at < options.length - 1 ? ',' : ''}`);
  // The commas around the line let its first and last options match too.
  const line = options.length > 1 ? `,${text},` : text;
  return withCommas.every((option) => includesOutsideSecrets(line, option));
}

/** Skips the marker `[redacted]`, which stands for a secret, so that `notes~red` doesn't find it. */
function includesOutsideSecrets(text: string, wanted: string): boolean {
  return text.split(REDACTED).some((piece) => piece.includes(wanted));
}

/** Decides `=`. Proxmox's settings, `disks` and `iso` hold lines of the configuration, and the other columns plain text. */
export function isSameText(text: string, wanted: string, column: ComparedColumn): boolean {
  const isLine = isProxmoxSetting(column) || column.name === 'disks' || column.name === 'iso';
  return isLine ? lineEquals(text, wanted, column) : plainTextEquals(text, wanted);
}

function plainTextEquals(text: string, wanted: string): boolean {
  const bareText = withoutWildcards(wanted);
  if (wanted.startsWith('*')) return wanted.endsWith('*') ? text.includes(bareText) : text.endsWith(bareText);
  if (wanted.endsWith('*')) return text.startsWith(bareText);
  return text === wanted;
}

function lineEquals(line: string, wanted: string, column: ComparedColumn): boolean {
  const bareText = withoutWildcards(wanted);
  const hasWildcard = bareText !== wanted;
  if (hasWildcard) return containsText(line, bareText, column);
  const wantedParts = holdsOptions(column) ? wanted.replace(/,$/, '').split(',') : [wanted];
  // One value of a setting may be spelt in another way: `onboot=yes` finds `1`.
  if (wantedParts.length === 1 && isProxmoxSetting(column)) return hasValue(line, { name: column.name, value: wanted });
  return wantedParts.every((part) => hasPart(line, part));
}

/** Whether the column's texts are options separated by commas, as in `bridge=vmbr0,firewall=1`. */
function holdsOptions({ name }: ComparedColumn): boolean {
  return formOf(name) === 'options';
}
