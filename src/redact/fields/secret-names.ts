/**
 * Decides from a field's name whether it holds a secret. Splits the name at `-`, `_`, `.`, `/`, spaces and camelCase boundaries,
 * then compares whole words and suffixes, so that `keyboard`, `keep-last`, `keyctl`, `secauth`, `tokenid` and `pre-enrolled-keys`
 * don't match.
 */

const wordSet = (text: string): ReadonlySet<string> => new Set(text.split(' '));

/** Suffixes that mark a compound name as a secret, as in `cipassword`, `truenas_adminpassword`, `clientsecret` or `apitoken`. */
const SECRET_ENDING = /(?:passwords?|passwd|passphrase|passwort|kennwort|secrets?|token|credentials?|apikeys?|pass|pw)$/;

/** Harmless words that happen to end in one of the secret suffixes. */
const HARMLESS_ENDINGS = wordSet('bypass compass encompass trespass overpass underpass');

/** Other words that indicate a secret on their own. */
const SECRET_WORDS = wordSet('passcode pwd psk creds keyring authorization cookie bearer jwt');

/** Words that make `<word> key` a secret: `api_key`, `client-key`, `secretKey`, `preshared-key`. */
const KEY_QUALIFIERS = wordSet(
  'api private priv client secret access auth authentication encryption enc shared preshared master signing ssl tls wep wpa wireless crypt account session service',
);

const KEY_ENDING = /^(?:api|private|client|secret|access|auth|encryption|preshared|shared|master|signing)keys?$/;

/**
 * A name that ends in one of these words refers to a secret's metadata, not to the secret itself (`token-id`, `password-reset`,
 * `secret_expire`, `keystone_password_path`).
 */
const METADATA_WORDS = wordSet(
  'id ids name type kind expire expires expiry expiration expired ttl count length locked enable enabled disabled required policy reset change changed age bits size format fingerprint file path script command algorithm method hint present set auth',
);

/** Splits a name into lower-case words and strips trailing digits (`wireless-key1`, `password2`). */
export function wordsOf(name: string): string[] {
  return name
    .replace(/([a-z0-9])([A-Z])/g, '$1 $2')
    .replace(/([A-Z])([A-Z][a-z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .map((word) => word.replace(/(?<!\d)\d+$/, ''))
    .filter((word) => word !== '');
}

function isSecretWord(word: string): boolean {
  if (SECRET_WORDS.has(word) || KEY_ENDING.test(word)) return true;
  return SECRET_ENDING.test(word) && !HARMLESS_ENDINGS.has(word);
}

/** Longer strings can't be field names, so they aren't checked. */
const MAX_NAME_LENGTH = 120;

/**
 * Whether a field with this name holds a secret. False for metadata about a secret (`tokenid`, `token-expire`, `password_file`) and
 * for public keys (`public-key`, `master-pubkey`, `fingerprint`).
 */
export function isSecretName(name: string): boolean {
  if (name.length > MAX_NAME_LENGTH) return false;
  const words = wordsOf(name);
  const last = words.at(-1);
  if (last === undefined) return false;
  // `secret_id` (AppRole) and `access_key_id` (AWS) are the only names ending in `id` that count as secret.
  const isSecretId = last === 'id' && words.at(-2) === 'secret';
  const isAccessKeyId = last === 'id' && words.at(-2) === 'key' && words.at(-3) === 'access';
  if (isAccessKeyId) return true;
  if (METADATA_WORDS.has(last) && !isSecretId) return false;
  return words.some((word, index) => {
    if (isSecretWord(word)) return true;
    if (word !== 'key' && word !== 'keys') return false;
    const qualifier = words[index - 1];
    return qualifier !== undefined && KEY_QUALIFIERS.has(qualifier);
  });
}
