/**
 * Sets one value in a JSON file while preserving comments, order, indentation and trailing commas. People edit these files by hand.
 * The parser's own `modify` isn't used: it reformats the neighbouring entry, and moves that entry's comment to ours.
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
      const nested = path.slice(depth + 1).reduceRight((inner, outer) => ({ [outer]: inner }), value);
      return appendChildren(text, node, `${JSON.stringify(key)}: `, [nested]);
    }
    node = member;
  }
  const print = createPrinter(text, lineIndent(text, node.offset));
  return text.slice(0, node.offset) + print(value) + text.slice(endOf(node));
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
  const keptTexts = removedRanges.map(({ start }, index) => text.slice(removedRanges[index - 1]?.end ?? 0, start));
  return keptTexts.join('') + text.slice(removedRanges.at(-1)?.end ?? 0);
}

interface TextRange {
  readonly start: number;
  readonly end: number;
}

/** Returns the ranges to delete for an item and its comma. If nothing else is on the item's lines, they are deleted whole. */
function itemRanges(text: string, item: Node): readonly TextRange[] {
  let start = item.offset;
  while (text[start - 1] === ' ' || text[start - 1] === '\t') start -= 1;
  const comma = commaRanges(text, item);
  const restOfLine = /[ \t]*(?:,[ \t]*)?\r?\n/y;
  restOfLine.lastIndex = endOf(item);
  const hasOwnLines = text[start - 1] === '\n' && restOfLine.test(text);
  if (!hasOwnLines) return [{ start: item.offset, end: endOf(item) }, ...comma];
  const end = restOfLine.lastIndex;
  return [{ start, end }, ...comma.filter((range) => range.start >= end)];
}

function commaRanges(text: string, item: Node): readonly TextRange[] {
  const start = findCommaAfter(text, item);
  return start === undefined ? [] : [{ start, end: start + 1 }];
}

function findCommaAfter(text: string, node: Node): number | undefined {
  const scanner = createScanner(text, true);
  scanner.setPosition(endOf(node));
  scanner.scan();
  return text[scanner.getTokenOffset()] === ',' ? scanner.getTokenOffset() : undefined;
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
  const trailingText = text.slice(childrenEnd, closingBracket).trimEnd();
  const needsComma = lastChild !== undefined && !trailingText.replace(COMMENT, '').includes(',');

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
  return /^[ \t]*/.exec(text.slice(text.lastIndexOf('\n', position - 1) + 1))?.[0] ?? '';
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
