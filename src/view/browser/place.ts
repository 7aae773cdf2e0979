/** Remembers where the user was in each view, and takes them back there. */
import { main } from './screen.ts';

/** Elements are kept by name, because each view is drawn afresh. */
interface Place {
  readonly top: number;
  readonly focus: string | undefined;
  readonly isOpen: ReadonlyMap<string, boolean>;
}

/** By the id of an entry in the browser's history, because a view can be in there twice. */
const placesByEntry = new Map<string, Place>();
/** The place to return to, for as long as the view is still loading. */
let wanted: Place | undefined;

/** Names what can have the focus. A link goes by its target and a section by its label, which stay when the figures change. */
function namedControls(): ReadonlyMap<string, HTMLElement> {
  const named = new Map<string, HTMLElement>();
  const counts = new Map<string, number>();
  for (const element of document.querySelectorAll<HTMLElement>('a, summary, button, input, select')) {
    const label = element.matches('.part > summary') ? element.firstElementChild : element;
    const name = `${element.localName} ${element.getAttribute('href') ?? element.getAttribute('name') ?? label?.textContent}`;
    counts.set(name, (counts.get(name) ?? 0) + 1);
    named.set(`${name} ${counts.get(name)}`, element);
  }
  return named;
}

function sectionOf(control: Element): HTMLDetailsElement | null {
  return control.matches('summary') ? control.closest('details') : null;
}

function currentPlace(focused: Element | null): Place {
  const controls = [...namedControls()];
  const sections = controls.filter(([, control]) => sectionOf(control) !== null);
  return {
    top: scrollY,
    focus: controls.find(([, control]) => control === focused)?.[0],
    isOpen: new Map(sections.map(([name, summary]) => [name, sectionOf(summary)?.open === true])),
  };
}

/** Returns the id of the current entry in the browser's history, and gives it one if it is new. */
export function currentEntry(): string {
  if (typeof history.state !== 'string') history.replaceState(String(Math.random()), '');
  return history.state;
}

interface Move {
  /** The entry of the history that the user leaves. */
  readonly from: string;
  /** The entry whose place to return to. Without it, the new view starts at its top. */
  readonly backTo?: string;
  /** The link that was followed. The choice of another period keeps the place. */
  readonly link?: Element;
}

/** Empties the screen for the next view, or its sections would be open where those of the old one were. */
export function leaveView({ from, backTo, link }: Move): void {
  const place = wanted ?? currentPlace(link ?? document.activeElement);
  placesByEntry.set(from, place);
  if (link?.closest('[data-keeps-place]')) wanted = place;
  else wanted = backTo === undefined ? undefined : placesByEntry.get(backTo);
  main.replaceChildren();
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** To be called after each drawing, because the place may lie in an answer that arrives later. */
export function returnToPlace(): void {
  if (wanted === undefined) return;
  for (const [name, control] of namedControls()) {
    const section = sectionOf(control);
    if (section !== null) section.open = wanted.isOpen.get(name) ?? section.open;
    if (name === wanted.focus) control.focus({ preventScroll: true });
  }
  scrollTo(0, wanted.top);
  if (main.querySelector('.loading') === null) wanted = undefined;
}

// A user who moves on while the view loads isn't pulled back.
for (const type of ['keydown', 'pointerdown', 'wheel'])
  addEventListener(type, () => {
    wanted = undefined;
  });
