import type { Element as Drawn } from '../tree.ts';

const SVG_NAMESPACE = 'http://www.w3.org/2000/svg';

/** Turns a virtual element into a DOM node. Text becomes text nodes, so it is never read as markup. */
function build(node: Drawn | string, namespace: string | null): Node {
  if (typeof node === 'string') return document.createTextNode(node);
  const ownNamespace = node.tag === 'svg' ? SVG_NAMESPACE : namespace;
  const element = ownNamespace === null ? document.createElement(node.tag) : document.createElementNS(ownNamespace, node.tag);
  updateAttributes(element, node);
  element.append(...node.children.map((child) => build(child, ownNamespace)));
  return element;
}

function updateAttributes(element: Element, { attributes }: Drawn): void {
  const wanted = new Map(Object.entries(attributes).filter(([, value]) => value !== undefined && value !== false));
  for (const name of element.getAttributeNames()) if (!wanted.has(name)) element.removeAttribute(name);
  for (const [name, value] of wanted) {
    const text = value === true ? '' : String(value);
    if (element.getAttribute(name) !== text) element.setAttribute(name, text);
  }
}

/** Updates an element's children to match `drawn`. Elements with the same tag are updated in place, which keeps the focus. */
export function show(parent: Element, drawn: readonly (Drawn | string)[]): void {
  const namespace = parent.namespaceURI === SVG_NAMESPACE ? SVG_NAMESPACE : null;
  drawn.forEach((node, index) => {
    const existing = parent.childNodes[index];
    if (existing === undefined) parent.append(build(node, namespace));
    else updateNode(existing, node, namespace);
  });
  while (parent.childNodes.length > drawn.length) parent.lastChild?.remove();
}

function updateNode(existing: ChildNode, node: Drawn | string, namespace: string | null): void {
  if (typeof node === 'string') {
    if (!(existing instanceof Text)) existing.replaceWith(node);
    else if (existing.data !== node) existing.data = node;
  } else if (existing instanceof Element && existing.localName === node.tag) {
    updateAttributes(existing, node);
    // Once the user has chosen, the attribute alone no longer selects an option.
    if (existing instanceof HTMLOptionElement) existing.selected = existing.defaultSelected;
    show(existing, node.children);
  } else existing.replaceWith(build(node, namespace));
}
