/** Describes data that can no longer be read, where no finding says why: what is missing, the reason, and what to do. */

import { inSentence, shortList } from '../../answer/units.ts';
import { dataOn, unreadSentence } from '../../answer/unread-words.ts';
import { WHOLE_NODE } from '../../findings/health-run.ts';
import { grantAdvice } from '../../health/run/unread-check.ts';
import { unique } from '../../util/collections/unique.ts';
import { clusterCommand } from '../../util/words/own-command.ts';
import { checksText } from '../changes/news-remarks.ts';
import { nameBlindSpots } from '../compare/blind-spots.ts';
import type { Comparison } from '../compare/compare-findings.ts';
import { hasLostVisibility } from '../compare/compare-visibility.ts';
import type { News } from '../compare/news.ts';
import { adviceSteps, toDo } from './mail-advice.ts';
import { capMailLines, type Item } from './mail-alarms.ts';

const MAX_NAMED = 2;

/** Names the most telling loss, or returns undefined if there is none. */
export function lossHeadline({ comparison, newlyUnread }: News): string | undefined {
  if (comparison === undefined) return undefined;
  const { lostPrivileges, storagesNoLongerListed, unexplained } = comparison;
  if (lostPrivileges.length > 0) return `The token has lost ${shortList(lostPrivileges, 1)}`;
  if (newlyUnread.length > 0) return unreadSentence(nameBlindSpots(newlyUnread), 'lost');
  // Say only "some data", because one failed read is enough to put a node on this list.
  if (unexplained.places.length > 0) return unreadSentence(dataOn('some data', shortList(unexplained.places, 1)), 'lost');
  if (storagesNoLongerListed.length > 0) return 'Backups can no longer be listed, and are now judged by task logs';
  if (unexplained.checks.length === 0) return undefined;
  const dataNames = unique(unexplained.checks.flatMap(({ reasons }) => reasons.flatMap(({ what }) => what ?? [])));
  const checks = checksText(unexplained.checks.map(({ check }) => check));
  return unreadSentence(inSentence(dataNames, 'and', MAX_NAMED) || `the data for ${checks}`, 'lost');
}

export function lossExplanation({ comparison, newlyUnread }: News): Pick<Item, 'details' | 'advice'> {
  if (comparison === undefined || !hasLostVisibility(comparison)) return { details: [], advice: [] };
  // The alarm about a silent node has its own advice.
  const hasOutageAlarm = comparison.newlyUnanswered.length > 0;
  const unread = newlyUnread.filter(({ fault }) => !hasOutageAlarm || fault !== WHOLE_NODE);
  if (hasOutageAlarm || unread.length > 0)
    return {
      details: capMailLines(
        MAX_NAMED,
        unread.flatMap(({ figures }) => figures ?? []),
      ),
      advice: adviceSteps(unread),
    };
  return { details: [], advice: [toDo(chooseAdvice(comparison))] };
}

function chooseAdvice({ unexplained, lostPrivileges, newlyRefused }: Comparison): string {
  const [needs] = unexplained.checks.flatMap(({ reasons }) => reasons.flatMap((reason) => reason.needs ?? reason.helpedBy ?? []));
  if (needs !== undefined) return grantAdvice(needs);
  if (lostPrivileges.length + newlyRefused.length > 0) return `test the token with ${clusterCommand('check')}`;
  return `see why in the full report, or with ${clusterCommand('call check_health')}`;
}
