/** Turns the results of wait-rows.mjs into the lines of Markdown tables. */
import { table } from '../table.mjs';

/** The calls that dev/performance.md shows. */
const MAIN_CALLS = ['list_guests', 'get_guest', 'list_snapshots', 'get_backup_server', 'check_health', 'report'];
/** A row shows the waits of the first of these ways that was measured. The others hardly differ. */
const WAYS_BY_PREFERENCE = ['stdio', 'view', 'http', 'shell'];

const distinct = (results, key) => [...new Set(results.map((result) => result[key]))];
const where = (results, wanted) => results.filter((one) => Object.entries(wanted).every(([key, value]) => one[key] === value));
const seconds = (ms) => (ms / 1000).toFixed(2);
const waitCell = ({ wait, floor }) => `${seconds(wait)} (${seconds(floor)})`;

function preferred(results, wanted) {
  return WAYS_BY_PREFERENCE.flatMap((way) => where(results, { ...wanted, way }))[0];
}

function costCells(result) {
  if (result === undefined) return ['', '', ''];
  const { requests, handshakes, kB, chain, forced } = result;
  return [`${requests}, ${handshakes}, ${Math.round(kB)}`, `${chain} (${forced})`, waitCell(result)];
}

/** Returns a row for each call on one size of cluster, with the longest wait beyond the floor first. */
export function callsTable(results) {
  const ways = distinct(results, 'way');
  const excess = ({ wait, floor }) => wait - floor;
  const rows = distinct(results, 'name')
    .map((name) => preferred(results, { name, state: 'cold' }))
    .sort((a, b) => excess(b) - excess(a))
    .map((cold) => {
      const { name } = cold;
      const cpu = ways.map((way) => where(results, { name, way }).map(({ cpuMs }) => Math.round(cpuMs)));
      const warm = preferred(results, { name, state: 'warm' });
      return [`\`${name}\``, ...costCells(cold), ...costCells(warm), ...cpu.map((times) => times.join(', '))];
    });
  const heads = (state) => [`${state}: requests, handshakes, kB`, 'chain (forced)', 'seconds (floor)'];
  return table(['call', ...heads('cold'), ...heads('warm'), ...ways.map((way) => `CPU ms: ${way}`)], rows);
}

/** Returns the cold waits of the main calls on each size. */
export function mainCallsTable(results) {
  const sizes = distinct(results, 'size');
  const rows = MAIN_CALLS.filter((name) => where(results, { name }).length > 0).map((name) => {
    const colds = sizes.map((size) => preferred(results, { size, name, state: 'cold' }));
    return [`\`${name}\``, ...colds.flatMap((cold) => (cold ? [cold.requests, waitCell(cold)] : ['', '']))];
  });
  return table(['cold call', ...sizes.flatMap((size) => [`${size}: requests`, 'seconds (floor)'])], rows);
}

/** Returns the geometric mean of wait over floor for each way and size, of cold and warm calls together. */
export function meansTable(results) {
  function mean(some) {
    const logs = some.filter(({ floor }) => floor > 0).map(({ wait, floor }) => Math.log(wait / floor));
    return logs.length === 0 ? '' : Math.exp(logs.reduce((sum, log) => sum + log) / logs.length).toFixed(2);
  }
  const sizes = distinct(results, 'size');
  const rows = distinct(results, 'way').map((way) => [way, ...sizes.map((size) => mean(where(results, { way, size })))]);
  return table(['wait over floor, geometric mean', ...sizes], rows);
}

/** Returns a line for each request: when it was asked for, sent and answered, its status, its bytes and its path. */
export function traceLines({ size, name, way, state, wait, floor }, { requests, askedAt }) {
  const column = (value = '-') => String(value).padStart(7);
  const since = (time) => column(time === undefined ? time : Math.round(time - askedAt));
  return [
    `${size} ${name}, ${way} ${state}: ${Math.round(wait)} ms, floor ${Math.round(floor)}`,
    ['asked', 'sent', 'answer', 'status', 'bytes'].map(column).join(' '),
    ...requests.map(({ asked, sent, answered, status, bytes, path }) =>
      [since(asked), since(sent), since(answered), column(status), column(bytes), path].join(' '),
    ),
  ];
}
