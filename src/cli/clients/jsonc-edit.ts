/**
 * Edits a JSON file's text while preserving comments, order, indentation and trailing commas, because people edit these
 * files by hand. jsonc-parser's `modify` isn't used: it reformats the neighbouring entry, and moves its comment to ours.
 */
import { createScanner, getNodeValue, type Node, type ParseError, parseTree } from 'jsonc-parser';

/** Parses JSON with comments and trailing commas. @throws SyntaxError with the line number */
export function parseJsonc(text: string): unknown {
  // Copy the result, because the parser's objects have no prototype, which makes them unequal to ordinary ones.
  return JSON.parse(JSON.stringify(getNodeValue(parseToTree(text))));
}

/**
 * Sets the value at a key path and returns the new text. Creates missing parent objects and replaces an existing value.
 *
 * @throws SyntaxError if the text isn't JSON, TypeError if a parent isn't an object
 */
export function setJsonc(text: string, path: readonly string[], value: unknown): string {
  let node = parseToTree(text);
  for (const [depth, key] of path.entries()) {
    if (node.type !== 'object') throw new TypeError(`${path.slice(0, depth).join('.') || 'the file'} is not an object`);
    const member = findMemberValue(node, key);
    if (member === undefined) {
      const nestedValue = nestUnderKeys(path.slice(depth + 1), value);
      return appendChildren(text, node, `${JSON.stringify(key)}: `, [nestedValue]);
    }
    node = member;
  }
  const print = createPrinter(text, lineIndent(text, node.offset));
  return text.slice(0, node.offset) + print(value) + text.slice(endOf(node));
}

/** Wraps a value in one object per key: `['a', 'b']` gives `{ a: { b: value } }`. */
function nestUnderKeys(keys: readonly string[], value: unknown): unknown {
  return keys.reduceRight((inner, key) => ({ [key]: inner }), value);
}

/** Appends values to the array at a key path and returns the new text. A missing array is created. */
export function appendJsonc(text: string, path: readonly string[], ...values: readonly unknown[]): string {
  if (values.length === 0) return text;
  const node = findNode(text, path);
  if (node === undefined) return setJsonc(text, path, values);
  if (node.type !== 'array') throw new TypeError(`${path.join('.')} is not a list`);
  return appendChildren(text, node, '', values);
}

/** Removes items of the array at a key path, with their commas. Comments outside the items stay. */
export function removeJsonc(text: string, path: readonly string[], indices: ReadonlySet<number>): string {
  const list = findNode(text, path);
  const items = list?.type === 'array' ? (list.children ?? []) : [];
  const missingIndex = [...indices].find((index) => items[index] === undefined);
  if (missingIndex !== undefined) throw new TypeError(`${path.join('.')} has no item ${missingIndex}`);
  const lastKept = items.findLast((_, index) => !indices.has(index));
  const lastItem = items.at(-1);
  const hasTrailingComma = lastItem !== undefined && findCommaAfter(text, lastItem) !== undefined;
  const removedRanges = items.flatMap((item, index) => {
    if (indices.has(index)) return itemRanges(text, item);
    // The item that becomes the last loses its comma, unless the list had a trailing one.
    return item === lastKept && !hasTrailingComma ? commaRanges(text, item) : [];
  });
  return deleteRanges(text, removedRanges);
}

interface TextRange {
  readonly start: number;
  /** Exclusive. */
  readonly end: number;
}

/** @param ranges in the order in which they occur in the text */
function deleteRanges(text: string, ranges: readonly TextRange[]): string {
  let keptText = '';
  let position = 0;
  for (const { start, end } of ranges) {
    keptText += text.slice(position, start);
    position = end;
  }
  return keptText + text.slice(position);
}

/** Returns the ranges to delete for an item and its comma. If nothing else is on the item's lines, they are deleted whole. */
function itemRanges(text: string, item: Node): readonly TextRange[] {
  const comma = commaRanges(text, item);
  const wholeLines = findWholeLines(text, item);
  if (wholeLines === undefined) return [{ start: item.offset, end: endOf(item) }, ...comma];
  const commaOnLaterLine = comma.filter(({ start }) => start >= wholeLines.end);
  return [wholeLines, ...commaOnLaterLine];
}

/** Matches the rest of a line, with its line break, if it holds only blanks and at most one comma. */
const EMPTY_REST_OF_LINE = /^[ \t]*(?:,[ \t]*)?\r?\n/;

