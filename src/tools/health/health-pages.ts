/**
 * Serves the pages of `check_health`. There are two reasons for a further page, and a different cursor for each.
 *
 * Say that time runs out after guest 450, and that the findings up to there don't fit in one answer:
 *
 *     page   cursor          what it does
 *     1      none            checks the cluster and the guests up to 450, and shows the first findings
 *     2      [0, 450, ...]   shows more of the same findings, from the kept answer if there is one
 *     3      [450]           checks the guests after 450
 */

import type { Paged, SortKey } from '../../answer/spec.ts';
import { createCallerCache } from '../../api/caller-cache.ts';
import type { Call } from '../../pve/api/call.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import type { NextPage } from './continuation.ts';
import type { FindingRow } from './finding-rows.ts';
import type { HealthAnswer } from './health-answer.ts';

/** Sentinel for `GuestRange.end`: the range has no upper limit. */
export const OPEN_END = 0;

/** A range of guests by vmid, from `from` (exclusive) to `end` (inclusive). The findings for one range may span several pages. */
export interface GuestRange {
  /** 0 on the first page. From `GROUP_PAGES` up it is no vmid, but a position among the backup groups or the disks. */
  readonly from: number;
  /** The last vmid in the range, or `OPEN_END`. Undefined on the range's first page, where the end isn't known yet. */
  readonly end: number | undefined;
}

interface KeptAnswer {
  readonly id: string;
  /** The columns that were asked for, which decide how findings are grouped into rows. */
  readonly fields: string | undefined;
  readonly answer: HealthAnswer;
  /** When the oldest of its data was read, in epoch milliseconds. */
  readonly at: number;
}

/** The last answer, so that later pages can be served from it. A deep check can take thousands of requests. */
const lastAnswers = createCallerCache<KeptAnswer>();
/** How long later pages are served from it, in seconds. */
const PAGES_KEPT_S = 600;

/**
 * Returns the page that was asked for.
 *
 * @param runCheck checks a range. It isn't called if the kept answer will do.
 */
export async function servePage(
  call: Call,
  args: object,
  page: PageRequest,
  runCheck: (range: GuestRange) => Promise<HealthAnswer>,
): Promise<HealthAnswer> {
  const range = parseCursor(page.after);
  const continuesRange = range.end !== undefined;
  const asPage = (answer: HealthAnswer) => (continuesRange ? asLaterPage(answer) : answer);

  // `page.asked` is when the first page was requested, so a new question gets a new id.
  const id = JSON.stringify([args, range.from, page.asked]);
  const fields = page.fields?.join();
  const kept = lastAnswers.get(call);
  const repeatsPage = page.isRepeat === true && kept?.fields === fields;
  const isRecent = call.now() / 1000 - page.asked < PAGES_KEPT_S;
  if ((continuesRange || repeatsPage) && kept?.id === id && isRecent) return asPage(reuseAnswer(call, kept));

  const startedAt = call.now();
  const answer = await runCheck(range);
  const at = call.freshness.oldData.reduce((oldest, data) => Math.min(oldest, data.at), startedAt);
  lastAnswers.set(call, { id, fields, answer, at });
  return asPage(answer);
}

/** Records the age of a kept answer that is no longer fresh, so that the page can state it. */
function reuseAnswer({ freshness }: Call, { answer, at }: KeptAnswer): HealthAnswer {
  if (at < freshness.since) freshness.oldData.push({ what: 'these findings', at, params: {}, isError: false });
  return answer;
}

/** Leaves out what only the first page shows. */
function asLaterPage({ sections, sectionsForText, ...answer }: HealthAnswer): HealthAnswer {
  const dropped = { incomplete_checks: undefined, log_excerpt: undefined, ongoing_errors: undefined, corosync: undefined };
  return {
    ...answer,
    sections: { ...sections, ...dropped },
    sectionsForText: { ...sectionsForText, ...dropped },
    notes: [],
    next: [],
  };
}

/** A cursor with an `end` continues the previous page's range of guests; any other starts a new range. */
function parseCursor(after: SortKey | undefined): GuestRange {
  const [from, end] = after ?? [];
  return { from: typeof from === 'number' ? from : 0, end: typeof end === 'number' ? end : undefined };
}

/** Returns what an answer needs for the two kinds of cursor, which `parseCursor` reads back. */
export function cursorFields(
  { from, end }: GuestRange,
  nextPage: NextPage | undefined,
): { readonly keyPrefix: SortKey; readonly unfinished: Paged<FindingRow>['unfinished'] } {
  return {
    // Within a range, the cursor is the sort key of the last row shown. So each row's key begins with the range.
    keyPrefix: [from, end ?? nextPage?.from ?? OPEN_END],
    unfinished: nextPage && { after: [nextPage.from], why: nextPage.why },
  };
}
