/** Moves a chart's marker, by mouse, finger or keyboard. The marker is hidden while it has no `x`. */
import { minIndex } from 'd3-array';

type Readout = readonly [x: string, words: string];

function plotAround(target: EventTarget | null): HTMLElement | null {
  return target instanceof Element ? target.closest<HTMLElement>('[data-readouts]') : null;
}

function readoutsOf(plot: HTMLElement): readonly Readout[] {
  return JSON.parse(plot.dataset['readouts'] ?? '[]');
}

function positionOf(plot: HTMLElement): number {
  return Number(plot.getAttribute('aria-valuenow'));
}

export function hideMarker(): void {
  document.querySelector('.pointer[x]')?.removeAttribute('x');
}

/** Puts the marker on a readout, and labels it. Does nothing if there is no such readout. */
function mark(plot: HTMLElement, index: number): void {
  const readout = readoutsOf(plot)[index];
  const label = plot.querySelector<HTMLElement>('.readout');
  if (readout === undefined || label === null) return;
  const [x, words] = readout;
  hideMarker();
  plot.querySelector('.pointer')?.setAttribute('x', x);
  plot.setAttribute('aria-valuenow', String(index));
  plot.setAttribute('aria-valuetext', words);
  label.textContent = words;
  // The further right the marker, the more of its label lies to the left, so the label stays within the chart's width.
  label.style.left = x;
  label.style.translate = `-${x}`;
}

/** Marks the value nearest to the mouse or finger. The marker stays when the finger is lifted. */
export function followPointer({ target, clientX }: PointerEvent): void {
  hideMarker();
  const plot = plotAround(target);
  if (plot === null) return;
  const { left, width } = plot.getBoundingClientRect();
  const percent = ((clientX - left) / width) * 100;
  const nearest = minIndex(readoutsOf(plot), ([x]) => Math.abs(Number.parseFloat(x) - percent));
  mark(plot, nearest);
}

export function enterChart({ target }: FocusEvent): void {
  const plot = plotAround(target);
  if (plot !== null) mark(plot, positionOf(plot));
}

export function moveInChart(event: KeyboardEvent): void {
  const plot = plotAround(event.target);
  // Alt with an arrow key is the browser's Back or Forward.
  if (plot === null || event.altKey) return;
  const position = positionOf(plot);
  const index = { ArrowLeft: position - 1, ArrowRight: position + 1, Home: 0, End: readoutsOf(plot).length - 1 }[event.key];
  if (index === undefined) return;
  event.preventDefault();
  mark(plot, index);
}
