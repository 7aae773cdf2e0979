import { expect, onTestFinished, test, vi } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, linksIn, visible } from '../../test/support/drawn.ts';
import { toText } from './tree.ts';
import { viewAt } from './views.ts';

/** Two intervals of three hours, of which the first crosses midnight. */
const METRICS = {
  subject: { kind: 'node', id: 'pve1' },
  percentages: columns({ series: 'cpu', last_pct: 7 }),
  points: columns({ time: '2027-01-04T23:00:00Z', cpu_pct: 90 }, { time: '2027-01-05T02:00:00Z', cpu_pct: 7 }),
  span: { to: '2027-01-05T05:00:00Z' },
};

const plotsIn = (drawn) => visible(drawn, 'div').filter(({ attributes }) => attributes['class'] === 'plot');
const readoutsIn = (plot) => JSON.parse(plot.attributes['data-readouts']);

test.each([
  ['2027-01-05T05:01:00Z', '7%'],
  ['2027-01-05T16:00:00Z', '7% (11 h ago)'],
])('at %s, the last value reads "%s"', (as_of, words) => {
  const drawn = drawnAt('metrics/node/pve1/year', { Metrics: { ...METRICS, as_of } });
  expect(visible(drawn, 'b').map(toText)).toEqual([words]);
  expect(plotsIn(drawn)[0].attributes['aria-label'].includes('now')).toBe(words === '7%');
});

test("a value stands for its interval, and the axis ends with the last one's end", () => {
  vi.stubEnv('TZ', 'UTC');
  onTestFinished(vi.unstubAllEnvs);
  const tasks = columns(
    { start: '2027-01-05T03:30:00Z', type: 'vzdump', state: 'failed' },
    { start: '2027-01-05T02:00:00Z', type: 'vzdump', state: 'ok' },
  );
  const [cpu, taskStrip] = plotsIn(drawnAt('metrics/node/pve1/week', { Metrics: METRICS, Tasks: { tasks } }));
  expect(readoutsIn(cpu)).toEqual([
    ['25%', '4 Jan, 23:00 to 5 Jan, 02:00 UTC · 90%'],
    ['75%', '5 Jan, 02:00 to 05:00 UTC · 7%'],
  ]);
  expect(readoutsIn(taskStrip)).toEqual([
    ['50%', expect.stringMatching(/^5 Jan, 02:00 UTC · /)],
    ['75%', expect.stringMatching(/^5 Jan, 03:30 UTC · /)],
  ]);
});

test.each([
  ['metrics/node/pve1/day', '#incidents/day/pve1'],
  ['metrics/node/pve1/year', '#incidents/week/pve1'],
])('%s leads to %s', (route, link) => {
  expect(linksIn(drawnAt(route, { Metrics: METRICS }))).toContain(link);
});

test("a page that failed keeps its subject and its periods, and has no model's next call", () => {
  const Metrics = {
    kind: 'node-unreachable',
    error: 'Error (node-unreachable): pve3 is offline.\nNext: get_node_status node=pve3',
  };
  const drawn = viewAt('metrics/guest/300/week').draw(LIVE_PAGE, { Metrics });
  expect(linksIn(drawn)).toEqual([
    '#guest/300',
    ...['hour', 'day', 'week', 'month', 'year'].map((frame) => `#metrics/guest/300/${frame}`),
  ]);
  expect([toText(drawn).includes('pve3 is offline'), toText(drawn).includes('get_node_status')]).toEqual([true, false]);
});

test('an error in the settings keeps its advice', () => {
  const Metrics = { kind: 'tls', error: 'Error (tls): untrusted.\nNext: Set PROXMOX_CA_FILE.' };
  expect(toText(viewAt('metrics/guest/300').draw(LIVE_PAGE, { Metrics }))).toContain('PROXMOX_CA_FILE');
});

test('an interval in which the clocks change gives both offsets', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  onTestFinished(vi.unstubAllEnvs);
  const Metrics = {
    ...METRICS,
    points: columns({ time: '2026-10-25T00:00:00Z', cpu_pct: 7 }),
    span: { to: '2026-10-25T02:00:00Z' },
  };
  expect(readoutsIn(plotsIn(drawnAt('metrics/node/pve1', { Metrics }))[0])[0][1]).toBe('25 Oct, 02:00 UTC+2 to 03:00 UTC+1 · 7%');
});

test("a large storage's readouts differ by their percentages, and a year's have the year", () => {
  const TIB = 2 ** 40;
  const Metrics = {
    sizes: columns({ series: 'used', limit_bytes: 4 * TIB }),
    points: columns(
      { time: '2026-01-15T12:00:00Z', used_bytes: 1.38 * TIB },
      { time: '2026-07-15T12:00:00Z', used_bytes: 1.42 * TIB },
    ),
    span: { to: '2027-01-15T12:00:00Z' },
  };
  expect(readoutsIn(plotsIn(drawnAt('metrics/storage/nas/year', { Metrics }))[0]).map(([, words]) => words)).toEqual([
    expect.stringMatching(/Jan 2026.* Jul 2026.* · 1.4 TiB \(34.5%\)$/),
    expect.stringMatching(/Jul 2026.* Jan 2027.* · 1.4 TiB \(35.5%\)$/),
  ]);
});

test('an unknown period in the address shows the day', () => {
  expect(viewAt('metrics/node/pve1/fortnight').questions).toEqual(viewAt('metrics/node/pve1/day').questions);
});

test.each([
  [{}, 'none ran'],
  [{ has_dropped: true }, 'none are listed'],
])('without tasks, and with %j, the strip says "%s"', (runs, words) => {
  const drawn = drawnAt('metrics/node/pve1', { Metrics: METRICS, Tasks: { coverage: 'complete', runs } });
  expect(toText(visible(drawn, 'b').at(-1))).toBe(words);
});

test("a guest's memory has no share in its readouts, because it can exceed its limit", () => {
  const Metrics = {
    sizes: columns({ series: 'mem', limit_bytes: 2 ** 30 }),
    points: columns({ time: '2027-01-15T11:00:00Z', mem_bytes: 2 ** 31 }, { time: '2027-01-15T11:30:00Z', mem_bytes: 2 ** 31 }),
    span: { to: '2027-01-15T12:00:00Z' },
  };
  expect(readoutsIn(plotsIn(drawnAt('metrics/guest/100', { Metrics }))[0])[0][1]).toMatch(/ · 2 GiB$/);
});
