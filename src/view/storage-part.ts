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
  const storages = joinDatastores(rows(answer, 'storages'), datastores.filter(isMeasured)).toSorted(byUrgency);
  const ownColour = (row: Row) => worstLevel(findingNames(row).map((name) => alarms('space', name)));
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

/**
 * Gives a datastore and the storage that leads to it one row, with the figures of the more urgent.
 *
 * Limit: they are matched by their figures, so all keep rows of their own if either has several matches, as with twin servers.
 */
function joinDatastores(storages: readonly Row[], datastores: readonly Row[]): readonly Row[] {
  const matches = storages.flatMap((storage) =>
    datastores.filter((row) => isAlike(storage, row)).map((row) => [storage, row] as const),
  );
  const matched = matches.flat();
  const pairs = matches.filter((pair) => pair.every((row) => matched.indexOf(row) === matched.lastIndexOf(row)));
  const joined = pairs.map(([a, b]) => (byUrgency(a, b) <= 0 ? { ...b, ...a } : { ...a, ...b }));
  return [...joined, ...[...storages, ...datastores].filter((row) => !pairs.flat().includes(row))];
}

function isAlike(storage: Row, datastore: Row): boolean {
  const difference = (number(storage, 'used_pct') ?? Number.NaN) - (number(datastore, 'used_pct') ?? 0);
  return storage['type'] === 'pbs' && storage['total_bytes'] === datastore['total_bytes'] && Math.abs(difference) < 1;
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

/** Returns the names that findings use: `pve1/local` or `local` for a storage, and `pbs main` for a datastore. */
function findingNames(row: Row): readonly string[] {
  const [storage, datastore] = [text(row, 'storage'), text(row, 'datastore')];
  return [
    ...(storage === undefined ? [] : [`${text(row, 'node')}/${storage}`, storage]),
    ...(datastore === undefined ? [] : [`${text(row, 'server')} ${datastore}`]),
  ];
}

function storageLabel(context: ViewContext, row: Row): Child {
  const [storage, node, datastore, server] = ['storage', 'node', 'datastore', 'server'].map((key) => text(row, key));
  if (storage === undefined) return [datastore, ' ', muted(`datastore on ${server}`)];
  const place = datastore === undefined ? (node ?? 'shared') : `datastore ${datastore} on ${server}`;
  return [link(context, route('metrics', 'storage', storage, 'month', node), storage), ' ', muted(place)];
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
