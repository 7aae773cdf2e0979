/** Whether a node's Postfix gets its mail out. The result holds no text from the journal. */

import type { Period } from '../util/time/period.ts';
import type { Bucket } from './tally.ts';

/** A time in which every attempt to deliver failed. */
export interface StuckMail extends Period {
  /** How the last attempt ended. */
  readonly status: 'deferred' | 'bounced';
}

/**
 * Returns the run of failures since the last successful delivery, if it reaches into the period.
 *
 * @param buckets oldest first
 */
export function stuckMailIn(buckets: readonly Bucket[], period: Period): StuckMail | undefined {
  const mailLines = buckets.filter(({ template }) => template.family === 'mail');
  // Local deliveries are counted apart, because mail to root arrives on the node itself even while none can leave it.
  const lastSentOut = lastSentTime(mailLines.filter((bucket) => !isLocal(bucket)));
  const lastSentAnywhere = lastSentTime(mailLines);
  const failures = mailLines.filter((bucket) => {
    if (isLocal(bucket)) return bucket.first > lastSentAnywhere && statusOf(bucket) === 'deferred';
    // Any attempt after the last successful one has failed.
    const isAttempt = statusOf(bucket) !== undefined;
    return isAttempt && bucket.first > lastSentOut;
  });
  const newest = failures.at(-1);
  if (newest === undefined || newest.last < period.from) return undefined;
  const queuedSince = failures.reduce((time, bucket) => Math.min(time, bucket.first - delayOf(bucket)), newest.first);
  return {
    from: Math.max(queuedSince, lastSentOut),
    to: newest.last,
    status: statusOf(newest) === 'bounced' ? 'bounced' : 'deferred',
  };
}

function isLocal({ template }: Bucket): boolean {
  return template.program.endsWith('/local');
}

function lastSentTime(buckets: readonly Bucket[]): number {
  return buckets.findLast((bucket) => statusOf(bucket) === 'sent')?.last ?? 0;
}

function statusOf({ template }: Bucket): string | undefined {
  return /, status=(sent|deferred|bounced)\b/.exec(template.text)?.[1];
}

/** How long the message had been queued, in seconds. That can reach further back than the journal was read. */
function delayOf({ message }: Bucket): number {
  return Number(/, delay=(\d+)/.exec(message.abridged)?.[1] ?? 0);
}
