/** What the page and the card share: drawing, copying commands, and the keys in a map of guests. */
import { inLocalTime } from '../local-time.ts';
import { type Child, h } from '../tree.ts';
import { show } from './dom.ts';
import { followPointer } from './pointer.ts';

export const main = document.querySelector('main') ?? document.body;

export function paint(...content: readonly Child[]): void {
  show(main, inLocalTime(h('main', content)).children);
  // Copy buttons are drawn hidden, because they don't work in a saved report.
  for (const button of main.querySelectorAll<HTMLButtonElement>('[data-copy]')) button.hidden = false;
  // Each backup map is a single tab stop; the arrow keys move between its cells.
  for (const map of main.querySelectorAll('[data-map]'))
    map.querySelectorAll('a').forEach((cell, index) => {
      cell.tabIndex = index === 0 ? 0 : -1;
    });
}

/** Calls `handle` with the nearest element around a click that matches the selector. */
export function onClick(selector: string, handle: (target: Element, event: Event) => void): void {
  document.addEventListener('click', (event) => {
    const target = event.target instanceof Element ? event.target.closest(selector) : null;
    if (target !== null) handle(target, event);
  });
}

export function routeOf(link: Element): string {
  return link.getAttribute('href')?.slice(1) ?? '';
}

async function copy(button: Element): Promise<void> {
  try {
    await navigator.clipboard.writeText(button.getAttribute('data-copy') ?? '');
    button.textContent = 'Copied';
  } catch {
    // A host can deny the clipboard, but the user can still copy what is selected.
    getSelection()?.selectAllChildren(button.parentElement?.querySelector('code') ?? button);
    button.textContent = 'Selected';
  }
}

const ARROW_KEY_STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

function moveInMap(event: KeyboardEvent): void {
  const map = event.target instanceof Element ? event.target.closest('[data-map]') : null;
  const step = ARROW_KEY_STEPS[event.key];
  if (map === null || step === undefined) return;
  const cells = [...map.querySelectorAll('a')];
  const next = cells[cells.findIndex((cell) => cell.matches(':focus')) + step];
  if (next === undefined) return;
  event.preventDefault();
  for (const cell of cells) cell.tabIndex = cell === next ? 0 : -1;
  next.focus();
}

/** Opens the `details` with that id, and any that it is folded into. */
function reveal(id: string): void {
  const details = document.getElementById(id);
  for (let ancestor = details; ancestor !== null; ancestor = ancestor.parentElement)
    if (ancestor instanceof HTMLDetailsElement) ancestor.open = true;
  details?.querySelector('summary')?.focus({ preventScroll: true });
  details?.scrollIntoView({ block: 'nearest' });
}

export function listen(): void {
  onClick('[data-opens]', (mark) => reveal(mark.getAttribute('data-opens') ?? ''));
  onClick('[data-copy]', (button) => void copy(button));
  document.addEventListener('keydown', moveInMap);
  document.addEventListener('pointermove', followPointer);
  document.addEventListener('pointerdown', followPointer);
}
