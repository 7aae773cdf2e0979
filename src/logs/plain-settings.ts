/**
 * Decides how much of a log line about settings can be quoted. Only the values of plain settings can: those that the
 * redaction knows to hold neither a secret nor free text.
 */

import { isPlainSetting } from '../redact/fields/endpoint-rules.ts';

/** Matches a setting's name, such as `-memory`. Skips `-cipassword <hidden>`, where Proxmox has left the value out itself. */
const SETTING = /(?<= )-(?!cipassword <hidden>)-?([\w.-]+)/g;

/** Matches the reason why the API's schema rejects a value, up to where it repeats that value. */
const REASON =
  /^(?::| -) (?:(?:unexpected|duplicate) property|unknown setting|type check \('\w+'\) failed|value (?:may|must|does) [\w ]+$)/;

/**
 * Cuts a list of changes after the name of the first setting that isn't plain. Beyond it, names can't be told from words in
 * its value.
 *
 * @param changes as in `update VM 100: -memory 512 -description …`, after the colon
 */
export function quotableChanges(changes: string): string {
  const firstSensitive = [...changes.matchAll(SETTING)].find(([, name = '']) => !isPlainSetting(name));
  return firstSensitive === undefined ? changes : `${changes.slice(0, firstSensitive.index)}${firstSensitive[0]} …`;
}

/** @param reason why a setting's value was rejected, with what separates it from the name */
export function quotableReason(setting: string, reason: string): string {
  if (isPlainSetting(setting)) return reason;
  const start = REASON.exec(reason)?.[0] ?? '';
  return start === reason ? reason : `${start} …`;
}
