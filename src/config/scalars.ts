import { type Parsed, sentenceProblem } from './parsed.ts';
import { quoted } from './quoted.ts';
import { HEALTH_SKIP_NAMES, type HealthSkip, MAX_ANSWER_CHARS, type OutputForm, TIMEOUT_SECONDS } from './settings.ts';

const BOOLEANS: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['1', true],
  ['yes', true],
  ['on', true],
  ['false', false],
  ['0', false],
  ['no', false],
  ['off', false],
]);

/** Parses `true/false`, `1/0`, `yes/no` or `on/off`, case-insensitively. */
export function parseBoolean(text: string): Parsed<boolean> {
  const value = BOOLEANS.get(text.toLowerCase());
  if (value === undefined) return { fault: sentenceProblem(`${quoted(text)} is not a boolean`, 'true or false') };
  return { value };
}

/** Parses a number of seconds, with up to three decimal places, and returns milliseconds. */
export function parseTimeout(text: string): Parsed<number> {
  if (!/^\d{1,9}(\.\d{1,3})?$/.test(text)) {
    return { fault: sentenceProblem(`${quoted(text)} is not a number of seconds`, timeoutAccepts) };
  }
  return timeoutFromSeconds(Number(text));
}

/** Checks seconds against {@link TIMEOUT_SECONDS} and converts them to whole milliseconds. */
export function timeoutFromSeconds(seconds: number): Parsed<number> {
  if (seconds >= TIMEOUT_SECONDS.min && seconds <= TIMEOUT_SECONDS.max) return { value: Math.round(seconds * 1000) };
  const unit = seconds >= 1000 ? ' (the unit is seconds, not milliseconds)' : '';
  return { fault: sentenceProblem(`${quoted(String(seconds))} is out of range${unit}`, timeoutAccepts) };
}

const timeoutAccepts = `seconds from ${TIMEOUT_SECONDS.min} to ${TIMEOUT_SECONDS.max}, for example ${TIMEOUT_SECONDS.default}`;

/** Parses an integer in the {@link MAX_ANSWER_CHARS} range. */
export function parseMaxAnswerChars(text: string): Parsed<number> {
  const value = Number(text);
  if (/^\d{1,9}$/.test(text) && value >= MAX_ANSWER_CHARS.min && value <= MAX_ANSWER_CHARS.max) return { value };
  const accepts = `a whole number from ${MAX_ANSWER_CHARS.min} to ${MAX_ANSWER_CHARS.max}`;
  return { fault: sentenceProblem(`${quoted(text)} is not an accepted length`, accepts) };
}

/** Parses a comma-separated list of the reads that health checks leave out. */
export function parseHealthSkip(text: string): Parsed<readonly HealthSkip[]> {
  const words = text.split(',').map((word) => word.trim().toLowerCase());
  const unknown = words.find((word) => !HEALTH_SKIP_NAMES.some((name) => name === word));
  if (unknown === undefined) return { value: HEALTH_SKIP_NAMES.filter((name) => words.includes(name)) };
  return {
    fault: sentenceProblem(`${quoted(unknown)} is not a read that can be skipped`, `a list of ${HEALTH_SKIP_NAMES.join(', ')}`),
  };
}

/** Parses `text` or `structured`, case-insensitively. */
export function parseOutput(text: string): Parsed<OutputForm> {
  const word = text.toLowerCase();
  if (word === 'text' || word === 'structured') return { value: word };
  return { fault: sentenceProblem(`${quoted(text)} is not an output format`, 'text or structured') };
}
