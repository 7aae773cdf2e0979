/** Picks the line of a log that says why something failed, and shortens it without losing the cause. */

import { oneLine } from '../redact/plain-text.ts';
import { shorten } from '../util/words/cut.ts';

/** What one product's logs say besides the wording that all programs share. Patterns see a message without its time and label. */
export interface LogWording {
  /** Lines that sound like errors, but that successful runs and clean-ups print too. */
  readonly harmless: readonly RegExp[];
  /** Errors that only report that something failed, or that follow from an earlier error. */
  readonly vague: readonly RegExp[];
  /** Lines that are errors whatever words they use. */
  readonly errors: readonly RegExp[];
}

const PLAIN_WORDING: LogWording = { harmless: [], vague: [], errors: [] };

const ERROR_WORDS = new RegExp(
  `\\b(?:${[
    // `IOError`, `couldn't open the disk`
    "\\w*errors?|fail(?:ed|ure|s)?|fatal|panic(?:ked)?|can ?not|can't|could ?n[o']t|unable|abort(?:ed)?|killed|interrupted",
    // `address already in use`
    'denied|refused|rejected|forbidden|not (?:permitted|allowed)|locked|busy|already (?:exists|in use|used)|expired',
    // `too many open files`
    'no space|out of (?:space|memory)|not enough|insufficient|exceed(?:s|ed)|too (?:many|large|long|small|old)',
    // `volume doesn't exist`
    "does(?: not|n't) exist|no such|missing|not (?:found|supported|available|online|a directory)|unsupported|unavailable",
    // `timed out`, `connection reset`
    'timed? ?out|unreachable|no route to host|broken pipe|connection (?:reset|closed|lost)|stale file handle',
    // `checksum mismatch`
    'corrupt(?:ed|ion)?|mismatch|invalid|illegal|unexpected|read-only file system|segmentation fault',
  ].join('|')})\\b`,
  'i',
);

/**
 * Matches weaker evidence: a negation, or a message from Perl. Such a line counts only directly before a vague error or the
 * end. For example `no quorum`, `died at … line 12`.
 */
const WEAK = /(?:^|\s)(?:no|not)\s|n't\s| at … line \d+/i;

/** Lines after which a run continues. */
const WARNINGS: readonly RegExp[] = [
  // `tar: warning: file changed`
  /^(?:\S+ ?: ){0,2}(?:warn(?:ing)?\b|W: )/i,
  // `[pve2] kvm: -device vfio-pci,id=hostpci0: warning: no error recovery`, with or without the node and the option
  /^(?:\[\S+\] )?(?:\S+: ){1,2}(?:-\w+ \S+: )?warning: /,
  // `lock is busy, retrying...`
  /\b(?:ignor(?:ed|ing)|continuing|falling back|retrying)\W*$|\btrying to continue\b/i,
];

/** Matches a report of success, such as `finished with 0 errors`. */
const NO_ERRORS = /\b(?:(?:0|no|without) errors?|errors?: 0|failed: 0|0 failed|error correction)\b/i;

/** Errors that say that something failed, but not why. */
const VAGUE: readonly RegExp[] = [
  // `exited with status 2`
  /\b(?:exit(?:ed)?(?: with)?(?: error)? (?:code|status)|with status|returned|got signal):? \(?\d+\)?\W*$/i,
  // `migration aborted`
  /\b(?:failed|aborted|errors|problems)\W*$/i,
  // `command 'lvs' failed: got timeout`
  /\bcommand '.*' failed: got timeout$/,
  // `Broken pipe (os error 32)`
  /\bbroken pipe\W*(?:\(os error 32\))?$/i,
  // `see the task log`
  /\b(?:check|see) (?:the )?(?:\w+ )?log|\bprevious errors\b|\bnot recoverable\b/i,
];

/** Matches a percentage, as in `copied 2 GiB (12.5%)`. An error that is followed by progress didn't end the run. */
const PROGRESS = /(?:^|[\s(])\d+(?:\.\d+)? ?%/;

/** Matches the start of a line, such as `2026-03-01 02:00:05 ERROR:` or `Mar  1 02:00:05 INFO:`. */
const TIME_AND_LABEL =
  /^(?:\s+|\d{4}-\d\d-\d\d[ T][\d:.]+(?:Z|[+-]\d\d:?\d\d)?:?|\w{3} [ \d]\d \d\d:\d\d:\d\d |\[\w{3} \w{3} [^\]]*\]|(?:TASK )?ERROR:|INFO:|E:|std(?:err|out):|-->)+/;

/** A log line without its time and label, such as `INFO:`. */
export function messageOf(line: string): string {
  return line.replace(TIME_AND_LABEL, '').trim();
}

/** Matches `'failed-jobs'`, but not `can't and won't`. */
const QUOTED_TEXT = /(?<!\w)(['"`])[^'"`]*\1(?!\w)/g;
/** Matches `--option`, and any word with `/`, `=` or `@`, except `I/O` and `input/output`. */
const OPTION_OR_PATH = /(?<!\S)(?!i\/o|input\/output)(?:--|[^\s/=@]*[/=@])\S*/gi;

/** A message without commands, paths and quoted names, which can contain any word. */
export function plainWordsOf(message: string): string {
  return withoutArguments(message).replace(QUOTED_TEXT, '…').replace(OPTION_OR_PATH, '…');
}

/** `specific` and `vague` are errors with and without a reason. A `weak` line may be one: see {@link WEAK}. */
export type LineKind = 'specific' | 'vague' | 'weak' | 'warning' | 'progress' | 'other';

export function isHarmlessLine(line: string, wording: LogWording): boolean {
  const message = messageOf(line);
  return [NO_ERRORS, ...WARNINGS, ...wording.harmless].some((pattern) => pattern.test(message));
}

export function classifyLogLine(line: string, wording = PLAIN_WORDING): LineKind {
  const message = messageOf(line);
  const matches = (pattern: RegExp): boolean => pattern.test(message);
  if (WARNINGS.some(matches)) return 'warning';
  if (isHarmlessLine(line, wording)) return 'other';
  const words = plainWordsOf(message);
  const isError = /(?:^|\s)(?:ERROR|E): /.test(line) || ERROR_WORDS.test(words) || wording.errors.some(matches);
  if (isError) return isVagueError(message, wording) ? 'vague' : 'specific';
  if (PROGRESS.test(words)) return 'progress';
  return WEAK.test(words) ? 'weak' : 'other';
}

/** Whether an error only says that something failed, so that the reason must be elsewhere. */
export function isVagueError(message: string, wording = PLAIN_WORDING): boolean {
  const matches = (pattern: RegExp): boolean => pattern.test(message);
  // "Host key verification failed" has the form of "startup failed", but names what was wrong.
  const namesCheck = /\b(?:verification|authentication|allocation|check) failed\W*$/i.test(message);
  return (!namesCheck && VAGUE.some(matches)) || wording.vague.some(matches);
}

/**
 * Returns the reason why a run failed, in the run's own words: its final message if that is specific, or else the log's first
 * specific error. Later errors mostly report consequences. Errors that the run survived, and vague ones, are the last resort.
 *
 * @param lines oldest first
 * @param ending the run's final message, such as a task's status
 */
export function firstError(lines: readonly string[], ending: string | undefined, wording = PLAIN_WORDING): string | undefined {
  if (ending !== undefined && !isVagueError(ending, wording)) return ending;
  const textLines = lines.filter((line) => line.trim() !== '');
  const errorIndex = indexOfBestError(textLines.map((line) => classifyLogLine(line, wording)));
  if (errorIndex === undefined) return ending;
  const [message = '', next] = textLines.slice(errorIndex, errorIndex + 2).map(messageOf);
  const continuesOnNextLine = message.endsWith(':') && next !== undefined;
  return continuesOnNextLine ? `${message} ${next}` : message;
}

function indexOfBestError(kinds: readonly LineKind[]): number | undefined {
  const givesReason = (kind: LineKind, index: number): boolean => {
    if (kind !== 'weak') return kind === 'specific';
    const following = kinds[index + 1];
    return following === undefined || following === 'vague';
  };
  const lastProgress = kinds.lastIndexOf('progress');
  const fatalError = kinds.findIndex((kind, index) => index > lastProgress && givesReason(kind, index));
  const survivedError = kinds.findIndex(givesReason);
  const vagueError = kinds.indexOf('vague');
  return [fatalError, survivedError, vagueError].find((index) => index >= 0);
}

/** Reduces the commands that a message quotes to their program, e.g. `command 'zfs send …' failed`. */
function withoutArguments(message: string): string {
  return message.replace(
    // `command 'zfs send -Rp tank/data/vm-100-disk-0@nightly' failed`
    /\bcommand '(?:set -o pipefail && )?([^\s']{1,80}(?: [a-z]+(?= ))?) .{30,8000}?' failed/g,
    "command '$1 …' failed",
  );
}

