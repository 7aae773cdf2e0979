/** Turns the schema library's issues into messages that name the setting and say what to write instead. */

import type * as z from 'zod';
import { acceptanceSchema, backupServerSchema, clusterSchema, fileSchema, healthSchema } from './config-schema.ts';
import { sentenceProblem, type ValueProblem } from './parsed.ts';
import type { Problems } from './problems.ts';
import { quoted } from './quoted.ts';
import { HEALTH_SKIP_NAMES, MAX_ANSWER_CHARS, TIMEOUT_SECONDS } from './settings.ts';
import { closest } from './suggest.ts';
import { TOOLSET_WORDS } from './toolsets.ts';

/** Describes the accepted values for each setting. Error messages show this text as "use ...". */
const ACCEPTS: Readonly<Record<string, string>> = {
  $schema: 'the address of the JSON schema',
  clusters: 'an object with at least one cluster, named with up to 32 lower-case letters, digits and dashes (not "all")',
  backupServers:
    'an object with at least one backup server, named with up to 32 lower-case letters, digits and dashes (not "all")',
  urls: 'a list of base URLs, such as ["https://pve1.example.com:8006"]',
  tokenId: 'user@realm!tokenname, such as mcp@pve!assistant',
  tokenSecretFile: 'the path of a file with the token secret and nothing else',
  tokenSecretEnv: 'the name of a variable that holds the token secret',
  tokenSecret: "the token's UUID as text",
  caFile: 'the path of a PEM file with the CA certificate',
  fingerprints: 'a list of SHA-256 fingerprints',
  servername: "the host name in the node's certificate",
  verifyTls: 'true or false, without quotes',
  timeoutSeconds: `a number of seconds from ${TIMEOUT_SECONDS.min} to ${TIMEOUT_SECONDS.max}, without quotes`,
  toolsets: `a list of ${TOOLSET_WORDS.join(', ')}`,
  output: '"text" or "structured"',
  maxAnswerChars: `a whole number from ${MAX_ANSWER_CHARS.min} to ${MAX_ANSWER_CHARS.max}, without quotes`,
  logExcerpts: 'true or false, without quotes',
  notes: 'true or false, without quotes',
  health: 'an object with "ignore", "thresholds" and "skip"',
  skip: `a list of ${HEALTH_SKIP_NAMES.join(', ')}`,
  ignore: 'a list of objects with "id", "reason" and optionally "on"',
  id: 'the id of a check, such as PVE-Q01',
  accepted: 'a list of objects with "id", "reason" and optionally "on"',
  on: 'the name of a node, guest or storage, or a VMID',
  exact: 'true or false, without quotes',
  fault: 'the fault as text, such as "scsi1"',
  cause: 'an object with "id", "on" and "fault"',
  untilFull: 'true or false, without quotes',
  allWarnings: 'true or false, without quotes',
  tag: 'a tag of guests',
  cluster: "a cluster's name",
  clusterIdentity: 'an object with "name" and "ca"',
  server: "a backup server's name",
  severity: '"critical", "warning" or "info"',
  until: 'a date such as "2027-01-31"',
  identity: 'an object with "type", "name" and "created"',
  type: '"qemu" or "lxc"',
  name: "the guest's name",
  created: 'a whole number of seconds since 1970, without quotes',
  reason: 'a sentence of up to 500 characters that says why it is accepted',
  thresholds: 'an object of numbers by threshold name, without quotes around the numbers',
};

/** The fields of an accepted finding's entry that are objects themselves. */
const NESTED_ACCEPTANCE_FIELDS = ['identity', 'clusterIdentity', 'cause'] as const;

