import type { Parsed } from './parsed.ts';
import { PROXMOX_VE, type ProductSettings } from './products.ts';

/** Token secrets are UUIDs. */
const SECRET = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;
/** Captures the name in `name@realm`. Control characters are refused, because messages print the id. */
const USER_ID = /^(\P{Cc}+)@[A-Za-z][A-Za-z0-9._-]{1,31}$/u;

const SECRET_ACCEPTS = 'the UUID that was shown once, when the token was created';

/**
 * Parses a token id, `user@realm!tokenname`. Error messages point out common mistakes but never include the value, because
 * people often paste the secret along with it.
 */
export function parseTokenId(text: string, product: ProductSettings = PROXMOX_VE): Parsed<string> {
  const fault = (what: string): Parsed<string> => ({ fault: { what, accepts: product.tokenIdAccepts } });
  if (/^(?:PVE|PBS)APIToken[= ]/i.test(text)) return fault('contains a whole Authorization header, with the secret');
  if (SECRET.test(text)) return fault('contains a token secret instead of the token id');
  const bang = text.lastIndexOf('!');
  const tokenName = text.slice(bang + 1);
  const separator = /[=:]/.exec(tokenName)?.[0];
  if (separator !== undefined) {
    return fault(`contains "${separator}" after the token name (the secret belongs in its own setting, not after the id)`);
  }
  if (bang === -1)
    return fault(
      text.includes('@') ? 'names a user but no token ("!" is missing)' : 'is not a token id ("@" and "!" are missing)',
    );
  const userId = text.slice(0, bang);
  if (!userId.includes('@')) return fault('has no realm ("@" before "!" is missing)');
  const [, userName = ''] = USER_ID.exec(userId) ?? [];
  if (!product.userName.test(userName) || !product.tokenName.test(tokenName))
    return fault("has a part that is empty or too long, or a character that a token id can't have");
  return { value: text };
}

/** Parses a token secret, in lower or upper case. Error messages reveal only the kind of mistake. */
export function parseTokenSecret(text: string): Parsed<string> {
  if (SECRET.test(text)) return { value: text };
  return { fault: { what: whyNoSecret(text), accepts: SECRET_ACCEPTS } };
}

function whyNoSecret(text: string): string {
  if (text === '') return 'is empty';
  if (/^["'`“„‘]|["'`”“’]$/.test(text)) return 'has quotation marks around the secret';
  if (/[\r\n]/.test(text)) return 'has more than one line';
  if (text.includes('!')) return 'contains more than the secret (the token id belongs in its own setting)';
  return 'is not a token secret (a password does not work here)';
}
