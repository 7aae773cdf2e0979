import { hideSpans, lineBefore, lineFrom, type Span } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { isWorkingDirectory } from '../working-directory.ts';
import { isHarmless } from './harmless.ts';
import { SECRET_LABEL } from './labels.ts';

/**
 * Hides values that are labelled as secrets: `password: x`, `"api_key":"x"`, `DB_PASSWORD=x`, `**Token:** x`. Uses a scanner
 * instead of one big regex, because where a value ends depends on its syntax.
 */

/** Suffixes that can follow a secret's label, as in `password_hash` or `db_password2`. The value is still treated as a secret. */
const WORD_SUFFIX =
  '(?:[-_]?(?:hash|hashed|value|string|text|plain|clear|base64|b64|data|root|admin|user|db|web|ipmi|ldap|smtp|\\d{1,3})){0,2}';

/** Matches a user name between the label and the colon, as in `password for bob:` or `mdp root :`. */
const OWNER = '(?:(?<!token)[ \\t]\\(?(?:(?:for|of|für|vom?|pour|de|del|do|da|di|voor)[ \\t][\\w.@-]{1,40}|root|admin)\\)?)?';

/** The text between name and value: closing quotes or emphasis, then `:`, `=`, an arrow, a pipe or an HTML table cell boundary. */
const SEPARATOR =
  '(?:\\\\?["\'`*_\\]]){0,4}[ \\t]{0,8}(?:<\\/(?:b|i|em|strong|code|span)>[ \\t]{0,4}){0,3}(?::=|=>|->|→|=(?!=)|:(?!:)|：|\\|(?!\\|)|<\\/t[hd]>[ \\t\\r\\n]{0,8}<td[^<>]{0,80}>)';

const LABEL_AND_SEPARATOR = new RegExp(
  // UPIDs contain colons and token names, and `pam_unix(passwd:auth)` contains a colon. Both are matched whole so that no part is
  // mistaken for a label.
  `UPID:[A-Za-z0-9-]+:[0-9A-F]{8}:[0-9A-F]{8,9}:[0-9A-F]{8}:[^:\\s]*:[^:\\s]*:[^:\\s]+:|pam_\\w+\\([^()\\s]*\\)|(?<name>${SECRET_LABEL}${WORD_SUFFIX})${OWNER}${SEPARATOR}`,
  'gi',
);

/** Whether the word is part of a token or user ID, as in `root@pam!secret: failed`. */
function isTokenName(text: string, at: number): boolean {
  return /[!@][\w.-]*$/.test(text.slice(Math.max(0, at - 64), at));
}

/** Matches formatting before a value: spaces, Markdown emphasis and HTML tags. */
const OPENING = /[ \t\u00a0]*(?:(?:\*\*|__|&nbsp;|<\/?(?:b|i|em|strong|code|span|pre)(?:\s[^<>]{0,80})?>)[ \t]*){0,4}/y;

/** Quoted text. If the opening quote is escaped with a backslash, the closing quote must be, too. */
const QUOTED = /(\\?["'`])(.{0,4096}?)(?<!\\)\1/sy;

const TRAILING_BRACKETS = /(?<=[^)\]}])(?<!\[redacted)[)\]}]+$/;

/** Where a value ends in `a=x,b=y`, `a=x&b=y`, `a=x; b=y` or `a=x, more text`. */
const VALUE_END = /\s|%00|[,;&](?=\s|$|[\w.-]{1,64}=)|,(?=["'\\])|<(?:\/|br)|["'`](?=[\s,;)}\]]|$)/g;

const TOKEN_ID = /^[^\s@!]+@[\w.-]+![\w.-]+[.,;:)]*$/;

const FILE_PATH = /^\/(?:[\w.$@+-]+\/)+[\w.$@+-]+[.,;:)]*$/;

