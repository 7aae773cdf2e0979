/** Tells generated text (tokens, keys, digests) from words and names. Whether it is a secret depends on where it stands. */

export const UUID = /^[0-9a-f]{8}-(?:[0-9a-f]{4}-){3}[0-9a-f]{12}$/i;

/** The pairs of consonants that are common in words. */
const COMMON_CONSONANT_PAIRS: ReadonlySet<string> = new Set(
  (
    'bl br bs ch ck cl cr cs ct dd dg dr ds ff fl fr fs ft gg gh gl gn gr gs ht kn ks ld lf ll lp ls lt lv mb mm mp ms nc nd nf ng ' +
    'nk nl nn ns nt nv ph pl pp pr ps pt rb rc rd rf rg rk rl rm rn rp rr rs rt rv sc sh sk sl sm sn sp ss st sw tc th tl tr ts tt ' +
    'tw wh wn wr ws xp xt'
  ).split(' '),
);

/** A change between letters and digits, or a capital inside a word. */
const CHANGE = /\d\D|\D\d|[a-z][A-Z]/;
const CONSONANTS = /[b-df-hj-np-tv-xz]{2}/;

/** Whether two neighbouring characters are rare in words: `k7`, `aB`, `qz`. */
function isOddPair(pair: string): boolean {
  const lower = pair.toLowerCase();
  return CHANGE.test(pair) || (CONSONANTS.test(lower) && !COMMON_CONSONANT_PAIRS.has(lower));
}

/** How much of a long word is examined. */
const SAMPLE_CHARS = 128;

function alphanumericRuns(word: string): readonly string[] {
  return word.slice(0, SAMPLE_CHARS).match(/[A-Za-z0-9]+/g) ?? [];
}

/** The share of neighbouring characters that are rare in words: about 0.7 in a token, and under 0.2 in prose. */
function oddShare(runs: readonly string[]): number {
  let odd = 0;
  let pairs = 0;
  for (const run of runs) {
    for (let at = 1; at < run.length; at += 1) {
      pairs += 1;
      if (isOddPair(run.slice(at - 1, at + 1))) odd += 1;
    }
  }
  return pairs === 0 ? 0 : odd / pairs;
}

/** Matches hexadecimal text that has both a letter and a digit. */
const HEX = /^(?=\d*[a-f])(?=[a-f]*\d)[\da-f]+$/i;

/** Names that mix letters and digits as a token does: devices, addresses in memory and versions. */
const TECHNICAL = /^(?:(?:en|wl)[opsx]\w+|(?:nvme|tap|veth|fwbr|fwln|fwpr|mmcblk)\d\w+|0x\w+|v\d+(?:alpha|beta)\d*)$/;

const MIN_RANDOM_ODD_SHARE = 0.4;

/**
 * Whether a word, or a part of it, looks generated. Digests, UUIDs and serial numbers do, too.
 * @param minChars the fewest letters and digits in a row that count
 */
export function looksRandom(word: string, minChars = 8): boolean {
  const isRandom = (run: string): boolean => HEX.test(run) || (oddShare([run]) >= MIN_RANDOM_ODD_SHARE && !TECHNICAL.test(run));
  return UUID.test(word) || alphanumericRuns(word).some((run) => run.length >= minChars && isRandom(run));
}

/** A guest's disk, which may be followed by a snapshot's name. */
const VOLUME = /^(?:vm|base|subvol|basevol)-\d+-/;

/** LVM's UUIDs, the names of disks and labelled digests: the common identifiers that look like tokens. */
const IDENTIFIER = /^(?:\w{6}(?:-\w{4}){5}-\w{6}$|(?:ata|nvme|scsi|usb|wwn|dm|lvm|LVM|CRYPT|mpath|sha\d+)-)/;

function shareOf(characters: RegExp, word: string): number {
  return (word.match(characters)?.length ?? 0) / word.length;
}

const MIN_SHARE_OF_EACH_CASE = 0.12;
/** The share of letters beyond `f` that sets a lower-case token apart from a digest. */
const MIN_NON_HEX_SHARE = 0.25;
const LONG_TOKEN_CHARS = 32;

/**
 * Whether the whole word looks like a token in base64 or a similar alphabet. Digests, UUIDs and serial numbers don't: they have
 * letters of one case only.
 */
export function looksLikeToken(word: string, minChars: number): boolean {
  if (word.length < minChars || IDENTIFIER.test(word)) return false;
  const sample = word.slice(0, SAMPLE_CHARS);
  const hasBothCases = shareOf(/[a-z]/g, sample) >= MIN_SHARE_OF_EACH_CASE && shareOf(/[A-Z]/g, sample) >= MIN_SHARE_OF_EACH_CASE;
  const isBase36 = /^[a-z\d]{24,}$/.test(sample) && shareOf(/[g-z]/g, sample) >= MIN_NON_HEX_SHARE;
  const minOddShare = sample.length >= LONG_TOKEN_CHARS ? 0.42 : 0.48;
  return (hasBothCases || isBase36) && oddShare(alphanumericRuns(sample)) >= minOddShare;
}

/**
 * Matches arguments that have symbols and digits without being passwords: paths, variables, redirections, date formats,
 * globs and token ids.
 */
const SHELL_SYNTAX = /[/\s<>|]|^[$+%-]|\$[({]|\*(?:$|[.-])|[.-]\*|%\w.*%\w|@[\w.-]+!/;

const MIN_PASSWORD_CHARS = 8;
const MAX_PASSWORD_CHARS = 64;
/** Matches `P@ssw0rd`, but not a mail address. */
const AT_SIGN_WITHOUT_DOT = /^[^.]*@[^.]*$/;

/** Whether an argument of a command looks like a password that somebody chose: `Autumn2025!`, `P@ssw0rd`. */
export function looksLikeChosenPassword(word: string): boolean {
  if (word.length < MIN_PASSWORD_CHARS || word.length > MAX_PASSWORD_CHARS || SHELL_SYNTAX.test(word) || VOLUME.test(word))
    return false;
  const hasSymbol = /[!#$%&*?^]/.test(word) || (AT_SIGN_WITHOUT_DOT.test(word) && /[A-Z]/.test(word));
  return hasSymbol && /[a-z]{2}/i.test(word) && /\d/.test(word);
}
