/** Reads the JSON files that people edit by hand. Comments and trailing commas are allowed. */
import { getNodeValue, type JSONPath, type ParseErrorCode, parseTree, printParseErrorCode, visit } from 'jsonc-parser';
import { type Parsed, sentenceProblem, type ValueProblem } from './parsed.ts';
import { quoted } from './quoted.ts';

/** Limits nesting, because the parser recurses. Our deepest setting is on the fifth level. */
const MAX_FILE_DEPTH = 32;
/**
 * Limits the values in a file, because each invalid one takes far more memory as a schema issue than as text. This allows
 * 10,000 entries with 25 values each.
 */
export const MAX_VALUES = 250_000;
/** A container is a list or an object. */
const MAX_ENTRIES_PER_CONTAINER = 10_000;
const PARSER_OPTIONS = { allowTrailingComma: true };
const ACCEPTS = 'JSON with straight double quotes; comments and trailing commas are allowed';
const BACKSLASH = 'has a single backslash in a string (write each one twice, or use /)';

const CAUSES: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  InvalidEscapeCharacter: BACKSLASH,
  InvalidUnicode: BACKSLASH,
  InvalidSymbol: 'has text outside double quotes',
  InvalidCharacter: 'has a control character in a string',
  UnexpectedEndOfString: 'has a string without its closing quotation mark',
  UnexpectedEndOfComment: 'has a comment that never ends',
  PropertyNameExpected: 'lacks a name in double quotes',
  ValueExpected: 'lacks a value',
  ColonExpected: 'lacks a colon',
  CommaExpected: 'lacks a comma before it',
  CloseBraceExpected: 'lacks a closing }',
  CloseBracketExpected: 'lacks a closing ]',
  EndOfFileExpected: 'has text after the end',
};

/** Thrown to stop at the first problem. The parser would otherwise go on, and report its consequences too. */
class InvalidJson extends Error {
  readonly accepts: string;

  constructor(what: string, accepts = ACCEPTS) {
    super(what);
    this.accepts = accepts;
  }
}

/** Called when the object at `path` has a key twice. Returns true to go on parsing, or false to reject the file. */
type RepeatedKeyHandler = (path: JSONPath, problem: ValueProblem) => boolean;

/** Parses a file's text. A fault names the line and the cause, and quotes nothing but a plain key: values may be secrets. */
export function parseJsonFile(written: string, maxValues: number = MAX_VALUES, onRepeat?: RepeatedKeyHandler): Parsed<unknown> {
  const text = withPlainIndents(written);
  if (text.trim() === '') return { fault: sentenceProblem('the file is empty', ACCEPTS) };
  const fault = findFirstProblem(text, maxValues, onRepeat);
  if (fault !== undefined) return { fault };
  const tree = parseTree(text, [], PARSER_OPTIONS);
  return { value: tree === undefined ? undefined : getNodeValue(tree) };
}

/** A list or object whose end hasn't been reached. */
interface OpenContainer {
  readonly line: number;
  /** The line of every key seen in it. */
  readonly keys: Map<string, number>;
  entries: number;
}

/** Replaces no-break spaces in indentation with ordinary ones. Text pasted from a web page is indented with no-break spaces. */
export function withPlainIndents(text: string): string {
  return text.replace(/^[ \t\u00a0]+/gm, (indent) => indent.replaceAll('\u00a0', ' '));
}

/** Returns the first syntax error, repeated key or exceeded limit. The parser counts lines and columns from 0. */
function findFirstProblem(text: string, maxValues: number, onRepeat: RepeatedKeyHandler | undefined): ValueProblem | undefined {
  const openContainers: OpenContainer[] = [];
  let valueCount = 0;
  const countValue = (): void => {
    valueCount += 1;
    if (valueCount > maxValues) throw new InvalidJson(`the file has more than ${maxValues} values`, 'fewer');
    const parent = openContainers.at(-1);
    if (parent === undefined) return;
    parent.entries += 1;
    if (parent.entries > MAX_ENTRIES_PER_CONTAINER)
      throw new InvalidJson(
        `line ${parent.line + 1} starts a list or object with more than ${MAX_ENTRIES_PER_CONTAINER} entries`,
        'fewer',
      );
  };
  const beginContainer = (_offset: number, _length: number, line: number): void => {
    countValue();
    openContainers.push({ line, keys: new Map(), entries: 0 });
    if (openContainers.length > MAX_FILE_DEPTH)
      throw new InvalidJson(`line ${line + 1} is nested more than ${MAX_FILE_DEPTH} levels deep`);
  };
  const endContainer = (): void => void openContainers.pop();
  const onObjectProperty = (
    key: string,
    _offset: number,
    _length: number,
    line: number,
    _column: number,
    path: () => JSONPath,
  ): void => {
    const earlierLine = openContainers.at(-1)?.keys.get(key);
    openContainers.at(-1)?.keys.set(key, line);
    if (earlierLine === undefined) return;
    const accepts = 'each name once: rename or remove one of them';
    const what = `line ${line + 1} repeats ${quoted(key)} from line ${earlierLine + 1}`;
    const isHandled = onRepeat?.(path(), sentenceProblem(what, accepts)) ?? false;
    if (!isHandled) throw new InvalidJson(what, accepts);
  };
  const onError = (code: ParseErrorCode, _offset: number, _length: number, line: number, column: number): void => {
    throw new InvalidJson(`line ${line + 1}, column ${column + 1} ${CAUSES[printParseErrorCode(code)] ?? 'is not JSON'}`);
  };
  try {
    visit(
      text,
      {
        onObjectBegin: beginContainer,
        onArrayBegin: beginContainer,
        onObjectEnd: endContainer,
        onArrayEnd: endContainer,
        onObjectProperty,
        onLiteralValue: countValue,
        onError,
      },
      PARSER_OPTIONS,
    );
    return undefined;
  } catch (thrown) {
    if (thrown instanceof InvalidJson) return sentenceProblem(thrown.message, thrown.accepts);
    throw thrown;
  }
}
