/** Words the warnings that come and go, for the mail and the page alike. */

import { isoMinute, shortList } from '../../answer/units.ts';
import type { CheckInfo } from '../../findings/check.ts';
import type { SavedFinding } from '../../findings/health-run.ts';
import { titleWithObjects } from '../../findings/titles.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { News } from '../compare/news.ts';

export const RECURRING_HEADING = 'Recurring';

const STAYS_OPEN = "This warning comes and goes, so it now stays open. You'll hear again if it gets worse or comes back to stay";

const MAX_NAMED = 5;

/** Says what to expect of a recurring warning. One that resolves silently gets no all-clear, so none is promised. */
export function describeWhatFollows(check: CheckInfo | undefined): string {
  if (check?.resolves === 'silently') return `${STAYS_OPEN}. It ends without a message once it has been away for eight days.`;
  return `${STAYS_OPEN}, and get the all-clear once it has been away for eight days.`;
}

/** The time has no seconds, because that is the form which the mail and the page convert to local time. */
export function lastSeenText(seenAt: number): string {
  return `last seen ${isoMinute(seenAt)}`;
}

/** Names the recurring warnings, and when each was last seen. Empty if there are none. */
export function describeRecurring({ comparison, saved }: News): string {
  const present = saved.findings.filter(({ recurrence, severity }) => recurrence !== undefined && severity !== 'info');
  const warnings: readonly (SavedFinding & { readonly seenAt: number })[] = [
    ...present.map((finding) => ({ ...finding, seenAt: saved.asOf })),
    ...(comparison?.heldOpen ?? []),
  ];
  const groups = [...groupBy(warnings, ({ check, seenAt }) => `${check} ${seenAt}`).values()];
  return shortList(
    groups.map((group) => `${titleWithObjects(group)}, ${lastSeenText(group[0].seenAt)}`),
    MAX_NAMED,
  );
}
