import type { Element as Drawn } from '../tree.ts';

const SVG = 'http://www.w3.org/2000/svg';

/** Turns a virtual element into a DOM node. Text becomes text nodes, so it is never read as markup. */
function build(node: Drawn | string, space: string | null): Node {
  if (typeof node === 'string') return document.createTextNode(node);
  const own = node.tag === 'svg' ? SVG : space;
  const element = own === null ? document.createElement(node.tag) : document.createElementNS(own, node.tag);
  update(element, node);
  element.append(...node.children.map((child) => build(child, own)));
  return element;
}

function update(element: Element, { attributes }: Drawn): void {
  const wanted = new Map(Object.entries(attributes).filter(([, value]) => value !== undefined && value !== false));
  for (const name of element.getAttributeNames()) if (!wanted.has(name)) element.removeAttribute(name);
  for (const [name, value] of wanted) {
    const text = value === true ? '' : String(value);
    if (element.getAttribute(name) !== text) element.setAttribute(name, text);
  }
}

/** Updates an element's children to match `drawn`. Elements with the same tag are updated in place, which keeps the focus. */
export function show(parent: Element, drawn: readonly (Drawn | string)[]): void {
  const space = parent.namespaceURI === SVG ? SVG : null;
  drawn.forEach((node, index) => {
    const there = parent.childNodes[index];
    if (there === undefined) parent.append(build(node, space));
    else if (typeof node === 'string') {
      if (!(there instanceof Text)) there.replaceWith(node);
      else if (there.data !== node) there.data = node;
    } else if (there instanceof Element && there.localName === node.tag) {
      // A `<details>` element stays open or closed, as the reader left it.
      const open = there instanceof HTMLDetailsElement ? there.open : undefined;
      update(there, node);
      if (there instanceof HTMLDetailsElement && open !== undefined) there.open = open;
      show(there, node.children);
    } else there.replaceWith(build(node, space));
  });
  while (parent.childNodes.length > drawn.length) parent.lastChild?.remove();
}
