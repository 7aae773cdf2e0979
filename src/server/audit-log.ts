/** One JSON line per call: caller, tool, arguments, cluster, cost and outcome. Secrets and answers are never logged. */
import { createWriteStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { unusableSettingError } from '../config/config-error.ts';
import { configuredSecrets } from '../config/secrets.ts';
import type { Settings } from '../config/settings.ts';
import { knownSecrets } from '../redact/fields/known-secrets.ts';
import { isSecretName } from '../redact/fields/secret-names.ts';
import { REDACTED } from '../redact/marker.ts';
import type { Secret } from '../redact/secret.ts';
import { type Scrubber, scrubFreeText } from '../redact/text/scrub-text.ts';
import { shorten } from '../util/words/cut.ts';
import type { Caller } from './caller.ts';
import type { Dispatched } from './dispatch.ts';

/** A finished call. */
export interface CallRecord {
  /** In epoch milliseconds. */
  readonly started: number;
  readonly finished: number;
  readonly caller: Caller;
  readonly tool: string;
  /** The arguments exactly as the client sent them. */
  readonly args: unknown;
  /** Undefined if there is no such tool. */
  readonly outcome: Dispatched | undefined;
}

/** Receives every finished call. */
export type Audit = (call: CallRecord) => void;

export interface AuditLog {
  readonly record: Audit;
  /** Resolves when everything is written. */
  close(): Promise<void>;
}

/** Maximum length of each string in the log. */
const MAX_LOGGED_CHARS = 200;
/** Maximum number of characters per string to scan for secrets. The rest is never logged. */
const MAX_SCANNED_CHARS = 2_000;
/** Maximum number of entries in one list or object. */
const MAX_ENTRIES = 40;
const MAX_DEPTH = 4;
/** Maximum number of entries in all lists and objects together; a request could send tens of thousands. */
const MAX_TOTAL_ENTRIES = 100;

/** JSON leaves these as they are, but they can control a terminal, end a line or reverse the text around them. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
const LAST_WORD = /\S{1,300}$/;

/**
 * Formats a call as a log line, without the trailing newline.
 *
 * @param scrubber redacts the configured secrets; this function also redacts any secrets sent with the call
 */
export function auditLine(call: CallRecord, scrubber: Scrubber): string {
  const { outcome, caller } = call;
  const callerSecrets = [...(caller.secrets ?? []), ...[...(caller.tokens?.values() ?? [])].map((token) => token.secret)];
  // Truncating could split a secret and make it unrecognisable. To avoid that, cut at a word boundary first, then redact, and only
  // then shorten the text to its final length.
  function clean(text: string): string {
    const scanned = text.length > MAX_SCANNED_CHARS ? text.slice(0, MAX_SCANNED_CHARS).replace(LAST_WORD, '') : text;
    const redacted = scrubFreeText(redactLiterally(callerSecrets, scanned)).text;
    return shorten(scrubber.text(redacted).text, MAX_LOGGED_CHARS);
  }
  const line = JSON.stringify({
    time: new Date(call.started).toISOString(),
    caller: clean(caller.name),
    user: caller.user === undefined ? undefined : clean(caller.user),
    tool: clean(call.tool),
    args: toLoggable(call.args ?? {}, clean, { entries: MAX_TOTAL_ENTRIES }, 0),
    clusters: outcome?.clusters ?? [],
    as: outcome?.identities ?? [],
    requests: outcome?.stats.requests ?? 0,
    redacted: outcome?.stats.redacted ?? 0,
    chars: outcome?.text.length ?? 0,
    ms: call.finished - call.started,
    outcome: outcomeLabel(outcome),
  });
  return line.replace(INVISIBLE, toUnicodeEscapes);
}

function toUnicodeEscapes(char: string): string {
  return char.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** `ok`, the kind of error, or `unknown-tool`. */
export function outcomeLabel(outcome: Dispatched | undefined): string {
  if (outcome === undefined) return 'unknown-tool';
  return outcome.errorKind ?? 'ok';
}

/**
 * Redacts the secrets sent with the request. Only literal occurrences are replaced, because searching for encoded forms would take
 * longer than the tool call itself.
 */
function redactLiterally(secrets: readonly Secret[], text: string): string {
  return secrets.reduce((redacted, secret) => redacted.replaceAll(secret.reveal(), REDACTED), text);
}

/** Prepares the arguments for logging by limiting their size and redacting every string. */
function toLoggable(value: unknown, clean: (text: string) => string, budget: { entries: number }, depth: number): unknown {
  budget.entries -= 1;
  if (depth >= MAX_DEPTH || budget.entries < 0) return '…';
  if (typeof value === 'string') return clean(value);
  if (typeof value !== 'object' || value === null) return value;
  const maxEntries = Math.min(MAX_ENTRIES, budget.entries);
  if (Array.isArray(value)) return value.slice(0, maxEntries).map((item: unknown) => toLoggable(item, clean, budget, depth + 1));
  return Object.fromEntries(
    Object.entries(value)
      .slice(0, maxEntries)
      .map(([key, item]): [string, unknown] => [
        clean(key),
        isSecretName(key) ? REDACTED : toLoggable(item, clean, budget, depth + 1),
      ]),
  );
}

/**
 * Opens the log.
 *
 * @param path a file to append to (created with mode 600); `-` for standard error
 * @param settings provides the secrets to redact from the log
 * @param printLine receives the first write error
 * @throws ConfigErrors if the file can't be opened: the server must not start without its log
 */
export async function openAuditLog(path: string, settings: Settings, printLine: (line: string) => void): Promise<AuditLog> {
  const scrubber = knownSecrets(configuredSecrets(settings));
  if (path === '-') {
    return {
      record: (call) => {
        process.stderr.write(`${auditLine(call, scrubber)}\n`);
      },
      close: async () => {},
    };
  }
  try {
    await (await open(path, 'a', 0o600)).close();
  } catch (thrown) {
    throw unusableSettingError('--audit-log', thrown, 'a writable file, or - for standard error');
  }
  const stream = createWriteStream(path, { flags: 'a', mode: 0o600 });
  let hasFailed = false;
  stream.on('error', (error) => {
    if (!hasFailed) printLine(`the audit log can't be written: ${error.message}`);
    hasFailed = true;
  });
  return {
    record: (call) => {
      stream.write(`${auditLine(call, scrubber)}\n`);
    },
    close: () => new Promise((resolve) => stream.end(resolve)),
  };
}
