/** What the name before a value in a log says about that value. */

import { isSecretName, wordsOf } from '../fields/secret-names.ts';

/**
 * - `secret`: the value is a secret, whatever it looks like (`password`)
 * - `suspect`: the value is a secret if it is in a variable or a header, or looks generated (`key`, `session`)
 * - `identifier`: the value may look generated, but isn't secret (`digest`, `serial`)
 */
type Meaning = 'secret' | 'suspect' | 'identifier' | 'unknown';

const SUSPECT_ENDING =
  /(?:keys?|auth|^pin|priv|seed|sig|signature|hmac|ticket|csrf|topic|otp|chap|session|sess(?:ion)?id|^sid|passcommand)$/;

/** Words that make an id suspect, as in `HC_UUID`: the id of a monitor or a webhook is its only credential. */
const MONITOR_OR_WEBHOOK = /^(?:hc|healthchecks?|check|ping|push|(?:web)?hook|heartbeat|kuma|snitch|cronitor)$/;

const IDENTIFIER_ENDING = new RegExp(
  '(?:ids?|digest|sums?|hash|fingerprint|serial|nqn|iqn|etag|nonce|^(?:sha|md|fp|fpr|sn|wwn|pv|vg|lv|commit|rev|revision|version|' +
    'peer|txt|path|file|dir|dev|device|disk|volume|pool|snap|snapshot|chunk|container|image|host|hostname|expected|actual))$',
);

/** A key after one of these words is public, only named, or no secret at all. */
const HARMLESS_KEY_QUALIFIER = /^(?:public|pub|host|gpg|pgp|kernel|missing|ssh|sort|cache|primary|config)$/;

export function mayNameSecret(name: string): boolean {
  return ['secret', 'suspect'].includes(classifyValueName(name));
}

export function classifyValueName(name: string): Meaning {
  const words = wordsOf(name);
  const lastWord = words.at(-1) ?? '';
  if (isSecretName(name)) return 'secret';
  if (lastWord.startsWith('key') && HARMLESS_KEY_QUALIFIER.test(words.at(-2) ?? '')) return 'identifier';
  if (lastWord.endsWith('pubkey')) return 'identifier';
  if (SUSPECT_ENDING.test(lastWord)) return 'suspect';
  if (/^(?:uu)?id$/.test(lastWord) && words.some((word) => MONITOR_OR_WEBHOOK.test(word))) return 'suspect';
  return IDENTIFIER_ENDING.test(lastWord) ? 'identifier' : 'unknown';
}
