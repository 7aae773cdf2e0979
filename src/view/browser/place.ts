/** Remembers where the user was in each view, and takes them back there. */
import { noteOpenIncidents } from './open-incidents.ts';
import { main } from './screen.ts';
import { chooseSections, nameEach, sectionsQuery } from './sections.ts';

/** Elements are kept by name, because each view is drawn afresh. */
interface Place {
  readonly top: number;
  readonly focus: string | undefined;
  /** The sections that were opened or closed. */
  readonly sections: string;
}

/** By the id of an entry in the browser's history, because a view can be in there twice. */
const placesByEntry = new Map<string, Place>();
/** The place to return to, for as long as the view is still loading. */
let wanted: Place | undefined;

/** Names what can have the focus. A link goes by its target and a section by its label, which stay when the figures change. */
function namedControls(): ReadonlyMap<string, HTMLElement> {
  return nameEach(document.querySelectorAll<HTMLElement>('a, summary, button, input, select'), (element) => {
    const label = element.matches('.part > summary') ? element.firstElementChild : element;
    return `${element.localName} ${element.getAttribute('href') ?? element.getAttribute('name') ?? label?.textContent}`;
  });
}

function currentPlace(focused: Element | null): Place {
  const focus = [...namedControls()].find(([, control]) => control === focused)?.[0];
  return { top: scrollY, focus, sections: sectionsQuery() };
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

/** Empties the screen for the next view, and chooses that view's sections. */
export function leaveView({ from, backTo, link }: Move): void {
  const place = wanted ?? currentPlace(link ?? document.activeElement);
  placesByEntry.set(from, place);
  const isChoiceOfPeriod = Boolean(link?.closest('[data-keeps-place]'));
  noteOpenIncidents(isChoiceOfPeriod);
  if (isChoiceOfPeriod) wanted = place;
  else wanted = backTo === undefined ? undefined : placesByEntry.get(backTo);
  main.replaceChildren();
  chooseSections(wanted?.sections ?? '');
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
}

/** To be called after each drawing, because the place may lie in an answer that arrives later. */
export function returnToPlace(): void {
  if (wanted === undefined) return;
  namedControls()
    .get(wanted.focus ?? '')
    ?.focus({ preventScroll: true });
  scrollTo(0, wanted.top);
  if (main.querySelector('.loading') === null) wanted = undefined;
}

// A user who moves on while the view loads isn't pulled back.
for (const type of ['keydown', 'pointerdown', 'wheel'])
  addEventListener(type, () => {
    wanted = undefined;
  });