/** Returns the setting names that are valid at this path. */
function listValidNames(path: readonly PropertyKey[], topLevelShape: object): readonly string[] {
  if (path.length === 0) return Object.keys(topLevelShape);
  const part = NESTED_ACCEPTANCE_FIELDS.find((name) => name === path.at(-1));
  if (part !== undefined) return Object.keys(acceptanceSchema.shape[part].unwrap().shape);
  if (path[0] === 'clusters') return Object.keys(clusterSchema.shape);
  if (path[0] === 'backupServers') return Object.keys(backupServerSchema.shape);
  // What remains is `health` itself, or an entry of `health.ignore`.
  return Object.keys(path.length === 1 ? healthSchema.shape : acceptanceSchema.shape);
}

/**
 * Records each schema error under its path in the file, or under `variable` if the path is empty. Values are shown only if they are
 * short plain words.
 */
export function noteSchemaIssues(
  variable: string,
  json: unknown,
  issues: readonly z.core.$ZodIssue[],
  problems: Problems,
  topLevelShape: object = fileSchema.shape,
): void {
  for (const issue of issues) {
    const path = jsonPath(issue.path) || variable;
    if (issue.code === 'unrecognized_keys') {
      const knownNames = listValidNames(issue.path, topLevelShape);
      for (const key of issue.keys) problems.add(path, unknownSetting(key, knownNames));
      continue;
    }
    if (issue.code === 'too_big' && issue.origin === 'array') {
      problems.add(path, { what: `has more than ${issue.maximum} entries`, accepts: 'fewer' });
      continue;
    }
    const options = issue.code === 'invalid_value' ? issue.values.map(String) : [];
    const accepts =
      ACCEPTS[findAcceptsKey(issue.path)] ?? `an object with "${Object.keys(topLevelShape).find((key) => key !== '$schema')}"`;
    if (issue.code === 'invalid_key') problems.add(path, { what: 'is not a valid name', accepts });
    else problems.add(path, describeWrongValue(valueAt(json, issue.path), options, accepts));
  }
}

/** Formats a path, such as `clusters.main.urls[0]`. Keys that are unsafe to show become `…`. */
export function jsonPath(path: readonly PropertyKey[]): string {
  let text = '';
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`;
    else text += `${text === '' ? '' : '.'}${maskUnsafeKey(String(part))}`;
  }
  return text;
}

/** Makes a key safe to show, in case someone has pasted a secret into it. */
function maskUnsafeKey(key: string): string {
  return key === '$schema' || quoted(key) === `"${key}"` ? key : '…';
}

export function unknownSetting(key: string, knownNames: readonly string[]): ValueProblem {
  const accepts = `only ${knownNames.join(', ')}`;
  const shown = maskUnsafeKey(key);
  if (shown === '…') return { what: 'has an unknown setting', accepts };
  const suggestion = closest(key, knownNames);
  return sentenceProblem(
    `"${shown}" is not a setting${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
    accepts,
  );
}

function describeWrongValue(value: unknown, options: readonly string[], accepts: string): ValueProblem {
  if (value === undefined) return { what: 'is missing', accepts };
  if (Array.isArray(value)) return sentenceProblem(`a list of ${value.length} is not accepted here`, accepts);
  if (typeof value === 'object' && value !== null) return sentenceProblem('this object is not accepted here', accepts);
  const suggestion = typeof value === 'string' ? closest(value, options) : undefined;
  return sentenceProblem(
    `${quoted(String(value))} is not accepted here${suggestion === undefined ? '' : ` (did you mean ${suggestion}?)`}`,
    accepts,
  );
}

/** Returns the key in `ACCEPTS` for the value at this path: `urls` for `clusters.main.urls[0]`. */
function findAcceptsKey(path: readonly PropertyKey[]): string {
  const names = path.filter((part) => typeof part === 'string');
  // `ACCEPTS` has no entries for individual clusters or thresholds, so use the parent object's entry.
  if (names.length === 2 && (names[0] === 'clusters' || names[0] === 'backupServers')) return names[0];
  if (names[1] === 'thresholds') return 'thresholds';
  return names.at(-1) ?? '';
}

function valueAt(json: unknown, path: readonly PropertyKey[]): unknown {
  let value = json;
  for (const part of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = Object.getOwnPropertyDescriptor(value, part)?.value;
  }
  return value;
}
