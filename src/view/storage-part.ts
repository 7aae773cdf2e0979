import { FORECAST_REACH, formatBytes, shortList } from '../answer/units.ts';
import { DAY } from '../util/time/durations.ts';
import { type Alarms, worstOf } from './alarms.ts';
import { answerOf, emptyMessage, items, number, type Replies, type Row, record, rows, text } from './answers.ts';
import { roughDuration } from './format.ts';
import { bar, link, missing, part, route, type ViewContext } from './parts.ts';
import { table, used } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_ROWS = 8;

/** Lists the cluster's storages and the backup servers' datastores: those whose writes fail, then by time left and usage. */
export function storagePart(place: ViewContext, replies: Replies, alarms: Alarms): Child {
  const source = 'Capacity' in replies ? replies['Capacity'] : replies['Health'];
  const answer = answerOf(source);
  if (answer === undefined) return missing(place, 'Storage', source);
  const datastores = rows(answerOf(replies['Health']), 'datastores');
  const isMeasured = (row: Row): boolean => number(row, 'used_pct') !== undefined;
  const all = [...rows(answer, 'storages'), ...datastores.filter(isMeasured)].sort(
    (a, b) =>
      Number(failsWrites(b)) - Number(failsWrites(a)) ||
      timeLeft(a) - timeLeft(b) ||
      (number(b, 'used_pct') ?? 0) - (number(a, 'used_pct') ?? 0),
  );
  const own = (row: Row) => alarms('space', findingName(row)) ?? alarms('space', text(row, 'storage'));
  // Storages on one file system have the same figures, and one finding between them.
  const level = (row: Row) =>
    row['state'] === 'unwritable' ? 'bad' : worstOf(all.filter((other) => other === row || isTwin(other, row)).map(own));
  const places = items(answer['problems']).flatMap((problem) => items(record(problem)['where']).map(record));
  const away = [
    ...new Set(places.flatMap((each) => text(each, 'storage') ?? [])),
    ...datastores.filter((row) => !isMeasured(row)).map((row) => `${nameOf(row)} (${text(row, 'state')})`),
  ];
  const body = [
    table(
      [
        ['Storage', (row) => [label(place, row), failsWrites(row) && [' ', h('b', { class: level(row) }, text(row, 'state'))]]],
        ...used('Used', 'used_pct', { level }),
        ['Free', freeText, 'n.h'],
        [
          'Full in',
          (row) => (timeLeft(row) < FORECAST_REACH ? h('span', { class: level(row) }, roughDuration(timeLeft(row))) : '–'),
          'n',
        ],
      ],
      all,
      MAX_ROWS,
    ),
    away.length > 0 && h('p.aw', h('i.i.u'), h('b', `${away.length} without figures`), ' ', h('small', shortList(away, 6))),
  ];
  const [first] = all;
  if (first === undefined) return part(place, 'Storage', emptyMessage(answer), body);
  return part(place, 'Storage', heading(first), body, bar(number(first, 'used_pct'), level(first)));
}

function failsWrites(row: Row): boolean {
  return row['state'] === 'unwritable' || row['state'] === 'impaired';
}

function freeText(row: Row): string {
  const free = number(row, 'free_bytes');
  return free === undefined ? '–' : formatBytes(free);
}

function isTwin(a: Row, b: Row): boolean {
  return ['node', 'server', 'total_bytes', 'free_bytes'].every((key) => a[key] === b[key]);
}

function timeLeft(row: Row): number {
  return Math.min(FORECAST_REACH, number(row, 'full_in_s') ?? FORECAST_REACH);
}

function nameOf(row: Row): string {
  return text(row, 'storage') ?? text(row, 'datastore') ?? '';
}

function findingName(row: Row): string {
  return row['datastore'] === undefined ? `${text(row, 'node')}/${nameOf(row)}` : `${text(row, 'server')} ${nameOf(row)}`;
}

function label(place: ViewContext, row: Row): Child {
  const [node, server] = [text(row, 'node'), text(row, 'server')];
  if (row['datastore'] !== undefined) return [nameOf(row), ' ', h('small', `datastore on ${server}`)];
  return [link(place, route('metrics', 'storage', nameOf(row), 'month', node), nameOf(row)), ' ', h('small', node ?? 'shared')];
}

function heading(first: Row): string {
  const host = text(first, 'node') ?? text(first, 'server');
  const name = host === undefined ? nameOf(first) : `${nameOf(first)} on ${host}`;
  const left = timeLeft(first);
  if (left <= 0) return `${name} is full`;
  if (failsWrites(first)) return `${name} is ${text(first, 'state')}`;
  if (left < DAY / 2) return `${name} will be full today`;
  // Without a forecast, "none fills up" would go further than the evidence.
  if (left >= FORECAST_REACH) return `the fullest is ${name}, at ${Math.round(number(first, 'used_pct') ?? 0)}%`;
  return `${name} will be full in ${roughDuration(left)}`;
}
