import { FORECAST_REACH, formatBytes, shortList } from '../answer/units.ts';
import { DAY } from '../util/time/durations.ts';
import { type Alarms, worstLevel } from './alarms.ts';
import { answerOf, emptyMessage, items, number, type Replies, type Row, record, rows, text } from './answers.ts';
import { muted } from './elements.ts';
import { roughDuration, trueFirst } from './format.ts';
import { bar, link, part, placeholderPart, route, type ViewContext } from './parts.ts';
import { formatted, table, usageBarColumns } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_ROWS = 8;

/** Lists the cluster's storages and the backup servers' datastores: those whose writes fail, then by time left and usage. */
export function storagePart(context: ViewContext, replies: Replies, alarms: Alarms): Child {
  // A backup server without a cluster has only the health check's answer.
  const source = 'Capacity' in replies ? replies['Capacity'] : replies['Health'];
  const answer = answerOf(source);
  if (answer === undefined) return placeholderPart(context, 'Storage', source);
  const datastores = rows(answerOf(replies['Health']), 'datastores');
  const isMeasured = (row: Row): boolean => number(row, 'used_pct') !== undefined;
  const storages = [...rows(answer, 'storages'), ...datastores.filter(isMeasured)].sort(byUrgency);
  // A finding can name a storage with its node or without.
  const ownColour = (row: Row) => alarms('space', findingName(row)) ?? alarms('space', text(row, 'storage'));
  // Storages on one file system get only one finding between them, so each takes the worst colour of the group.
  const level = (row: Row) =>
    row['state'] === 'unwritable'
      ? 'bad'
      : worstLevel(storages.filter((other) => other === row || sharesFileSystem(other, row)).map(ownColour));
  const unreadPlaces = items(answer['problems']).flatMap((problem) => items(record(problem)['where']).map(record));
  const withoutFigures = [
    ...new Set(unreadPlaces.flatMap((each) => text(each, 'storage') ?? [])),
    ...datastores.filter((row) => !isMeasured(row)).map((row) => `${nameOf(row)} (${text(row, 'state')})`),
  ];
  const body = [
    table(
      [
        [
          'Storage',
          (row) => [storageLabel(context, row), failsWrites(row) && [' ', h('b', { class: level(row) }, text(row, 'state'))]],
        ],
        ...usageBarColumns('Used', 'used_pct', { level }),
        ['Free', (row) => formatted(row, 'free_bytes', formatBytes) ?? '–', 'number.from-medium'],
        [
          'Full in',
          (row) =>
            secondsUntilFull(row) < FORECAST_REACH ? h('span', { class: level(row) }, roughDuration(secondsUntilFull(row))) : '–',
          'number',
        ],
      ],
      storages,
      MAX_ROWS,
    ),
    withoutFigures.length > 0 &&
      h(
        'p.without-figures',
        h('i.severity.unseen'),
        h('b', `${withoutFigures.length} without figures`),
        ' ',
        muted(shortList(withoutFigures, 6)),
      ),
  ];
  const [worst] = storages;
  if (worst === undefined) return part(context, 'Storage', emptyMessage(answer), body);
  return part(context, 'Storage', describeWorst(worst), body, bar(number(worst, 'used_pct'), level(worst)));
}

function byUrgency(a: Row, b: Row): number {
  return (
    trueFirst(failsWrites(a), failsWrites(b)) ||
    secondsUntilFull(a) - secondsUntilFull(b) ||
    (number(b, 'used_pct') ?? 0) - (number(a, 'used_pct') ?? 0)
  );
}

function failsWrites(row: Row): boolean {
  return row['state'] === 'unwritable' || row['state'] === 'impaired';
}

/** Equal figures on the same host are taken to mean the same file system. */
function sharesFileSystem(a: Row, b: Row): boolean {
  return ['node', 'server', 'total_bytes', 'free_bytes'].every((key) => a[key] === b[key]);
}

/** Returns `FORECAST_REACH`, which is a year, if it takes longer or there is no forecast. */
function secondsUntilFull(row: Row): number {
  return Math.min(FORECAST_REACH, number(row, 'full_in_s') ?? FORECAST_REACH);
}

function nameOf(row: Row): string {
  return text(row, 'storage') ?? text(row, 'datastore') ?? '';
}

/** Returns the name that findings use: `pve1/local` for a storage, or `pbs main` for a datastore. */
function findingName(row: Row): string {
  return row['datastore'] === undefined ? `${text(row, 'node')}/${nameOf(row)}` : `${text(row, 'server')} ${nameOf(row)}`;
}

function storageLabel(context: ViewContext, row: Row): Child {
  const [node, server] = [text(row, 'node'), text(row, 'server')];
  if (row['datastore'] !== undefined) return [nameOf(row), ' ', muted(`datastore on ${server}`)];
  return [link(context, route('metrics', 'storage', nameOf(row), 'month', node), nameOf(row)), ' ', muted(node ?? 'shared')];
}

function describeWorst(worst: Row): string {
  const host = text(worst, 'node') ?? text(worst, 'server');
  const name = host === undefined ? nameOf(worst) : `${nameOf(worst)} on ${host}`;
  const secondsLeft = secondsUntilFull(worst);
  if (secondsLeft <= 0) return `${name} is full`;
  if (failsWrites(worst)) return `${name} is ${text(worst, 'state')}`;
  if (secondsLeft < DAY / 2) return `${name} will be full today at this rate`;
  // Without a forecast, "none fills up" would go further than the evidence.
  if (secondsLeft >= FORECAST_REACH) return `the fullest is ${name}, at ${Math.round(number(worst, 'used_pct') ?? 0)}%`;
  return `${name} will be full in ${roughDuration(secondsLeft)} at this rate`;
}
