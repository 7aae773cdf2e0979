import type { z } from 'zod';
import { ApiError } from '../api/errors.ts';
import { quoted } from '../config/quoted.ts';
import { closest } from '../config/suggest.ts';
import { joinWords, suggestCall } from '../util/words/phrase.ts';

/** Maximum number of validation issues listed in the error, to keep it short. */
const MAX_ISSUES = 4;

/** Maps each parameter to the tool that lists its valid values. */
const SHOWN_BY: ReadonlyMap<string, string> = new Map([
  ['node', 'list_nodes'],
  ['vmid', 'list_guests'],
  ['name', 'list_guests'],
  ['storage', 'list_storage'],
  ['upid', 'list_recent_tasks'],
]);

/**
 * Builds the error for arguments that fail validation, stating what is wrong and how to fix it.
 *
 * @param known all parameter names
 * @param given the rejected arguments
 */
export function badArguments(tool: string, known: readonly string[], given: unknown, { issues }: z.ZodError): ApiError {
  const messages = issues.slice(0, MAX_ISSUES).map((issue) => describeIssue(issue, known, given));
  const names = issues.flatMap(({ path: [name] }) => (typeof name === 'string' ? [name] : []));
  const tools = new Set(names.flatMap((name) => SHOWN_BY.get(name) ?? []));
  // List the accepted parameters only if an argument was unknown or missing; the list doesn't help with an invalid value.
  const hasOnlyBadValues = issues.every((issue) => issue.path.length > 0 && !isMissing(issue, given));
  const hint = [
    ...[...tools].map((listingTool) => suggestCall(listingTool, 'lists them.')),
    ...(hasOnlyBadValues ? [] : [`Accepted: ${known.length === 0 ? 'no arguments' : known.join(', ')}.`]),
  ];
  return new ApiError('bad-argument', `${tool}: ${messages.join(' ')}`, hint.length === 0 ? {} : { hint: joinWords(hint, ' ') });
}

function describeIssue(issue: z.core.$ZodIssue, known: readonly string[], given: unknown): string {
  const name = issue.path[0] === undefined ? 'the arguments' : String(issue.path[0]);
  if (isMissing(issue, given)) return `${name} is missing.`;
  const shown = describeValue(valueAt(given, issue.path));
  switch (issue.code) {
    case 'unrecognized_keys':
      return issue.keys.map((key) => unknownName(key, known)).join(' ');
    case 'invalid_value':
      return `${name}: ${shown} is not accepted. Use ${issue.values.join(', ')}.`;
    case 'invalid_type':
      return `${name}: ${shown} is not ${KINDS[issue.expected] ?? issue.expected}.`;
    case 'too_small':
      return `${name}: the minimum is ${issue.minimum}${UNITS[issue.origin] ?? ''}.`;
    case 'too_big':
      return `${name}: the maximum is ${issue.maximum}${UNITS[issue.origin] ?? ''}.`;
    // Each pattern in the schema has a custom message describing the expected format.
    default:
      return `${name}: ${shown} is not accepted. Use ${issue.message}.`;
  }
}

function describeValue(value: unknown): string {
  if (typeof value === 'object' && value !== null) return 'the value';
  const text = String(value);
  const isNumeric = /^-?[\d.]{1,20}$/.test(text);
  return isNumeric ? text : quoted(text);
}

const KINDS: Readonly<Record<string, string>> = {
  int: 'a whole number',
  number: 'a number',
  boolean: 'true or false',
  string: 'text',
  array: 'a list',
  object: 'an object such as {"limit": 10}',
};

const UNITS: Readonly<Record<string, string>> = { string: ' characters', array: ' values' };

function unknownName(name: string, known: readonly string[]): string {
  const meant = closest(name, known);
  return `There is no parameter ${quoted(name)}${meant === undefined ? '.' : `; did you mean ${meant}?`}`;
}

function isMissing({ code, path }: z.core.$ZodIssue, given: unknown): boolean {
  return code === 'invalid_type' && path.length === 1 && valueAt(given, path) === undefined;
}

function valueAt(given: unknown, path: readonly PropertyKey[]): unknown {
  let value = given;
  for (const part of path) value = typeof value === 'object' && value !== null ? Reflect.get(value, part) : undefined;
  return value;
}
