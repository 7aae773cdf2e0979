/**
 * Finds the settings that this program doesn't recognise in a rule, such as an HA rule or a backup job. A later release can
 * add a key or a value that reverses a rule's meaning, so a rule that has one is not evaluated.
 */

import { lineOf } from '../../answer/shown-text.ts';
import { shortList } from '../../answer/units.ts';
import { byText, type Raw, textOf } from '../../api/lenient.ts';

export interface KnownSettings {
  /** The keys that can have any value. */
  readonly keys: readonly string[];
  /** The keys that have a fixed set of values, with those values. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

const COMMON_KEYS: readonly string[] = ['comment', 'digest', 'errors'];
const MAX_SETTING_CHARS = 60;
const MAX_LISTED_SETTINGS = 3;

/**
 * Returns `key` for each unknown key, and `key=value` for each unknown value of a known key. An unknown key's value is left
 * out, because it could be a secret.
 */
export function unknownSettings(row: Raw, { keys, choices = {} }: KnownSettings): readonly string[] {
  const unknown = Object.entries(row).flatMap(([key, value]) => {
    const isSet = (value ?? '') !== '';
    if (!isSet || keys.includes(key) || COMMON_KEYS.includes(key)) return [];
    const text = textOf(value);
    if (text === undefined || !Object.hasOwn(choices, key)) return [key];
    return choices[key]?.includes(text) ? [] : [`${key}=${text}`];
  });
  return unknown.map((setting) => lineOf(setting, MAX_SETTING_CHARS)).sort(byText);
}

/** @param rule such as `HA rule web` */
export function unknownText(rule: string, unknown: readonly string[]): string {
  return `${rule} has ${unknown.length === 1 ? 'a setting' : 'settings'} unknown to this server (${shortList(unknown, MAX_LISTED_SETTINGS)})`;
}
