/** What the page and the card share: drawing, copying commands, and filtering the guests. */
import type { Clock } from '../../util/time/clock.ts';
import { routeWithChoice } from '../guest-choice.ts';
import { inLocalTime } from '../local-time.ts';
import { type Child, h } from '../tree.ts';
import { show } from './dom.ts';
import { moveInMap, setTabStops } from './map-keys.ts';
import { openWithFolds, reopenIncidents } from './open-incidents.ts';
import { enterChart, followPointer, hideMarker, moveInChart } from './pointer.ts';
import { keepSections } from './sections.ts';

export const main = document.querySelector('main') ?? document.body;

export function paint(...content: readonly Child[]): void {
  keepSections(() => show(main, inLocalTime(h('main', content)).children));
  reopenIncidents();
  // Copy buttons are drawn hidden, because they don't work in a saved report.
  for (const button of main.querySelectorAll<HTMLButtonElement>('[data-copy]')) button.hidden = false;
  setTabStops();
}

/** Calls `handle` with the nearest element around a click that matches the selector. */
export function onClick(selector: string, handle: (target: Element, event: MouseEvent) => void): void {
  document.addEventListener('click', (event) => {
    const target = event.target instanceof Element ? event.target.closest(selector) : null;
    if (target !== null) handle(target, event);
  });
}

/** How long typing must pause before the server is asked. */
const TYPING_PAUSE_MS = 250;

/** Calls `handle` with the new route whenever the user changes the form that filters the guests. */
export function onChoice(clock: Clock, handle: (route: string) => void): void {
  let cancel: (() => void) | undefined;
  document.addEventListener('submit', (event) => event.preventDefault());
  document.addEventListener('input', ({ target }) => {
    const form = target instanceof Element ? target.closest<HTMLFormElement>('form[data-route]') : null;
    if (form === null) return;
    const apply = (): void => {
      const choice = Object.fromEntries([...new FormData(form)].map(([key, value]) => [key, String(value)]));
      // The user may have left the view during the pause.
      if (form.isConnected) handle(routeWithChoice(form.dataset['route'] ?? '', choice));
    };
    cancel?.();
    if (target instanceof HTMLInputElement) cancel = clock.after(TYPING_PAUSE_MS, apply);
    else apply();
  });
}

export function routeOf(link: Element): string {
  return link.getAttribute('href')?.slice(1) ?? '';
}

async function copy(button: Element): Promise<void> {
  for (const each of main.querySelectorAll('[data-copy]')) each.textContent = 'Copy';
  try {
    await navigator.clipboard.writeText(button.getAttribute('data-copy') ?? '');
    button.textContent = 'Copied';
  } catch {
    // A host can deny the clipboard, but the user can still copy what is selected.
    getSelection()?.selectAllChildren(button.parentElement?.querySelector('code') ?? button);
    button.textContent = 'Selected';
  }
}

/** Opens a section and any that it is folded into, and brings it into sight. */
export function reveal(details: HTMLElement | null): void {
  openWithFolds(details);
  details?.querySelector('summary')?.focus({ preventScroll: true });
  details?.scrollIntoView({ block: 'nearest' });
}

export function listen(): void {
  onClick('[data-opens]', (mark) => reveal(document.getElementById(mark.getAttribute('data-opens') ?? '')));
  onClick('[data-copy]', (button) => void copy(button));
  document.addEventListener('keydown', moveInMap);
  document.addEventListener('keydown', moveInChart);
  document.addEventListener('focusin', enterChart);
  document.addEventListener('focusout', hideMarker);
  document.addEventListener('pointermove', followPointer);
  document.addEventListener('pointerdown', followPointer);
}
