/** Whether notifications reached their targets. A task's log and the journal use the same words for it. */

import { DAY } from '../util/time/durations.ts';
import type { Delivery } from './digest.ts';
import { quoteOf } from './line-group.ts';
import type { Bucket } from './tally.ts';

export function parseDelivery(line: string): Delivery | undefined {
  const [, outcome, target, reason = ''] = /(notified|could not notify) via target `([^`]+)`:? ?(.*)/.exec(line) ?? [];
  if (target === undefined) return undefined;
  return { target, error: outcome === 'notified' ? undefined : reason };
}

/** Returns the last attempt for each target, so that a successful retry replaces a failure. */
export function lastDeliveriesIn(buckets: readonly Bucket[]): readonly Delivery[] {
  const workerLines = buckets.filter(({ template }) => template.program === 'pve-notify-worker');
  const attempts = workerLines
    .sort((a, b) => a.lastPlace - b.lastPlace)
    .flatMap(({ template, lastMessage, last }) => {
      const delivery = parseDelivery(quoteOf(template, lastMessage)?.text ?? '');
      return delivery === undefined ? [] : [{ delivery, time: last }];
    });
  // Ignore a target that wasn't tried within a day of the newest attempt: it may have been removed.
  const since = (attempts.at(-1)?.time ?? 0) - DAY;
  const recent = attempts.filter(({ time }) => time > since);
  return [...new Map(recent.map(({ delivery }) => [delivery.target, delivery])).values()];
}
