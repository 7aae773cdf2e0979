/** Reads lists whose items are separated by commas or spaces. PowerShell hands a bare `a,b` to npm's launcher as `a b`. */

import { resolveValue, VALUE_SYNONYMS } from './synonyms.ts';

/** Whether a text is one field's name, as `mem used` is in list_guests. */
export type FieldTest = (text: string) => boolean;

/** Matches `100`, `qemu/100` or `ct:101`. */
const GUEST_ID = /^(?:(?:qemu|lxc|vm|ct)[/:])?\d+$/i;

/** Matches a comma beside a quote, another comma, an end of the text, or the filler `all`. */
const COMMA_OUTSIDE_CONDITIONS = /(?<=^|^all|['",]),|,(?= ?(?:$|all$|['",]))/;

/** `where=` keeps most commas, since only its own syntax can tell whether `net0~bridge=vmbr0,tag=20` is one condition or two. */
export function splitAtCommas(parameter: string, text: string): readonly string[] {
  const list = text.replace(/^\[(.*)\]$/s, '$1');
  return list.split(parameter === 'where' ? COMMA_OUTSIDE_CONDITIONS : ',').map((item) => item.trim());
}

export function splitAtSpaces(text: string): readonly string[] {
  return text.trim().split(/\s+/);
}

/** True for `100 101`, but not for a guest's label, such as `100 web-01`. */
export function hasOnlyIds(text: string): boolean {
  return splitAtSpaces(text).every((word) => GUEST_ID.test(word));
}

/**
 * Whether a text in a list is one item, whatever spaces it has.
 *
 * @param choices the values that the parameter's schema lists, if any
 */
export function isOneItem(parameter: string, text: string, choices: readonly string[], isField?: FieldTest): boolean {
  switch (parameter) {
    case 'where':
      // Conditions have their own syntax, which takes spaces too.
      return true;
    case 'vmid':
      return !hasOnlyIds(text);
    case 'fields':
      return isField?.(text) === true;
    case 'series':
      return resolveValue(text, Object.keys(VALUE_SYNONYMS)) !== undefined;
    default:
      return resolveValue(text, choices) !== undefined;
  }
}
