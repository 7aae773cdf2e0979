/**
 * Keeps incidents open when the user chooses another period. Their ids don't always do that: a longer period joins a fault's
 * repeats, and dates what the metrics show more coarsely.
 */
import { HOUR } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';

/** The coarsest interval of a week's metrics. */
const TOLERANCE = 3 * HOUR;

interface Incident extends Period {
  readonly title: string;
}

/** Those that were open in the previous period, and haven't been found in this one. */
let awaited: readonly Incident[] = [];

function incidentOf(section: HTMLElement): Incident {
  const { from, to } = section.dataset;
  return { title: section.querySelector('b')?.textContent ?? '', from: Number(from), to: Number(to) };
}

function listSections(): readonly HTMLDetailsElement[] {
  return [...document.querySelectorAll<HTMLDetailsElement>('details.incident')];
}

/** To be called before a view is left. */
export function noteOpenIncidents(isChoiceOfPeriod: boolean): void {
  awaited = listSections()
    .filter(({ open }) => open && isChoiceOfPeriod)
    .map(incidentOf);
}

/** Returns the section with the same title that is nearest in time, if one is near enough. */
function findSection(wanted: Incident): HTMLDetailsElement | undefined {
  function distanceTo(section: HTMLDetailsElement): number {
    const { title, from, to } = incidentOf(section);
    return title === wanted.title ? Math.max(from - wanted.to, wanted.from - to) : Number.POSITIVE_INFINITY;
  }
  return listSections()
    .filter((section) => distanceTo(section) <= TOLERANCE)
    .sort((a, b) => distanceTo(a) - distanceTo(b))[0];
}

/** Opens the awaited incidents, and names those that this period lacks. To be called after each drawing. */
export function reopenIncidents(): void {
  const notice = document.querySelector('.not-in-period');
  if (notice === null) return;
  const found = awaited.map(findSection);
  for (const section of found) openWithFolds(section ?? null);
  awaited = awaited.filter((_, index) => found[index] === undefined);
  notice.textContent = awaited.map(({ title }) => `What you had opened isn't listed in this period: ${title}.`).join(' ');
}

/** Opens a section and any that it is folded into. */
export function openWithFolds(section: HTMLElement | null): void {
  for (let ancestor = section; ancestor !== null; ancestor = ancestor.parentElement)
    if (ancestor instanceof HTMLDetailsElement) ancestor.open = true;
}
