/** Says how old a view's data is, and how its refresh went. */

import { formatDuration } from '../answer/units.ts';
import { MINUTE } from '../util/time/durations.ts';
import { type Failure, failureText, NOT_DELIVERED } from './answers.ts';
import { foldedUnder } from './elements.ts';
import { type Element, h } from './tree.ts';

const OUTDATED_AFTER = 10 * MINUTE;

export interface ReadState {
  /** The age of the oldest reply, in seconds. Undefined until the first one arrives. */
  readonly age?: number;
  readonly isRefreshing: boolean;
  /** Why an answer couldn't be refreshed. */
  readonly failure?: Failure;
}

/** Whether the view can no longer be taken for the present. */
export function isOutdated({ age = 0, failure }: ReadState): boolean {
  return age >= OUTDATED_AFTER || failure !== undefined;
}

/** A tool's own error is left out, because it is long. */
export function describeRefresh({ isRefreshing, failure }: ReadState): string {
  if (isRefreshing) return 'Refreshing …';
  if (failure === undefined) return '';
  const notice = "Couldn't refresh. Showing the previous data.";
  return failure.kind === NOT_DELIVERED ? `${notice} ${failure.error}` : notice;
}

function describeAge(age: number): string {
  const wholeMinutes = Math.floor(age / MINUTE);
  return `Read ${wholeMinutes === 0 ? 'less than a minute' : formatDuration(wholeMinutes * MINUTE)} ago.`;
}

/**
 * Draws the line above a view. The age stays outside the live region, or a screen reader would announce every minute. The
 * button keeps its place among the elements, and so its focus.
 */
export function drawReadState(state: ReadState): Element {
  const { age, failure } = state;
  const hasToolError = failure !== undefined && failure.kind !== NOT_DELIVERED;
  return h(
    isOutdated(state) ? 'div.read-state.outdated' : 'div.read-state',
    h('p.age', isOutdated(state) && h('b', 'Out of date. '), age !== undefined && describeAge(age)),
    h('button', { type: 'button', 'data-again': true }, 'Refresh'),
    h('p', { role: 'status' }, describeRefresh(state)),
    hasToolError && foldedUnder('Why', h('p.error', failureText(failure))),
  );
}
