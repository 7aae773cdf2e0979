/** The chat cards of get_guest, for one guest or several. */

import { formatBytes } from '../answer/units.ts';
import { createAlarmLookup } from './alarms.ts';
import { type Answer, number, type Row, record, rows, text } from './answers.ts';
import { muted } from './elements.ts';
import { latelyPart } from './events.ts';
import { DRAWN_SECTIONS, guestHeaderFacts, guestParts } from './guest-view.ts';
import { answerHeader } from './header.ts';
import { bar, drawNotes, filterLabels, link, links, part, route, type ViewContext } from './parts.ts';
import { labelledValues, plainParts } from './plain-parts.ts';
import { formatted, percent, table, usageBarColumns } from './table.ts';
import { type Child, h } from './tree.ts';

function sectionsFilter(answer: Answer): Child {
  return filterLabels({ sections: record(answer['asked'])['sections'] });
}

export function guestCard(context: ViewContext, answer: Answer): Child {
  const vmid = text(record(answer['subject']), 'id');
  // Leave out the fields that the header or another part shows.
  const { name, type, status, uptime_s, pool, tags, reports_addresses, ...details } = record(answer['guest']);
  return [
    answerHeader(context, answer, [sectionsFilter(answer), guestHeaderFacts(answer)]),
    latelyPart(context, answer),
    guestParts(context, answer, createAlarmLookup(undefined)),
    Object.keys(details).length > 0 && part(context, 'Details', describeUsage(details), labelledValues(details)),
    fileSystemsPart(context, rows(answer, 'filesystems')),
    plainParts(context, answer, [...DRAWN_SECTIONS, 'guest', 'filesystems']),
    drawNotes(answer),
    links(context, [route('guest', vmid), 'Its findings, backups and load']),
  ];
}

function describeUsage(guest: Row): string {
  const [cpu, memory] = [number(guest, 'cpu_pct'), number(guest, 'mem_pct')];
  if (cpu === undefined || memory === undefined) return 'its settings';
  return `CPU ${percent(cpu)}, memory ${percent(memory)}${memory > 100 ? " in the host's view" : ''}`;
}

function fileSystemsPart(context: ViewContext, fileSystems: readonly Row[]): Child {
  const sorted = [...fileSystems].sort((a, b) => (number(b, 'used_pct') ?? 0) - (number(a, 'used_pct') ?? 0));
  const [fullest] = sorted;
  if (fullest === undefined) return undefined;
  const usedPercent = number(fullest, 'used_pct');
  const body = table(
    [
      ['File system', (row) => [text(row, 'mount'), ' ', muted(text(row, 'type'))]],
      ...usageBarColumns('Used', 'used_pct'),
      ['Size', (row) => formatted(row, 'size_bytes', formatBytes) ?? '?', 'number'],
    ],
    sorted,
  );
  return part(context, 'Space', `${text(fullest, 'mount')} is ${percent(usedPercent)} full`, body, bar(usedPercent));
}

/** Lists several guests, each with its own headline. */
export function guestsCard(context: ViewContext, answer: Answer): Child {
  return [
    answerHeader(context, answer, sectionsFilter(answer)),
    rows(answer, 'guests').map((row) => {
      const vmid = number(row, 'vmid');
      return h('p.text-row', h('b', link(context, route('guest', vmid), vmid)), ' ', text(row, 'guest'));
    }),
    plainParts(context, answer, ['guests']),
    drawNotes(answer),
  ];
}
