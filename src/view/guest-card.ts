/** The cards of get_guest. */
import { alarmsOf } from './alarms.ts';
import { type Answer, number, type Row, record, rows, text } from './answers.ts';
import { latelyPart } from './events.ts';
import { bytes, DRAWN_SECTIONS, factsOf, guestParts } from './guest-view.ts';
import { answerHeader } from './header.ts';
import { bar, filtersOf, link, links, notesOf, part, route, type ViewContext } from './parts.ts';
import { pairs, plainParts } from './plain-parts.ts';
import { percent, table, used } from './table.ts';
import { type Child, h } from './tree.ts';

function sectionsOf(answer: Answer): Child {
  return filtersOf({ sections: record(answer['asked'])['sections'] });
}

export function guestCard(place: ViewContext, answer: Answer): Child {
  const vmid = text(record(answer['subject']), 'id');
  // The header has the rest.
  const { name, status, uptime_s, pool, tags, ...details } = record(answer['guest']);
  return [
    answerHeader(place, answer, [sectionsOf(answer), factsOf(answer)]),
    latelyPart(place, answer),
    guestParts(place, answer, alarmsOf(undefined)),
    Object.keys(details).length > 0 && part(place, 'Details', usageOf(details), pairs(details)),
    fileSystems(place, rows(answer, 'filesystems')),
    plainParts(place, answer, [...DRAWN_SECTIONS, 'guest', 'filesystems']),
    notesOf(answer),
    links(place, [route('guest', vmid), 'Its findings, backups and load']),
  ];
}

function usageOf(guest: Row): string {
  const [cpu, memory] = [number(guest, 'cpu_pct'), number(guest, 'mem_pct')];
  if (cpu === undefined || memory === undefined) return 'its settings';
  return `CPU ${percent(cpu)}, memory ${percent(memory)}${memory > 100 ? " in the host's view" : ''}`;
}

function fileSystems(place: ViewContext, all: readonly Row[]): Child {
  const sorted = [...all].sort((a, b) => (number(b, 'used_pct') ?? 0) - (number(a, 'used_pct') ?? 0));
  const [fullest] = sorted;
  if (fullest === undefined) return undefined;
  const share = number(fullest, 'used_pct');
  const body = table(
    [
      ['File system', (row) => [text(row, 'mount'), ' ', h('small', text(row, 'type'))]],
      ...used('Used', 'used_pct'),
      ['Size', (row) => bytes(row, 'size_bytes'), 'n'],
    ],
    sorted,
  );
  return part(place, 'Space', `${text(fullest, 'mount')} is ${percent(share)} full`, body, bar(share));
}

/** Lists several guests, each with its own headline. */
export function guestsCard(place: ViewContext, answer: Answer): Child {
  return [
    answerHeader(place, answer, sectionsOf(answer)),
    rows(answer, 'guests').map((row) => {
      const vmid = number(row, 'vmid');
      return h('p.ro', h('b', link(place, route('guest', vmid), vmid)), ' ', text(row, 'guest'));
    }),
    plainParts(place, answer, ['guests']),
    notesOf(answer),
  ];
}
