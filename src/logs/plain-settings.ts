/** Keeps the values of those settings in a line that the redaction knows to be harmless. */

import { isPlainSetting } from '../redact/fields/endpoint-rules.ts';

/** Proxmox itself leaves out a new cloud-init password. */
const SETTING = /(?<= )-(?!cipassword <hidden>)-?([\w.-]+)/g;

/** The schema's reasons, up to where they repeat the value. */
const REASON =
  /^(?::| -) (?:(?:unexpected|duplicate) property|unknown setting|type check \('\w+'\) failed|value (?:may|must|does) [\w ]+$)/;

/**
 * Ends at the first setting that isn't plain, because after it, names can't be told from words in its value.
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
