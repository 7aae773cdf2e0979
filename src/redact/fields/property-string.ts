import { REDACTED } from '../marker.ts';
import { isWorkingDirectory } from '../working-directory.ts';
import { isSecretName } from './secret-names.ts';

/** Matches one `name=value` pair in a property string. Separators inside quotes belong to the value. */
const PROPERTY = /(^|[,;&\s\0])(\\?["']?)([A-Za-z][\w.-]{0,119})=("[^"]*"|'[^']*'|[^,;&\s\0"']*)/g;

/** Matches mount options that take no value. Any other bare word after a redacted value is treated as part of that value. */
const MOUNT_FLAGS =
  /^(?:soft|hard|ro|rw|a?sync|noatime|nodiratime|relatime|nolock|lock|no?exec|exec|nosuid|suid|nodev|dev|bg|fg|intr|nointr|tcp|udp|seal|sign|nounix|noserverino|serverino|nobrl|mfsymlinks|forceuid|forcegid|noperm|cruid|guest|persistenthandles|resilienthandles|ac|noac|cto|nocto|acl|noacl|_netdev|nofail|auto|noauto|users?|defaults|discard)$/;

/** Whether a value is empty or boolean. Such values are never secret, whatever the field is called. */
export function isFlag(value: string): boolean {
  return /^(?:|0|1|true|false|yes|no|on|off|none)$/i.test(value.trim());
}

/** Matches what may still belong to a value: text after a quote, or a separator and a word without `=`, which is captured. */
const VALUE_CONTINUATION = /^(?:["'][^,;&\s\0]*|[,;&]([^,;&\s\0=]+))(?=[,;&\s\0]|$)/;
const MAX_LOOKAHEAD_CHARS = 1024;

/**
 * Redacts the secret values in a property string (`a=b,c=d`, also separated by `;`, spaces or NULs): `vers=3,password=x,soft`
 * becomes `vers=3,password=[redacted],soft`.
 * @param isSecret decides which properties are secret; defaults to the generic name check
 */
export function redactPropertyString(
  text: string,
  isSecret: (name: string, value: string) => boolean = isSecretName,
): { text: string; redacted: number } {
  if (!text.includes('=')) return { text, redacted: 0 };
  let redacted = 0;
  let out = '';
  let position = 0;
  for (const match of text.matchAll(PROPERTY)) {
    const [whole, separator = '', quote = '', name = '', value = ''] = match;
    if (match.index < position || isFlag(value) || value.startsWith(REDACTED) || !isSecret(name, value)) continue;
    const nameAt = match.index + separator.length + quote.length;
    if (isWorkingDirectory(text, nameAt)) continue;
    out += text.slice(position, nameAt + name.length + 1) + REDACTED;
    position = findEndOfSecret(text, match.index + whole.length);
    redacted += 1;
  }
  return { text: out + text.slice(position), redacted };
}

/** Extends a secret value up to the next `name=` or known flag, because the secret may contain a comma or a quote. */
function findEndOfSecret(text: string, valueEnd: number): number {
  let end = valueEnd;
  for (;;) {
    const continuation = VALUE_CONTINUATION.exec(text.slice(end, end + MAX_LOOKAHEAD_CHARS));
    if (continuation === null || MOUNT_FLAGS.test(continuation[1] ?? '')) return end;
    end += continuation[0].length;
  }
}
