import { REDACTED } from '../marker.ts';

/** Recognises harmless text that appears where a secret might be expected: status words, placeholders, file names and remarks. */

const words = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '));

/** Words that describe a secret without revealing it: its status, how often it is rotated, the login method or where it is kept. */
const STATES = words(
  '0 1 true false yes no on off none null nil undefined empty unset set unknown missing required optional invalid wrong incorrect bad expired',
  'mismatch denied failed failure success ok enabled disabled changed unchanged updated reset rotated removed deleted revoked hidden masked redacted',
  'rejected accepted valid never daily weekly monthly yearly n/a tbd todo option options flag argument parameter authentication encryption mode',
  'sso ldap kerberos saml oidc oauth oauth2 pam radius mfa 2fa totp vpn key keys rsa ecdsa ed25519 истёк истек 已过期',
  'keepass keepassxc bitwarden vaultwarden 1password lastpass passbolt vault wiki tresor ansible',
);

/**
 * Words that start a remark about a password rather than the password itself, as in `in the vault`, `siehe Wiki` or `voir le
 * coffre`.
 */
const SENTENCE_WORDS = words(
  'see is are was were has have be been must should will would may can cannot not no only same as in at on of or and by to for from via per',
  'with without the this that it use uses using ask kept stored set managed handled rotated typed changed expire expires required needed entered',
  'too siehe ist sind wird im am bei beim liegt steht wie nur vom von auf über unter für und oder kein keine nicht laut mit ohne der die das den',
  'voir est dans chez le la les au aux du et ou sur avec sans même demander pas',
  'ver está en el los las por para como sin con mismo pedir consultar vedi nel nella come senza chiedere',
  'zie staat bij het de geen patrz jest viz je см хранится хранятся في محفوظة xem trong lihat 见 見',
);

/** Prefixes of the API's error messages. For example `value must be longer`, `invalid_grant`, `connection refused`. */
const ERROR_MESSAGE =
  /^(?:property is (?:missing|not)|type check\b|value (?:must|may|does|is|can|'[^']*' )|invalid[ _]\w|(?:access|unauthorized|unsupported|expired)_[a-z]+\b|unable to|authentication (?:failed|failure|required|error)|could not|failed to|got timeout|(?:[a-z]{3,16}[ts]ion|access|checksum|command|file|input\/output|log-?in|request) (?:failed|failure|error|denied|refused|mismatch|timed out|not)\b)/i;

/**
 * Dashes, table header separators, ellipses and template variables.
 * For example `:---:`, `<your key>`, `{{ pw }}`, `$DB_PASS`, `%PW%`.
 */
const PLACEHOLDER =
  /^(?::?-+:?|\.\.|…|\[redacted\]|<[\w .-]{1,24}>|\*{3,}|•{3,}|x{3,}|\{\{[^{}]{0,80}\}\}|\$\{?[A-Z_][A-Z0-9_]*\}?|%\w+%)[.,;:!?)\]"'`]*$/i;

/**
 * The file in which a key is kept. Not every path counts: a password or a key in base64 can start with a slash, too.
 * For example `/etc/backup/nas.key`, but not `/k3Jx/9aQ`.
 */
const KEY_FILE = /^\/(?:etc|var|run|root|home|tmp|usr|opt|srv|mnt)\/[\w./-]*(?:keyring|\.(?:key|pem|pw|enc|secret|conf))[,;:)]?$/;

/** Values longer than this are never considered harmless. */
const MAX_LENGTH = 256;
/** How much of a remark is searched for a password. A long line can hold a remark every few words, and would be slow. */
const MAX_REMARK_CHARS = 500;

const TRAILING_PUNCTUATION = /[.,;:!?)\]]{1,8}$/;
/**
 * Matches `see` in `see wiki`, but not in `see4me`. Chinese puts no space after its word for "see", so that counts only if no
 * long number follows in the same clause.
 */
const FIRST_WORD = /^[见見](?![^，。]{0,64}\d{4})|^[\p{L}']+(?=[\s.,;)]|$)/u;

/** Whether a value is safe to show. `restOfLine` starts at the value. */
export function isHarmless(value: string, restOfLine: string = value): boolean {
  if (value === '' || value.startsWith(REDACTED)) return true;
  if (value.length > MAX_LENGTH) return false;
  if (STATES.has(value.replace(TRAILING_PUNCTUATION, '').toLowerCase())) return true;
  if (KEY_FILE.test(value) || PLACEHOLDER.test(value) || PLACEHOLDER.test(restOfLine) || ERROR_MESSAGE.test(restOfLine))
    return true;
  const [firstWord = ''] = FIRST_WORD.exec(restOfLine) ?? [];
  return (
    SENTENCE_WORDS.has(firstWord.toLowerCase()) && !restOfLine.slice(0, MAX_REMARK_CHARS).split(/\s+/).some(looksLikePassword)
  );
}

/**
 * Matches words that contain digits or symbols but aren't passwords: sizes, dates, addresses, versions, paths, host names and
 * options. For example `512mb`, `v1.2-rc1`, `node-12`, `ann@example.com`, `~/keys`, `--force`, `02:00:5e:10:00:01`.
 */
const ORDINARY =
  /^(?:[\d.,:/-]+[a-z%°]{0,4}|v?\d+(?:\.\d+)+\S*|\p{L}+[-_/.]?\d+|(?:[\p{L}\d_-]+[.@])+[\p{L}\d-]+|~?\.{0,2}\/\S*|-\S*|\S*:\/\/\S*|[0-9a-f]{2}(?::[0-9a-f]{2}){3,})$/iu;

/** Matches all but the letters of `("word"),`. */
const SURROUNDING_PUNCTUATION = /^["'`*([«„“]+|["'`*)\].,;:»”“]{1,8}$/g;
const MIN_PASSWORD_CHARS = 5;
/** Matches `kx82ja` or `Winter#`, but not `pve1`. */
const SYMBOL_OR_LETTER_AFTER_DIGIT = /\d[\p{L}_-]*\p{L}|[#$%&+?@^!§]/u;

/** Whether a word looks like a password rather than prose: `kx82ja`, `Winter#2023`; not `pve1`, `2024-05-01`, `DL380`. */
export function looksLikePassword(word: string): boolean {
  const bare = word.replace(SURROUNDING_PUNCTUATION, '');
  if (bare.length < MIN_PASSWORD_CHARS || ORDINARY.test(bare)) return false;
  return SYMBOL_OR_LETTER_AFTER_DIGIT.test(bare) && /\p{L}/u.test(bare);
}
