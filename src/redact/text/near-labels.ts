/**
 * Hides a word that looks like a password and closely follows a password label, as in `Password for the database: x` or `密码是x`.
 * The words in between aren't read, so this works in every language that has a label.
 */

import { hideSpans, type Span } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { isHarmless } from './harmless.ts';
import { PASSWORD_LABEL, PASSWORD_NAME } from './labels.ts';
import { looksLikeToken, looksRandom } from './looks.ts';

/**
 * Matches a word in Latin or Cyrillic script, without the punctuation around it. Any other script ends the word, because Chinese
 * and Japanese put no spaces around a password.
 */
const WORD = /[\wÀ-žЀ-ӿ!#$%&@^~/\\](?:[!-;=?-~À-žЀ-ӿ§€£]*[\wÀ-žЀ-ӿ!#$%&@^~/\\§€£+=?])?/g;
/** Matches the rest of a password after a `<` or `>`, which end a word. `Xy7$kq<29Lm` has one, but `Winter2024<br>` hasn't. */
const REST_AFTER_BRACKET = /^(?:(?:>|<(?![/!]|[a-z][\w:-]*(?:\/?>| \w+=)))[!-;=?-~]*\w[!#$%&@^]*)*/i;
/** Without a digit, or a symbol as in `My$ecret`, a password can't be told from prose. */
const DIGIT_OR_SYMBOL = /\d|[a-z][!#$%@^]{1,2}[a-z]/i;
const MIN_WORD_CHARS = 6;
const MIN_GENERATED_CHARS = 10;
const MAX_WORD_CHARS = 64;

/** How much of the text on each side of a word is read. The limit keeps the time linear. */
const CONTEXT_CHARS = 80;
/** Matches a label, but not the verb `pass`, the program `passwd`, or a part of `passthrough` or `password-file`. */
const LABEL = `(?!pass |passwd)${PASSWORD_LABEL}(?![a-z_./=-])`;
/** Matches up to 50 characters of one sentence. A value that is already hidden ends them, because the label was for that value. */
const FEW_WORDS = '(?:(?![.!?] |\\[redacted)[^\\n。！？]){0,50}';
/** After a colon, the password can be on the next line, also behind Markdown's emphasis, a bullet or a code fence. */
const COLON_AND_MARKUP = '[:：][\\s*_`>-]{1,12}(?:(?<=```)\\w{1,12}\\s{1,8})?';
const ENDS_NEAR_LABEL = new RegExp(`${LABEL}${FEW_WORDS}(?:${COLON_AND_MARKUP})?$`, 'i');

/** Matches if the next word names an account, as in sshd's `Failed password for ansible100`. */
const ENDS_BEFORE_ACCOUNT = /\bfor (?:user )?["'([]?$/;
/** Matches `database:` in `database:Winter2024`, but not the start of a URL, a drive or a task id. */
const LEADING_NAME = /^[\p{L}()]+:(?=[^/\\:][^:]*$)/u;

/** Matches URLs, absolute paths, task ids, and domains or files such as `db01.example.com` and `Keys2024.kdbx`. */
const LOCATION = /:\/\/|^~?\/|^(?:\\|\w:)\\|^UPID:|^[\w.@+-]+\.[a-z]{2,8}(?:$|[:/])/;

/** Words that have digits or symbols for another reason. */
const ORDINARY_WORDS: readonly RegExp[] = [
  // Relative paths: `Servers/web01`, `CORP\admin2`
  /\\|^[\w.:-]+\/[\w./-]+$/,
  // Accounts in a usual realm, or at an address: `Backup01@pbs`, `root@pam!ci2`, `admin@10.0.0.5`
  /^[A-Za-z][\w.-]+@(?:(?:pam|pve|pbs|ldap|ad|[A-Z]+)(?:![\w-]+)?$|\d+\.\d)/,
  // Other accounts, in lower case: `root@nas01`, but not `MyP@ssw0rd`
  /^[a-z][a-z\d._-]+@[a-z][a-z\d-]+(?:![\w-]+)?$/,
  // Other accounts, without digits: `Alice@authentik`
  /^[A-Z][a-z.]+@[a-z-]+$/,
  // IPv6 addresses with their interface: `fe80::1%vmbr0`
  /^fe80:[\da-f:]+%/i,
  // Hosts: `nas01`, `web101`, `k3s-node1`, `Backup-DC01`
  /^[a-z]+(?:0\d+|\d0\d)$|^[a-z\d]+(?:[-_][a-z\d]+)+$|^(?:[A-Za-z]+-)+[A-Za-z]*\d{1,2}$/,
  // Versions and amounts: `nginx1.24`, `90days`
  /^[\p{L}-]*\d+[.:]\d|^\d{1,4}[+%-]?(?:\p{L}\p{Ll}*|\p{Lu}+)$/u,
  // Dates: `15Mar2025`, `March2024`
  /^(?:\d\d?-?)?(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?:r?uary|ch|il|e|y|ust|t?ember|ober)?-?\d+$/i,
  // Products and algorithms: `KeePass2`, `Office365`, `Fail2ban`, `sha512`
  /^(?:keepass|1password|office|exchange|fail|microsoft|win(?:dows)?|ubuntu|debian|idrac|argon|sha|aes|rsa|ed)[\d-]+[a-z]{0,3}\d{0,2}$/i,
  // Numbered things: `mailserver2`, `vlan100`, `ticket#4711`
  /^(?:[a-z]*(?:server|host|node)|srv|pve|vm|ct|vlan|port|user|ticket|issue|case|bug|inc)[#-]?\d+$/i,
];

/** Matches a symbol that names lack. A final `!` or `?` may only end the sentence, and `DS920+` is a model. */
const SYMBOL = /[$%&*@^§€£]|.#|[!?+]./;
/** Matches `Winter2024`, `Aa123456` and `Winter24!`. A host's number is usually shorter. */
const WORD_AND_NUMBER = /^\p{L}+\p{Ll}{2}[._-]?\d{3,}[!?+]?$|^\p{L}*\p{Ll}\d{6,}$|^\p{Lu}\p{Ll}+\d+!$/u;
/** Matches `Blue7Horse` and `Pr1vet`, but not `win2k22` or `R730xd`. */
const DIGITS_INSIDE = /^(?=.*\p{Lu})(?=.*\p{Ll}{2})\p{L}+\d+\p{L}{3}/u;
/** Matches `kX9mPq` and `aB3xyz`, but not `PostgreSQL15`, nor models and digests, whose letters have only one case. */
const CASE_SWITCHES = /[a-z]\d*[A-Z][A-Z\d]*[a-z]/;

/** Matches a colon, dash, arrow or table cell's border, or the word "is". */
const ENDS_IN_SEPARATOR = /(?:[:：=|→–—是为為は]|[-=]>| -| ist?| lautet)[\s"'`*«„“「]{0,8}$/;
/** Matches if only punctuation comes before the end of the line or cell, the next clause or a remark in brackets. */
const STARTS_WITH_BREAK = /^["'`*»”“」 ]{0,4}(?:$|[\n.,;()<|，。；（])/;

function isOrdinary(word: string): boolean {
  const bare = word.replace(/[!?]{1,3}$/, '');
  return isHarmless(bare) || ORDINARY_WORDS.some((pattern) => pattern.test(bare));
}

/** Whether a word looks like a password, even in the middle of a sentence. */
function isClearlyPassword(word: string): boolean {
  if (SYMBOL.test(word)) return /\p{L}/u.test(word);
  if (WORD_AND_NUMBER.test(word) || DIGITS_INSIDE.test(word)) return true;
  return CASE_SWITCHES.test(word) && looksRandom(word);
}

function isPassword(word: string, before: string, after: string): boolean {
  if (word.length < MIN_WORD_CHARS || word.length > MAX_WORD_CHARS) return false;
  if (word.includes('redacted') || LOCATION.test(word)) return false;
  const isGenerated = looksLikeToken(word, MIN_GENERATED_CHARS);
  if (!isGenerated && !DIGIT_OR_SYMBOL.test(word)) return false;
  if (!ENDS_NEAR_LABEL.test(before) || ENDS_BEFORE_ACCOUNT.test(before)) return false;
  const standsAlone = ENDS_IN_SEPARATOR.test(before) && STARTS_WITH_BREAK.test(after);
  // Where the value belongs, `k8Jd/2mQx9Lp` is no path, and `Server2024!` no host.
  if (standsAlone && (isGenerated || word.endsWith('!'))) return true;
  if (isOrdinary(word) || !DIGIT_OR_SYMBOL.test(word)) return false;
  if (isClearlyPassword(word)) return true;
  // `hunter2` could be a name, so it counts only if it stands alone. `INC4711` and `errno=13` never count.
  return standsAlone && /\p{Ll}/u.test(word) && !/[:=]./.test(word);
}

export function scrubNearLabels(text: string): Scrubbed {
  if (!PASSWORD_NAME.test(text)) return { text, redacted: 0 };
  const passwords: Span[] = [];
  for (const { index, 0: match } of text.matchAll(WORD)) {
    const isHiddenAlready = index < (passwords.at(-1)?.end ?? 0);
    if (isHiddenAlready) continue;
    const word = match.replace(LEADING_NAME, '');
    const end = index + match.length;
    const start = end - word.length;
    const before = text.slice(Math.max(0, start - CONTEXT_CHARS), start);
    const after = text.slice(end, end + CONTEXT_CHARS);
    if (!isPassword(word, before, after)) continue;
    const [rest = ''] = REST_AFTER_BRACKET.exec(after) ?? [];
    passwords.push({ start, end: end + rest.length });
  }
  return hideSpans(text, passwords);
}
