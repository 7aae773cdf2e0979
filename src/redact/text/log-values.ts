/**
 * Hides values in a log by the name before them and by their appearance: variables, headers, options, JSON, and tokens on
 * their own.
 */

import { isSecretName } from '../fields/secret-names.ts';
import { applyScrubbers, type Candidate, hideAfterPrefix, hideWords } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { REST_OF_ARGUMENT } from '../shell-words.ts';
import { isWorkingDirectory } from '../working-directory.ts';
import { isHarmless } from './harmless.ts';
import { findLoggedCommand } from './log-commands.ts';
import { classifyValueName, mayNameSecret } from './log-names.ts';
import { looksLikeToken, looksRandom, UUID } from './looks.ts';

const NAME = String.raw`(?<![\w./@!-])[A-Za-z_][\w.-]{0,63}`;
/** A value in quotes, or up to the next space or separator. */
const VALUE = String.raw`(?<=')[^']{1,512}(?=')|(?<=")[^"]{1,512}(?=")|[^\s"',;&)]+`;

const ASSIGNMENT = new RegExp(`(${NAME}(?:=| = )["']?)(${VALUE})`, 'g');
/** Matches `export 'NAME=a b'`. `set -x` puts the quotes round the name, too, if the value has a space. */
const QUOTED_ASSIGNMENT = /((?<=(?:export|local|readonly|declare -\w|env|\+) ')[A-Za-z_]\w{0,63}=)([^']{1,512})(?=')/g;
/** Matches an HTTP header as curl and wget take it (`-H 'X-Key: x'`), and as they log it (`> X-Key: x`). */
const HEADER =
  /((?:(?:-H|--header)[ =]?["']?|[<>] |\b(?=[Xx]-))[\w-]{1,64}: ?)((?<=["'][\w-]{1,64}: ?)[^\s"'][^"']{0,256}(?=["'])|[^\s"'\]]+)/g;

/** The setting's name and its value are separate arguments or fields: `-n node.auth.password -v x`, `"key":"a/secret","val":"x"`. */
const NAME_THEN_VALUE = new RegExp(
  String.raw`(${NAME}(?:/[\w.-]{1,64}){0,6}(?:["']? (?:-v|--value)[ =]["']?|", ?"val(?:ue)?": ?"|,value=|</name><value>(?:<string>)?|>(?=[^<>]{1,256}</)))((?<=>)[^<]+|${REST_OF_ARGUMENT})`,
  'g',
);

/** Matches values that refer to a secret or count something: a path, a URL, a small number, or the id of a user or token. */
const REFERENCE = /^(?:[~.]{0,2}\/[\w.@/-]*$|[a-z]+:\/\/|\d{1,5}$|[^\s@!]+@[\w.-]+(?:![\w.-]+)?$)/;

/** From this length, what looks like both a reference and a token is treated as a token. */
const MIN_PATH_LIKE_TOKEN_CHARS = 20;

function mayBeSecret({ value, restOfLine }: Candidate): boolean {
  const readsFile = /^cat \//.test(restOfLine);
  if (readsFile || isHarmless(value, restOfLine)) return false;
  return !REFERENCE.test(value) || looksLikeToken(value, MIN_PATH_LIKE_TOKEN_CHARS);
}

function leadingName(nameAndSeparator: string): string {
  return /^[\w./-]+/.exec(nameAndSeparator)?.[0] ?? '';
}

const USER_AND_PASSWORD = /^[\w.@-]+:[^:]+$/;

function isSecretAssignment(candidate: Candidate): boolean {
  const { before: nameAndSeparator, restOfLine, value } = candidate;
  const name = leadingName(nameAndSeparator);
  // A name is `secret` (password), `suspect` (key, session), an `identifier` (digest, serial) or `unknown`.
  const meaning = classifyValueName(name);
  if (meaning === 'secret') return mayBeSecret(candidate) && !isWorkingDirectory(nameAndSeparator + restOfLine, 0);
  // In lower case, `key=` and `auth=` often name a setting or a method.
  const isVariable = /^[A-Z]/.test(name);
  return meaning === 'suspect' && mayBeSecret(candidate) && (isVariable || USER_AND_PASSWORD.test(value));
}

function isSecretHeader(candidate: Candidate): boolean {
  const name = /([\w-]{1,64}): ?$/.exec(candidate.before)?.[1] ?? '';
  // Leave these headers to the rules for free text, which know their schemes and attributes.
  if (/authorization|cookie/i.test(name)) return false;
  return /[A-Z-]/.test(name) && mayNameSecret(name) && mayBeSecret(candidate);
}

/** A word that is long enough to be a token. */
const LONG_WORD = /(?<![\w+/.~-])[\w+/.~-]{9,}[\w+/~-]={0,2}/g;

/** The name directly before a value, with the word before that, and what separates it from the value. */
const LABEL = /(?:([A-Za-z]{1,20}) )?([\w.-]{1,64})(?: is| value)?(\\?["']? ?(?:=>|[=:│|])? {0,20}(?:│ )?\\?["']?)$/;

/** A variable in capitals, or a header, as the end of the text before a value. */
const ENDS_IN_SETTING_NAME = /(?:(?<![\w-])[A-Z]\w{0,63}=["']?|(?:(?:-H|--header)[ =]?["']?|> )[\w-]{1,64}: ?)$/;

const PUBLIC_KEY_TYPE = /(?:ssh|ecdsa)-[\w@.-]{1,40} $/;
const ROOT_FOLDER = /^\/(?:dev|etc|home|media|mnt|opt|proc|root|run|srv|sys|tmp|usr|var)\//;
/** The fingerprint of an OpenPGP key, or its id. */
const KEY_ID = /^(?:[\dA-F]{40}|[\da-fA-F]{16})$/;

function isPath(word: string): boolean {
  return word.includes('/') && (/[._~-]/.test(word) || ROOT_FOLDER.test(word));
}

const ENDS_IN_PATH = /\/[^\s"'=?&/]*$/;
const MIN_RANDOM_CHARS = 12;
/** Matches 20 or more letters and digits, perhaps after a prefix such as `tk_`. */
const API_KEY = /^(?:[a-z]{2,8}[-_.])?[A-Za-z\d]{20,}$/;

/**
 * Whether a long word is a secret: it must look generated, and then the name before it decides.
 *
 * @param lead the part of the line before the word
 * @param isCommand whether the line quotes a command
 */
function isSecretWord(value: string, lead: string, isCommand: boolean): boolean {
  // What follows a percent sign or a path is the rest of an escape or of that path.
  if (isPath(value) || lead.endsWith('%') || ENDS_IN_PATH.test(lead)) return false;
  const word = value.replace(/={1,2}$/, '');
  // There are two degrees of looking generated: a token is like base64, and a merely random word may be a digest or a UUID.
  const minTokenChars = isCommand ? 10 : 16;
  const isToken = looksLikeToken(word, minTokenChars);
  if (!isToken && !looksRandom(word, MIN_RANDOM_CHARS)) return false;
  if (PUBLIC_KEY_TYPE.test(lead)) return false;
  const [, qualifier = '', name = '', separator = ''] = LABEL.exec(lead) ?? [];
  const meaning = classifyValueName(name.startsWith('key') ? `${qualifier} ${name}` : name);
  if (meaning === 'identifier') return false;
  if (isToken || meaning === 'secret') return true;
  if (meaning === 'suspect') return !KEY_ID.test(word);
  // Proxmox prints a new API token's secret under this name.
  if (name === 'value' && UUID.test(word)) return true;
  const isSetting = ENDS_IN_SETTING_NAME.test(lead) || (isCommand && separator.startsWith('=') && !name.startsWith('-'));
  return isSetting && !KEY_ID.test(word) && (UUID.test(word) || API_KEY.test(word));
}

export function scrubQuotedAssignments(line: string): Scrubbed {
  return hideAfterPrefix(line, QUOTED_ASSIGNMENT, isSecretAssignment);
}

export function scrubLoggedValues(line: string): Scrubbed {
  const isCommand = findLoggedCommand(line) !== undefined;
  return applyScrubbers(line, [
    (text) => hideAfterPrefix(text, HEADER, isSecretHeader),
    (text) => hideAfterPrefix(text, ASSIGNMENT, isSecretAssignment),
    (text) =>
      hideAfterPrefix(
        text,
        NAME_THEN_VALUE,
        (candidate) => isSecretName(leadingName(candidate.before)) && mayBeSecret(candidate),
      ),
    (text) => hideWords(text, LONG_WORD, (word, lead) => isSecretWord(word, lead, isCommand)),
  ]);
}
