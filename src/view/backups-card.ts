import { createAlarmLookup } from './alarms.ts';
import { type Answer, type Row, record, rows, time } from './answers.ts';
import { backupMap } from './backup-map.ts';
import { orphansPart } from './backups-view.ts';
import { muted, mutedLine } from './elements.ts';
import { count } from './format.ts';
import { answerHeader, drawHeader } from './header.ts';
import { drawNotes, filterLabels, guestLink, links, part, type ViewContext } from './parts.ts';
import { backupHeading, groupByVerdict, hasVerdict, RESTORE_QUESTION, verdictDetails, verdictWords } from './restore-verdict.ts';
import { andMore } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_ROWS = 50;
const MAX_UNFOLDED_GUESTS = 8;

/** The chat card of check_backup_coverage: the backup map, and each guest with the verdict that the model was given. */
export function backupsCard(context: ViewContext, answer: Answer): Child {
  const args = record(answer['asked']);
  const guests = rows(answer, 'guests');
  const hasVerdicts = guests.some(hasVerdict);
  // With these arguments the rows are a selection, and counting their verdicts would mislead.
  const isSelection = !hasVerdicts || guests.length < 2 || args['state'] !== undefined || args['cursor'] !== undefined;
  const list = (group: readonly Row[]): Child => [
    group.slice(0, MAX_ROWS).map((row) => guestLine(context, row, time(answer, 'as_of') ?? 0)),
    andMore(group.length - MAX_ROWS),
  ];
  const byVerdict = groupByVerdict(guests)
    .toReversed()
    .map(({ words, guests: group }) => part(context, count(group.length, 'guest'), words, list(group)));
  return [
    isSelection
      ? answerHeader(context, answer, filterLabels(args))
      : drawHeader(context, { Answer: { answer } }, backupHeading(answer), filterLabels(args)),
    // The map is unrated: the answer has no findings, and a missing backup may be deliberate.
    !isSelection && h('div.card-map', backupMap(context, guests, createAlarmLookup(undefined))),
    isSelection && hasVerdicts && mutedLine(RESTORE_QUESTION),
    guests.length <= MAX_UNFOLDED_GUESTS ? list(guests) : byVerdict,
    orphansPart(context, answer),
    drawNotes(answer),
    links(context, ['backups', 'All backups, day by day'], ['', 'The whole cluster']),
  ];
}

function guestLine(context: ViewContext, row: Row, now: number): Child {
  return h('p.text-row', h('b', guestLink(context, row)), ' ', verdictWords(row), muted(verdictDetails(row, now)));
}
