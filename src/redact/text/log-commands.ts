/** Hides the arguments of a logged command that look like passwords, whatever the program. */

import { isSecretName } from '../fields/secret-names.ts';
import { hideSpans, type Span } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { SHELL_WORD } from '../shell-words.ts';
import { isHarmless } from './harmless.ts';
import { looksLikeChosenPassword, UUID } from './looks.ts';

/** How `set -x`, sudo, cron, Proxmox and other programs announce a command. */
const COMMAND_PREFIX =
  /(?:^|[:\]] )\+{1,8} |\bCOMMAND=|\bCMD \(|\bcommand '|\b(?:run|running(?: command)?|exec|executing|cmd): /i;

/** Returns the span of the command that a line quotes, if any. */
export function findLoggedCommand(line: string): Span | undefined {
  const prefix = COMMAND_PREFIX.exec(line);
  if (prefix === null) return undefined;
  const start = prefix.index + prefix[0].length;
  const failureAt = line.lastIndexOf("' failed");
  if (failureAt > start) return { start, end: failureAt };
  return { start, end: prefix[0].endsWith('(') && line.endsWith(')') ? line.length - 1 : line.length };
}

/** Programs whose arguments are sentences or names. */
const TAKES_TEXT = /(?:^|\/)(?:echo|printf|log(?:ger)?|mkdir|grep|for|rbd|rados)$/;

/**
 * Whether an option or a setting takes a password as the next argument. `token` and `passwd` don't count: they are more
 * often subcommands.
 */
function takesPassword(word: string): boolean {
  if (/^(?:pass|password|passphrase|psk|--?pw|--security-(?:unlock|erase|disable))$/.test(word)) return true;
  return /^\w[\w./-]*[._/-](?:password|psk|secret|key)$/i.test(word) && isSecretName(word);
}

/**
 * Words after which an id is probably a token: a script tests whether its token is set, or passes it to a function that
 * sends a message.
 */
const HANDLES_TOKENS = /^(?:'?\[{1,2}'?|test)$|(?:\b|_)(?:ping|hc|healthchecks?|notify|push|webhook|alert|send|keys?)(?:\b|_)/;
const SECRET_FILE = /(?:pass(?:word|wd|phrase)?|secret|token|\.pw|\.key)(?:_mutual)?["']?$/;

/** An argument without its quotes, and the words around it. */
interface Argument {
  readonly value: string;
  readonly program: string;
  readonly previous: string;
  /** The file that the command writes to, if the redirection follows this argument. */
  readonly writtenTo: string | undefined;
}

/** Matches `--password-command`, whose value is a command that prints the password. */
const PASSWORD_COMMAND_OPTION = /pass(?:word|phrase)?-?command$/;
const SMALL_NUMBER = /^\d{1,3}$/;
const MIXED_CASE_WITH_DIGIT = /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)[^/=]{8,64}$/;
const LOGIN_OPTION = /^--?(?:u|user|auth|login)$/;
/** Matches `bob:hunter22`, but not a user and a group, such as `backup:backup`. */
const ACCOUNT_AND_PASSWORD = /^([\w.@-]{1,64}):(?!\1$|\d{1,5}$|\/)\S{6,}$/;
const HEX_ID = /^[\da-f]{20,48}$/;

function isPassword({ value, program, previous, writtenTo }: Argument): boolean {
  if (value.includes(REDACTED) || isHarmless(value)) return false;
  if (looksLikeChosenPassword(value)) return true;
  if (writtenTo !== undefined && /^(?:echo|printf)$/.test(program)) return SECRET_FILE.test(writtenTo);
  if (PASSWORD_COMMAND_OPTION.test(previous)) return /^(?:echo|printf) /.test(value);
  if (TAKES_TEXT.test(program) || /^[/-]/.test(value)) return false;
  if (takesPassword(previous)) return !SMALL_NUMBER.test(value);
  if (/^-[pP]$/.test(previous)) return MIXED_CASE_WITH_DIGIT.test(value);
  if (LOGIN_OPTION.test(previous)) return ACCOUNT_AND_PASSWORD.test(value);
  const isId = UUID.test(value) || HEX_ID.test(value);
  return isId && (HANDLES_TOKENS.test(program) || HANDLES_TOKENS.test(previous));
}

/** Splits `--name="value"` into its opening (`--name="`) and its value. The name and the quotes are optional. */
const ARGUMENT_PARTS = /^((?:[\w-]{1,64}=)?["']?)(.*?)["']?$/s;
const MAX_PROGRAM_CHARS = 64;

export function scrubLoggedCommand(line: string): Scrubbed {
  const command = findLoggedCommand(line);
  if (command === undefined) return { text: line, redacted: 0 };
  const words = [...line.slice(command.start, command.end).matchAll(SHELL_WORD)];
  const wordAt = (at: number): string => words[at]?.[0] ?? '';
  const passwords: Span[] = [];
  for (const [at, { 0: word, index }] of words.entries()) {
    const [, opening = '', value = ''] = ARGUMENT_PARTS.exec(word) ?? [];
    const writtenTo = /^>{1,2}$/.test(wordAt(at + 1)) ? wordAt(at + 2) : undefined;
    // The program's name is judged again for each argument, so only its end is passed on.
    const argument = { value, program: wordAt(0).slice(-MAX_PROGRAM_CHARS), previous: wordAt(at - 1), writtenTo };
    const start = command.start + index + opening.length;
    if (isPassword(argument)) passwords.push({ start, end: start + value.length });
  }
  return hideSpans(line, passwords);
}
