import { formatDuration } from '../answer/units.ts';
import { alarmsOf } from './alarms.ts';
import { type Answer, type Row, record, rows, text, texts, time } from './answers.ts';
import { backupHeading, backupKind, backupMap, KINDS } from './backup-map.ts';
import { orphansPart } from './backups-view.ts';
import { count, plainWords } from './format.ts';
import { answerHeader, headerOf } from './header.ts';
import { filtersOf, guestLink, links, notesOf, part, type ViewContext } from './parts.ts';
import { andMore } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_ROWS = 50;
/** Up to this many guests are listed without folding. */
const FEW = 8;

/** The card of check_backup_coverage: the guests as in the map, each with the state that the model was told. */
export function backupsCard(place: ViewContext, answer: Answer): Child {
  const asked = record(answer['asked']);
  const guests = rows(answer, 'guests');
  // With these arguments the rows are a selection, and counting the fresh ones among them would mislead.
  const isSelection = guests.length < 2 || asked['state'] !== undefined || asked['cursor'] !== undefined;
  const list = (those: readonly Row[]): Child => [
    those.slice(0, MAX_ROWS).map((row) => line(place, row, time(answer, 'as_of') ?? 0)),
    andMore(those.length - MAX_ROWS),
  ];
  const byKind = [...KINDS].reverse().map(({ kind, words }) => {
    const those = guests.filter((row) => backupKind(row) === kind);
    return those.length > 0 && part(place, count(those.length, 'guest'), words, list(those));
  });
  return [
    isSelection
      ? answerHeader(place, answer, filtersOf(asked))
      : headerOf(place, { Answer: { answer } }, backupHeading(answer), filtersOf(asked)),
    // The answer has no findings, so the card can't tell a fault from a choice.
    !isSelection && h('div.mp', backupMap(place, guests, alarmsOf(undefined))),
    guests.length <= FEW ? list(guests) : byKind,
    orphansPart(place, answer),
    notesOf(answer),
    links(place, ['backups', 'All backups, day by day'], ['', 'The whole cluster']),
  ];
}

function line(place: ViewContext, row: Row, now: number): Child {
  const last = time(row, 'last_backup');
  const facts = [
    plainWords(text(row, 'state') ?? ''),
    last !== undefined && `${formatDuration(now - last)} old, on ${text(row, 'backup_storage')}`,
    ...texts(row, 'issues'),
  ];
  return h('p.ro', h('b', guestLink(place, row)), ' ', h('small', facts.filter(Boolean).join(' · ')));
}
