import { least } from 'd3-array';

/**
 * Moves a chart's marker to the value nearest to the mouse or finger, and labels it. The marker is hidden while it
 * has no `x`, and stays when the finger is lifted.
 */
export function followPointer({ target, clientX }: PointerEvent): void {
  document.querySelector('.pointer[x]')?.removeAttribute('x');
  const plot = target instanceof Element ? target.closest<HTMLElement>('[data-readouts]') : null;
  const marker = plot?.querySelector('.pointer');
  if (!plot || !marker) return;
  const { left, width } = plot.getBoundingClientRect();
  const percent = ((clientX - left) / width) * 100;
  const readouts: readonly (readonly [x: string, words: string])[] = JSON.parse(plot.dataset['readouts'] ?? '[]');
  const nearest = least(readouts, ([x]) => Math.abs(Number.parseFloat(x) - percent));
  const label = marker.querySelector('text');
  if (nearest === undefined || label === null) return;
  const [x, words] = nearest;
  marker.setAttribute('x', x);
  label.textContent = words;
  // The further right the marker, the more of its label lies to the left, so it stays on the screen.
  label.setAttribute('x', String((-label.getComputedTextLength() * Number.parseFloat(x)) / 100));
}