/** Matches the `|` or `>` that starts a multi-line value in YAML. */
const BLOCK_SCALAR = /^[|>][+-]?\d?[+-]?[ \t]*(?:#.*)?$/;

/** A label counts as starting its line if it is preceded only by punctuation and at most three words, or one and a hyphen. */
const STARTS_LINE = /^[\s>*+#|"'`_-]*(?:[A-Za-z\d.)][\w.)-]*(?: [\w.)-]+){0,2} ?|\p{L}+-)?$/u;

/** Finds the end of a YAML block scalar, whose lines are indented further than its key. */
function indentedBlockEnd(text: string, nameAt: number, lineEnd: number): number {
  const indent = lineBefore(text, nameAt).search(/\S|$/);
  const line = /\n(?: *(?=\n)|( *)\S.*)/y;
  let end = lineEnd;
  line.lastIndex = lineEnd;
  for (let match = line.exec(text); match !== null; match = line.exec(text)) {
    const [, lineIndent] = match;
    const isBlank = lineIndent === undefined;
    if (isBlank) continue;
    if (lineIndent.length <= indent) break;
    end = line.lastIndex;
  }
  return end;
}

function isHarmlessFor(name: string, value: string, restOfLine: string): boolean {
  if (isHarmless(value, restOfLine)) return true;
  if (/key|schlüssel|ключ|密[钥鑰]|cred|secret$/i.test(name) && FILE_PATH.test(value)) return true;
  // The password is already hidden: `credentials: admin / [redacted]`.
  if (/^cred/i.test(name) && restOfLine.includes(REDACTED)) return true;
  if (/(?:token|токен|令牌)$/i.test(name) && TOKEN_ID.test(value)) return true;
  // Treat the value as a PIN only if it starts with at least four digits, so that `version pin: 2.x` isn't redacted.
  if (/^pin/i.test(name)) return !/^\d{4,}/.test(value);
  // A small number after one of these names is a count, not a secret: `pass: 12, fail: 3`, `token=5`.
  return /^(?:pass|token|pw)$/i.test(name) && /^\d{1,3}[.,;)]*$/.test(value);
}

/** Matches the start of the `| --- |` row under a Markdown table's header. */
const TABLE_DELIMITER_ROW = /^\s*(?:[|:][ :]*)?--/;
/** Matches from the end of an HTML element or a table cell to the end of the line. */
const AFTER_CELL = /(?:<(?:\/|br)| \|).*/;

/** The value after a name and separator, or `undefined` if there is nothing to hide. */
function valueSpan(text: string, name: string, nameAt: number, valueAt: number): Span | undefined {
  if (isWorkingDirectory(text, nameAt)) return undefined;
  OPENING.lastIndex = valueAt;
  const start = valueAt + (OPENING.exec(text)?.[0].length ?? 0);
  const line = lineFrom(text, start);
  const lineEnd = start + line.length;
  const restOfLine = line.trim();
  const separator = text.slice(nameAt + name.length, valueAt);
  // This is a table header; the rows below it were already checked.
  if (separator.endsWith('|') && (restOfLine === '' || TABLE_DELIMITER_ROW.test(text.slice(lineEnd, lineEnd + 80))))
    return undefined;

  if (restOfLine === '') return valueOnNextLine(text, name, lineEnd);
  if (BLOCK_SCALAR.test(restOfLine)) {
    const end = indentedBlockEnd(text, nameAt, lineEnd);
    return end > lineEnd ? { start, end } : undefined;
  }

  QUOTED.lastIndex = start;
  const [, quote, inside = ''] = QUOTED.exec(text) ?? [];
  if (quote !== undefined) {
    const from = start + quote.length;
    return isHarmlessFor(name, inside, inside) ? undefined : { start: from, end: from + inside.length };
  }

  VALUE_END.lastIndex = start;
  const value = text.slice(start, VALUE_END.exec(text)?.index);
  if (isHarmlessFor(name, value, restOfLine)) return undefined;
  // A secret can contain spaces, so the whole line is hidden for a passphrase, and after a `label:` that starts its line.
  const isWholeLine = (/[:：]/.test(separator) && STARTS_LINE.test(lineBefore(text, nameAt))) || /phrase/i.test(name);
  // Exclude trailing brackets from the secret, on the assumption that they were opened before the value.
  const secret = isWholeLine ? line.replace(AFTER_CELL, '').trimEnd() : value.replace(TRAILING_BRACKETS, '');
  return { start, end: start + secret.length };
}

/** Returns the span of a value on a line of its own, if that line is a single word with digits or symbols in it. */
function valueOnNextLine(text: string, name: string, lineEnd: number): Span | undefined {
  const loneWord = /(\s{1,40}(?:```\w*\s+)?)(\S{4,}) *(?=\n|$)/y;
  loneWord.lastIndex = lineEnd;
  const [, before = '', word = ''] = loneWord.exec(text) ?? [];
  if (isHarmlessFor(name, word, word) || !/^[a-z]*[^a-z].*[^:=]$/i.test(word)) return undefined;
  const start = lineEnd + before.length;
  return { start, end: start + word.length };
}

/**
 * Hides values that are labelled as secrets. Keeps text that only refers to a secret: states (`token: expired`), validation
 * messages (`password: property is missing`), placeholders, token ids, UPIDs, paths of key files.
 */
export function scrubNamedValues(text: string): Scrubbed {
  const spans: Span[] = [];
  let redacted = 0;
  LABEL_AND_SEPARATOR.lastIndex = 0;
  for (let match = LABEL_AND_SEPARATOR.exec(text); match !== null; match = LABEL_AND_SEPARATOR.exec(text)) {
    const name = match.groups?.name;
    if (name === undefined || isTokenName(text, match.index)) continue;
    const span = valueSpan(text, name, match.index, LABEL_AND_SEPARATOR.lastIndex);
    if (span === undefined) continue;
    // Don't count a value again if part of it was already redacted.
    if (!text.slice(span.start, span.end).includes(REDACTED)) redacted += 1;
    spans.push(span);
    LABEL_AND_SEPARATOR.lastIndex = Math.max(span.end, LABEL_AND_SEPARATOR.lastIndex);
  }
  return { text: hideSpans(text, spans).text, redacted };
}
