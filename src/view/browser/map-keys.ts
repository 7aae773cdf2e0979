/**
 * Makes each map a single tab stop, within which the arrow keys move. A map's `data-map` is the number of cells in a row. It is
 * 1 for a map whose rows depend on the window's width.
 */

function cellsOf(map: Element): readonly HTMLElement[] {
  return [...map.querySelectorAll<HTMLElement>('[aria-label]')];
}

function rowLengthOf(map: Element): number {
  return Number(map.getAttribute('data-map'));
}

/** A map is entered at the end of its first row, which in a calendar is today. */
export function setTabStops(): void {
  for (const map of document.querySelectorAll('[data-map]')) {
    const cells = cellsOf(map);
    const stop = cells.find((cell) => cell === document.activeElement) ?? cells[rowLengthOf(map) - 1];
    for (const cell of cells) cell.tabIndex = cell === stop ? 0 : -1;
  }
}

export function moveInMap(event: KeyboardEvent): void {
  const { target, key, altKey } = event;
  // Alt with an arrow key is the browser's Back or Forward.
  if (!(target instanceof HTMLElement) || altKey) return;
  const map = target.closest('[data-map]');
  if (map === null) return;
  const row = rowLengthOf(map);
  const step = { ArrowRight: 1, ArrowLeft: -1, ArrowDown: row, ArrowUp: -row }[key];
  const cells = cellsOf(map);
  const index = cells.indexOf(target);
  if (step === undefined || index < 0) return;
  event.preventDefault();
  cells[index + step]?.focus();
  setTabStops();
}
