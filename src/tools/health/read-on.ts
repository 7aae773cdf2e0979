/** How a health check that has run out of time goes on: with a cursor, or else with a narrower call. */

import { shortId } from '../../findings/check.ts';
import { isPerGroupCheck, MORE_GROUPS } from '../../health/backups/server-checks.ts';
import { GROUP_PAGES } from '../../health/backups/server-facts.ts';
import { DISK_PAGES, nextDiskPage } from '../../health/disks/facts.ts';
import type { Check } from '../../health/engine/define-check.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import type { Examination } from '../../health/run/examine.ts';
import { isPerGuestCheck } from '../../health/run/select-checks.ts';
import { unique } from '../../util/collections/unique.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';

/** More checks than this are asked for by their areas. */
const MAX_NAMED = 6;

export interface NextPage {
  readonly from: number;
  readonly why: string;
}

/** The checks that the page at this position runs. */
export function checksFrom(from: number, asked: readonly Check[]): readonly Check[] {
  if (from === 0) return asked;
  if (from >= DISK_PAGES) return asked.filter(({ needs }) => needs.includes('disks') || needs.includes('smart'));
  return asked.filter(from >= GROUP_PAGES ? isPerGroupCheck : isPerGuestCheck);
}

/** The page that follows once all guests have been read. */
export function pageAfterGuests({ facts }: Examination, from: number): NextPage | undefined {
  if (facts.nextGroupPage.data !== undefined) return { from: facts.nextGroupPage.data, why: MORE_GROUPS };
  const disks = nextDiskPage(facts.disks.data ?? facts.smart.data, from);
  return disks === undefined ? undefined : { from: disks, why: 'time ran out before all disks were read' };
}

/** The calls that read what time left out, and the next page won't read. */
export function lateSteps(
  { verdict, facts }: Examination,
  asked: readonly Check[],
  host?: string,
  next?: NextPage,
): readonly Words[] {
  const onNextPage = next === undefined ? [] : checksFrom(next.from, asked);
  const lacksBackups = facts.backups.data?.server.stoppedAfter !== undefined;
  const late = verdict.checkGaps
    .filter(({ isLate, check }) => isLate === true && !onNextPage.some(({ id }) => id === check.id))
    .filter(({ check }) => !lacksBackups || check.area !== 'backups');
  const scope = narrowerScope(late, asked, host);
  return [
    ...(lacksBackups ? [suggestCall('check_backup_coverage', "reads every guest's backups, page by page")] : []),
    ...(scope === undefined ? [] : [suggestCall('check_health', `${scope} reads what time left out`)]),
  ];
}

/** Undefined if nothing is late, or the call can't be narrowed. */
function narrowerScope(late: readonly CheckGap[], asked: readonly Check[], host: string | undefined): string | undefined {
  if (late.length === 0) return undefined;
  const ids = unique(late.map(({ check }) => shortId(check)));
  const areas = unique(late.map(({ check }) => check.area));
  const checks = ids.length <= MAX_NAMED ? `check=${ids.join()}` : `area=${areas.join()} deep=true`;
  if (ids.length < asked.length) return host === undefined ? checks : `${checks} node=${host}`;
  const [node] = late.flatMap(({ nodes = [] }) => nodes);
  const canNarrow = host === undefined && node !== undefined && asked.some(({ about }) => about !== 'cluster');
  return canNarrow ? `${checks} node=${node}` : undefined;
}
