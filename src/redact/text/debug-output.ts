/** Hides the credentials that a program logs in its own words, typically while it is being debugged: `set password to x`. */

import { applyScrubbers, type Candidate, hideAfterPrefix } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { isHarmless, looksLikePassword } from './harmless.ts';

const CREDENTIAL_WORDS = 'pass(?:word|phrase)|secret|credentials?|creds|community|psk|_pass|_token|(?:authentication|digest)-key';
/** A word for a credential, unless it is part of a path, a unit's name or another compound. */
const CREDENTIAL = String.raw`(?:${CREDENTIAL_WORDS})(?:_in|\d)?(?=[ :=,'"])(?<!/[\w.-]{1,60})`;
const DEBUG_MARK = /\[D\d\]|\b(?:DEBUG|TRACE|DBG)\b|\b[Dd]ebug\d?[:\]]|^(?:kernel: )?CIFS: fs\//;
/** A word or quoted text that ends the sentence, or comes before ` (` or ` for `. */
const FINAL_VALUE = String.raw`(?:'[^']{1,200}'|"[^"]{1,200}"|\S{4,200})(?=\.?$| \(| for )`;
const ALGORITHM = String.raw`(?:clear|plain|md5|sha\d{1,3}|\d{1,5})`;

/** For lines that are marked as debug output, which has no fixed form: matches everything after the word for a credential. */
const AFTER_MENTION = new RegExp(String.raw`((?:${CREDENTIAL}|[._]key\b|\bauth (?:plain|login))[ :=,'">-]{1,8})(.+)`, 'gi');

/**
 * For any line: matches only a value that ends the sentence, or its main part. The three forms are `Password for bob: x`,
 * `secret for target t is x` and `password clear x`.
 */
const AT_SENTENCE_END: readonly RegExp[] = [
  String.raw`(?: [^\s:;,]{1,60}){0,6}?(?::| =>?| ->) `,
  '(?: (?:for|of)(?: \\S{1,80}){1,2})? (?:is|are|was|(?:set |changed )?to|read as) ',
  `(?: ${ALGORITHM}){0,2} `,
].map((between) => new RegExp(`(${CREDENTIAL}${between})(${FINAL_VALUE})`, 'gi'));

const PAIR_LABEL = String.raw`\b(?:credentials?|creds|login|user(?:name)?(?:/| and )password)(?: for \S{1,80}?)?`;
const ACCOUNT = String.raw`(?:\[redacted\]|["']?[\w.@\\-]{1,64}["']?),? `;
/**
 * Matches a password after an account and perhaps its domain: `creds: WORKGROUP bob x`. The first word may be hidden
 * already, because the rules for free text take it for the secret.
 */
const AFTER_ACCOUNT = new RegExp(String.raw`(${PAIR_LABEL}(?::| =>?| are)? \(?(?:${ACCOUNT}){1,2})(${FINAL_VALUE})`, 'gi');

/** Lines in which only its position marks the secret: those of mount.cifs, mount.ceph, iSCSI, NUT, apcupsd, NTP and SMTP. */
const FIXED_FORMATS: readonly RegExp[] = [
  /(\bCredential formatted incorrectly: )(.+)/g,
  /(\bname=[\w.-]{1,64},key=|\bCHAP_R=)([^\s,"]+)/g,
  /(\bMONITOR \S{1,200} \d{1,3} \S{1,64} )("[^"]*"|\S+)/g,
  /(\bDEVICE [\w.-]{1,64}:(?:\d{1,5}:)?\w{1,32}:)(.+)/g,
  /(\b[Kk]ey \d{1,10} (?:MD5|SHA\d{1,3}|AES\d{3}) )(\S+)/g,
  /(\.password(?:_in)?', )('.+)/g,
  /(\bAUTH PLAIN )([\w+/=]{12,})/g,
];

/** What is said about a credential: its state, a thing that goes with it, where it is kept, or an error's code. */
const REMARK =
  /^(?:[a-z]+(?:ed|ing|[ai]ble|ly|tion)|Encryption\S*|[Ff]iles?|found|given|read|sent|error|timeout|prompt|policy|format|length|change|check|cache|store|short|long|weak|correct|again|E[A-Z]{2,12}|-?\d{1,5}|['"]?(?:\/[\w.@-]+){2,}|--[a-z-]+)[.!?:'")]*$/;

function mayBeSecret({ value, restOfLine }: Candidate): boolean {
  return !value.includes(REDACTED) && !isHarmless(value, restOfLine) && !REMARK.test(value);
}

/**
 * Whether the word after an account is its password. The two words can also be prose, as in `checking credentials against
 * realm`, or the system's reason for a failure.
 */
function isPasswordOfAccount(candidate: Candidate): boolean {
  const { value, before: labelAndAccount, lead: textBeforeLabel } = candidate;
  if (!mayBeSecret(candidate)) return false;
  if (looksLikePassword(value)) return true;
  if (/^login/i.test(labelAndAccount)) return false;
  const isAccountHidden = labelAndAccount.includes(REDACTED);
  const isQuoted = /^['"]/.test(value);
  if (isAccountHidden || isQuoted) return true;
  // As in `using credentials bob x` and `credentials are bob x`.
  return /\b(?:using|with) $/i.test(textBeforeLabel) || / are \S+ $/.test(labelAndAccount);
}

const MENTION = new RegExp(CREDENTIAL_WORDS, 'i');

export function scrubDebugOutput(line: string): Scrubbed {
  const certainPatterns = DEBUG_MARK.test(line) ? [...FIXED_FORMATS, AFTER_MENTION] : FIXED_FORMATS;
  const likelyPatterns = MENTION.test(line) ? AT_SENTENCE_END : [];
  return applyScrubbers(line, [
    ...certainPatterns.map((pattern) => (text: string) => hideAfterPrefix(text, pattern, () => true)),
    ...likelyPatterns.map((pattern) => (text: string) => hideAfterPrefix(text, pattern, mayBeSecret)),
    (text) => hideAfterPrefix(text, AFTER_ACCOUNT, isPasswordOfAccount),
  ]);
}
