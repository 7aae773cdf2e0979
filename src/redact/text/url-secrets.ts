import { decodePercent } from '../encodings.ts';
import { isSecretName } from '../fields/secret-names.ts';
import { applyScrubbers, hideMatches } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';

/** A URL inside any text: the scheme, then everything up to a space, quote or angle bracket. */
const URL_PATTERN = /([A-Za-z][A-Za-z0-9+.-]{0,30}:\/\/)([^\s"'`<>\0]+)/g;

/** Matches `scheme://user:password@`, even if the password contains quotes or slashes. A port isn't mistaken for a password. */
const USER_AND_PASSWORD = /(\w:\/\/)([^\s@/"'`<>[\]:]{0,128}:(?!\d{1,5}(?:\D|$))[^\s@]{1,256})@/g;

/** Query parameters that hold a secret although {@link isSecretName} doesn't match their name. */
const SECRET_PARAMETERS =
  /^(?:key|sig|signature|auth|code|hash|ticket|vncticket|session|sid|jwt|otp|pin|pw|user:?pass|x-(?:amz|goog)-(?:signature|credential|security-token)|awsaccesskeyid|pveauthcookie)$/i;

export function isSecretParameter(name: string): boolean {
  const plainName = decodePercent(name);
  return SECRET_PARAMETERS.test(plainName) || isSecretName(plainName);
}

/** Matches `name=value` in a query or a fragment. */
const PARAMETER = /(?<![^&;=?#])([^&;=?#]+)=([^&;#]*)/g;

function scrubParameters(query: string): Scrubbed {
  let redacted = 0;
  const text = query.replace(PARAMETER, (pair, name: string, value: string) => {
    if (value === '' || value.startsWith(REDACTED) || !isSecretParameter(name)) return pair;
    redacted += 1;
    return `${name}=${REDACTED}`;
  });
  return { text, redacted };
}

/** Webhooks whose path is the credential. */
const SECRET_PATHS: readonly RegExp[] = [
  /^(hooks\.slack\.com\/(?:services|workflows)\/).+/i,
  /^((?:[\w-]+\.)?discord(?:app)?\.com\/api\/(?:v\d+\/)?webhooks\/\d+\/).+/i,
  /^(api\.telegram\.org\/(?:file\/)?bot)[^/?#]+/i,
  /^([\w.-]*\.webhook\.office\.com\/webhook[^/]*\/).+/i,
];

/** Matches the userinfo (including the `@`) in a URL whose scheme has been stripped. */
const USER_INFO = /^[^/?#]*@/;

/**
 * Removes userinfo (`http://user:password@host`), secret query parameters and secret webhook paths from every URL in `text`. A bare
 * user name is kept for schemes where it isn't a credential (`ssh://root@host`).
 */
export function scrubUrls(text: string): Scrubbed {
  if (!text.includes('://')) return { text, redacted: 0 };
  let redacted = 0;
  const withoutPasswords = text.replace(USER_AND_PASSWORD, (_match, scheme: string) => {
    redacted += 1;
    return `${scheme}${REDACTED}@`;
  });
  const out = withoutPasswords.replace(URL_PATTERN, (_url, scheme: string, afterScheme: string) => {
    const result = scrubAfterScheme(scheme, afterScheme);
    redacted += result.redacted;
    return scheme + result.text;
  });
  return { text: out, redacted };
}

function scrubAfterScheme(scheme: string, afterScheme: string): Scrubbed {
  const userInfo = USER_INFO.exec(afterScheme)?.[0];
  if (userInfo === undefined || !isSecretUserInfo(userInfo, scheme)) return scrubPathAndQuery(afterScheme);
  const { text, redacted } = scrubPathAndQuery(afterScheme.slice(userInfo.length));
  // If the password contains an `@`, `scrubUrls` has hidden and counted its first part already.
  return { text: `${REDACTED}@${text}`, redacted: userInfo.startsWith(REDACTED) ? redacted : redacted + 1 };
}

function scrubPathAndQuery(address: string): Scrubbed {
  const withoutWebhookPath = hideWebhookPath(address);
  let redacted = withoutWebhookPath === address ? 0 : 1;
  const text = withoutWebhookPath.replace(/[?#].*/, (parameters) => {
    const query = scrubParameters(parameters);
    redacted += query.redacted;
    return query.text;
  });
  return { text, redacted };
}

function hideWebhookPath(address: string): string {
  for (const pattern of SECRET_PATHS) {
    const hidden = address.replace(pattern, `$1${REDACTED}`);
    if (hidden !== address) return hidden;
  }
  return address;
}

/** Whether a URL's userinfo, with its `@`, has yet to be hidden. Over HTTP, even a bare user name can be a token. */
function isSecretUserInfo(info: string, scheme: string): boolean {
  if (info === '@' || info === `${REDACTED}@`) return false;
  return /[:%]/.test(info) || /^https?:/i.test(scheme);
}

/**
 * The two login patterns need `//` before `a:b@c` or a port after it. Otherwise it is more likely a volume's snapshot. Samba's
 * programs write `%` for the colon.
 */
const SHARE_LOGIN = /((?<![\w/:])\/\/)[^\s@/:%]{1,128}[:%](?!\d{1,5}\/)[^\s@]{1,256}(?=@)/g;
const PROXY_LOGIN = /(?<![^\s"'(=])[\w.-]{1,64}[:%][^\s@:/]{1,256}(?=@[\w.-]{1,253}:\d{2,5}\b)/g;
const RBD_KEY = /(\brbd:\S{1,512}?:key=)(?!\[redacted)[^\s:,"']+/g;

/** Redacts the credentials in `//user:password@host`, `user:password@host:port` and `rbd:pool/image:key=secret`. */
export function scrubSchemelessUrls(text: string): Scrubbed {
  return applyScrubbers(text, [
    (all) => hideMatches(all, SHARE_LOGIN),
    (all) => hideMatches(all, PROXY_LOGIN),
    (all) => hideMatches(all, RBD_KEY),
  ]);
}