/** Returns the range of an item's lines, or undefined if they hold more than the item and its comma. */
function findWholeLines(text: string, item: Node): TextRange | undefined {
  let indentStart = item.offset;
  while (text[indentStart - 1] === ' ' || text[indentStart - 1] === '\t') indentStart -= 1;
  const isFirstOnLine = text[indentStart - 1] === '\n';
  if (!isFirstOnLine) return undefined;
  const restOfLine = EMPTY_REST_OF_LINE.exec(text.slice(endOf(item)))?.[0];
  return restOfLine === undefined ? undefined : { start: indentStart, end: endOf(item) + restOfLine.length };
}

/** Returns the range of the comma after an item, or an empty list if it has none. */
function commaRanges(text: string, item: Node): readonly TextRange[] {
  const start = findCommaAfter(text, item);
  return start === undefined ? [] : [{ start, end: start + 1 }];
}

/** Returns the position of the next token after a node, if that token is a comma. */
function findCommaAfter(text: string, node: Node): number | undefined {
  const skipsBlanksAndComments = true;
  const scanner = createScanner(text, skipsBlanksAndComments);
  scanner.setPosition(endOf(node));
  scanner.scan();
  const nextTokenStart = scanner.getTokenOffset();
  return text[nextTokenStart] === ',' ? nextTokenStart : undefined;
}

function findNode(text: string, path: readonly string[]): Node | undefined {
  return path.reduce<Node | undefined>((parent, key) => parent && findMemberValue(parent, key), parseToTree(text));
}

/**
 * Returns the value under a key; a member's two children are its key and its value. If the key occurs twice, the last one
 * counts, as it does for clients.
 */
function findMemberValue(parent: Node, key: string): Node | undefined {
  return parent.children?.findLast(({ children }) => children?.[0]?.value === key)?.children?.[1];
}

const endOf = (node: Node): number => node.offset + node.length;
const detectLineEnding = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n');

const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//g;

/** Appends to an object or a list, after any comments. `keyPrefix` is `"key": ` for an object, and empty for a list. */
function appendChildren(text: string, parent: Node, keyPrefix: string, values: readonly unknown[]): string {
  const lastChild = parent.children?.at(-1);
  const parentIndent = lineIndent(text, parent.offset);
  const indent = lastChild === undefined ? parentIndent + detectIndentUnit(text) : lineIndent(text, lastChild.offset);
  const childrenEnd = lastChild === undefined ? parent.offset + 1 : endOf(lastChild);
  const closingBracket = endOf(parent) - 1;
  // Between the last child and the bracket, there can be comments and a trailing comma. Both are kept.
  const trailingText = text.slice(childrenEnd, closingBracket).trimEnd();
  const hasTrailingComma = trailingText.replace(COMMENT, '').includes(',');
  const needsComma = lastChild !== undefined && !hasTrailingComma;

  const eol = detectLineEnding(text);
  const print = createPrinter(text, indent);
  const textBefore = text.slice(0, childrenEnd) + (needsComma ? ',' : '') + trailingText;
  const addedText = values.map((value) => indent + keyPrefix + print(value)).join(`,${eol}`);
  const textAfter = parentIndent + text.slice(closingBracket);
  return [textBefore, addedText, textAfter].join(eol);
}

/** Returns a function that formats a value with the file's indentation and line ending. */
function createPrinter(text: string, indent: string): (value: unknown) => string {
  const unit = detectIndentUnit(text);
  const newLine = detectLineEnding(text) + indent;
  return (value) => JSON.stringify(value, undefined, unit).replaceAll('\n', newLine);
}

/** Returns the indentation of the line containing `position`. */
function lineIndent(text: string, position: number): string {
  const lineStart = text.lastIndexOf('\n', position - 1) + 1;
  return /^[ \t]*/.exec(text.slice(lineStart))?.[0] ?? '';
}

/** Detects the file's indentation unit from its first key. */
function detectIndentUnit(text: string): string {
  return /^([ \t]+)"/m.exec(text)?.[1] ?? '  ';
}

function parseToTree(text: string): Node {
  const errors: ParseError[] = [];
  // A space in place of the byte order mark keeps every position.
  const root = parseTree(text.replace(/^\uFEFF/, ' '), errors, { allowTrailingComma: true });
  if (root !== undefined && errors.length === 0) return root;
  const offset = errors[0]?.offset ?? text.length;
  const line = text.slice(0, offset).split('\n').length;
  throw new SyntaxError(`line ${line} is not JSON${offset >= text.length ? ': the file ends too early' : ''}`);
}
