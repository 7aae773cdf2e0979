/**
 * Views produce plain objects, which become DOM nodes in a browser and HTML in a report. Their text is never parsed as markup.
 */

type Attribute = string | number | boolean | undefined;

export type Attributes = Readonly<Record<string, Attribute>>;

/** Hides decorative graphics from screen readers. */
export const ARIA_HIDDEN = { 'aria-hidden': 'true' };

export interface Element {
  readonly tag: string;
  readonly attributes: Attributes;
  readonly children: readonly (Element | string)[];
}

/** An element's content. `false` and `undefined` draw nothing, so `condition && h(...)` works. */
export type Child = Element | string | number | false | undefined | readonly Child[];

/**
 * Creates an element.
 *
 * @param name a tag with CSS classes, such as `p.muted`
 * @param parts its attributes, if it has any, then its content
 */
export function h(name: string, ...parts: readonly [] | readonly [Attributes | Child, ...Child[]]): Element {
  const [tag = '', ...classes] = name.split('.');
  const classAttribute = classes.length === 0 ? {} : { class: classes.join(' ') };
  const [first, ...rest] = parts;
  return isAttributes(first)
    ? { tag, attributes: { ...classAttribute, ...first }, children: flatten(rest) }
    : { tag, attributes: classAttribute, children: flatten([first, ...rest]) };
}

function isAttributes(part: Attributes | Child): part is Attributes {
  return typeof part === 'object' && !Array.isArray(part) && !('tag' in part);
}

function flatten(child: Child): readonly (Element | string)[] {
  if (child === undefined || child === false) return [];
  if (typeof child === 'string') return [child];
  if (typeof child === 'number') return [String(child)];
  return 'tag' in child ? [child] : child.flatMap(flatten);
}

const ESCAPES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (char) => ESCAPES[char] ?? '');
}

const CHARACTERS = new Map(Object.entries(ESCAPES).map(([char, entity]) => [entity, char]));
/**
 * A text is unescaped in pieces of about this size, each cut just before an entity. Replacing millions of entities in one go
 * takes many times the memory of the text.
 */
const PIECE_CHARS = 65_536;

export function unescapeHtml(html: string): string {
  const pieces: string[] = [];
  for (let start = 0; start < html.length;) {
    const entity = html.indexOf('&', start + PIECE_CHARS);
    const end = entity < 0 ? html.length : entity;
    pieces.push(html.slice(start, end).replace(/&(?:amp|lt|gt|quot);/g, (match) => CHARACTERS.get(match) ?? ''));
    start = end;
  }
  return pieces.join('');
}

/** Void elements, which have no closing tag. */
const VOID_TAGS: ReadonlySet<string> = new Set(['br', 'input', 'meta']);

const GRAPHIC_TAGS: ReadonlySet<string> = new Set(['svg', 'i']);

/** Whether it shows neither text nor graphics. */
export function isBlank(child: Child): boolean {
  return flatten(child).every((node) =>
    typeof node === 'string' ? node.trim() === '' : !GRAPHIC_TAGS.has(node.tag) && isBlank(node.children),
  );
}

/** The text that an element shows, on one line. */
export function toText(child: Child): string {
  const textOf = (node: Element | string): string => (typeof node === 'string' ? node : node.children.map(textOf).join(''));
  return flatten(child).map(textOf).join('').replace(/\s+/g, ' ').trim();
}

export function toHtml(child: Child): string {
  // `join` would copy the text at every level of the page, which is megabytes with thousands of guests. `+` copies nothing.
  return flatten(child).reduce<string>(
    (html, node) => html + (typeof node === 'string' ? escapeHtml(node) : elementHtml(node)),
    '',
  );
}

function elementHtml({ tag, attributes, children }: Element): string {
  const pairs = Object.entries(attributes)
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([name, value]) => (value === true ? ` ${name}` : ` ${name}="${escapeHtml(String(value))}"`));
  const open = `<${tag}${pairs.join('')}>`;
  return VOID_TAGS.has(tag) ? open : `${open}${toHtml(children)}</${tag}>`;
}