/** Reduces an error in JSON to its messages, which would otherwise be lost when the middle of the line is cut. */
function withoutJson(message: string): string {
  const start = message.search(/\[?\{ ?"/);
  if (start < 0) return message;
  // `"message": "bucket is full"`
  const fields = message.slice(start).matchAll(/"(?:message|msg|error|reason)" ?: ?"((?:[^"\\]|\\.){1,2000})"/g);
  const texts = new Set([...fields].map(([, text]) => text));
  if (texts.size === 0) return message;
  const end = Math.max(message.lastIndexOf('}'), message.lastIndexOf(']'));
  return message.slice(0, start) + [...texts].join('; ') + (end < start ? '' : message.slice(end + 1));
}

/** Captures the first eight characters of a digest. */
const DIGEST = /\b([\da-f]{8})[\da-f]{24,}\b/g;
/** Captures the host of a URL. */
const HTTP_URL = /\bhttps?:\/\/([^\s/'"]{1,255})[^\s'"]*/g;
/** How much of the room goes to the part before the cut. */
const HEAD_SHARE = 0.4;

/**
 * Fits an error on one line of at most `max` characters. Arguments, digests and the paths of URLs go first, then the middle,
 * because a nested error begins with what failed and ends with the cause.
 */
export function shortenError(message: string, max: number): string {
  const whole = oneLine(message, Number.POSITIVE_INFINITY);
  if (whole.length <= max) return whole;
  const line = withoutArguments(withoutJson(whole)).replace(DIGEST, '$1…');
  if (line.length <= max) return line;
  const short = line.replace(HTTP_URL, '$1');
  if (short.length <= max) return short;
  // The part before the cut ends at a word, if one ends nearby.
  const head = shorten(short, Math.floor(max * HEAD_SHARE)).replace(/ \S{0,12}…$/, ' …');
  // The end starts at a word too, or at least at a whole character.
  const end = short.slice(short.length - (max - head.length - 1)).replace(/^\S{0,20} |^[\udc00-\udfff]/, '');
  return `${head} ${end}`.slice(0, max);
}

/** Matches `out of data space` or `not enough free space`. */
export const NO_SPACE = /ENOSPC|no space left|out of (?:\w+ )?space|(?:not enough|insufficient) (?:free )?space|quota exceeded/i;

export function saysNoSpace(error: string | undefined): boolean {
  return NO_SPACE.test(error ?? '');
}
