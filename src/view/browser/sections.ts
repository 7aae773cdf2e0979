/**
 * Remembers which sections (`<details>`) the user has opened or closed. They go by name, because a refresh can put a newer incident
 * in an older one's place. The choices can be written as a query, such as `open=PVE-B14&closed=Nodes`.
 */
import { groupBy } from '../../util/collections/group-by.ts';

/** Whether each section was open as it was drawn. */
let drawn: ReadonlyMap<string, boolean> = new Map();
/** Whether a section is open, for those that the user has changed. It may name a section whose answer is yet to come. */
const chosen = new Map<string, boolean>();

/** Names a section by its id, or else by its label without what changes with the figures: `5 warnings` becomes `warning`. */
function labelOf(section: HTMLDetailsElement): string {
  const label = section.querySelector(section.matches('.part') ? 'span' : 'summary')?.textContent ?? '';
  return section.id || label.replace(/^[\d,]+ (.*?)s?$/, '$1').replace(/:.*/, '');
}

function namedSections(): ReadonlyMap<string, HTMLDetailsElement> {
  return nameEach(document.querySelectorAll('details'), labelOf);
}

/** Maps names to elements. The second with the same label is `label 2`. */
export function nameEach<T>(elements: Iterable<T>, labelOf: (element: T) => string): ReadonlyMap<string, T> {
  const groups = [...groupBy([...elements], labelOf)];
  return new Map(
    groups.flatMap(([label, group]) => group.map((each, index) => [index === 0 ? label : `${label} ${index + 1}`, each])),
  );
}

function noteChoices(): void {
  for (const [name, { open }] of namedSections()) {
    if (open === drawn.get(name)) chosen.delete(name);
    else chosen.set(name, open);
  }
}

/** Calls `redraw`, and then gives the sections the states and the focus that they had. */
export function keepSections(redraw: () => void): void {
  noteChoices();
  const focused = [...namedSections()].find(([, section]) => section.firstElementChild === document.activeElement)?.[0];
  redraw();
  const sections = namedSections();
  drawn = new Map([...sections].map(([name, { open }]) => [name, open]));
  for (const [name, section] of sections) {
    section.open = chosen.get(name) ?? section.open;
    if (name === focused) section.querySelector('summary')?.focus({ preventScroll: true });
  }
}

export function sectionsQuery(): string {
  noteChoices();
  return String(new URLSearchParams([...chosen].map(([name, isOpen]) => [isOpen ? 'open' : 'closed', name])));
}

/** Replaces the choices, for a view that isn't drawn yet. */
export function chooseSections(query: string): void {
  chosen.clear();
  for (const [state, name] of new URLSearchParams(query)) chosen.set(name, state === 'open');
}

/** Returns the section that was opened last, if it is drawn. */
export function lastOpenedSection(): HTMLDetailsElement | undefined {
  const [name = ''] = [...chosen].findLast(([, isOpen]) => isOpen) ?? [];
  return namedSections().get(name);
}
