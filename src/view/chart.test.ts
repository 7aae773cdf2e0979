import { expect, test } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import { formatDuration } from '../answer/units.ts';
import { HOUR } from '../util/time/durations.ts';
import { secondsIn } from '../util/time/typed-times.ts';
import { chooseScale } from './chart.ts';
import { toText } from './tree.ts';
import { viewAt } from './views.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

test.each([
  [235.5 * MIB, [0, 100 * MIB, 200 * MIB, 300 * MIB]],
  [1010 * MIB, [0, GIB / 2, GIB]],
  [17.9 * GIB, [0, 5 * GIB, 10 * GIB, 15 * GIB, 20 * GIB]],
  [0, [0, 512, 1024]],
])('a scale for %d bytes is round in binary units', (highest, marks) => {
  expect(chooseScale(highest, undefined, true)).toEqual({ top: marks.at(-1), marks });
});

test('a scale reaches the limit, or what exceeds it', () => {
  expect(chooseScale(5, 100, false)).toEqual({ top: 100, marks: [0, 50, 100] });
  expect(chooseScale(0.4 * GIB, 8 * GIB, true).top).toBe(8 * GIB);
  expect(chooseScale(30, 8, false).top).toBe(30);
  // A node without swap.
  expect(chooseScale(0, 0, true).top).toBe(1024);
});

test('a day of 35 hours, as before release 9, is named so and has all its tasks', () => {
  const Metrics = {
    percentages: columns({ series: 'cpu' }),
    points: columns({ time: '2026-12-24T01:00:00Z' }, { time: '2026-12-25T12:00:00Z' }),
  };
  expect(toText(drawnAt('guest/100', { Metrics }))).toContain(`last ${formatDuration(35 * HOUR)}`);
  expect(secondsIn(String(viewAt('metrics/guest/100').questions['Tasks']?.args['since']))).toBeGreaterThan(35.5 * HOUR);
  const tasks = columns({ start: '2026-12-24T00:00:00Z', state: 'failed' }, { start: '2026-12-24T02:00:00Z', state: 'ok' });
  expect(toText(drawnAt('metrics/guest/100', { Metrics, Tasks: { tasks, coverage: 'complete' } }))).toContain('0 of 1 failed');
});

test('each chart has its time axis and a readout for each point, and no memory above 100%', () => {
  const points = [4.05 * GIB, null, 3 * GIB].map((mem_bytes, hour) => ({ time: `2026-12-25T0${hour}:00:00Z`, mem_bytes }));
  const drawn = drawnAt('metrics/guest/100', {
    Metrics: {
      subject: { name: 'fw' },
      percentages: columns({ series: 'cpu' }),
      sizes: columns({ series: 'mem', min_bytes: 3 * GIB, max_bytes: 4.05 * GIB, limit_bytes: 4 * GIB }),
      points: columns(...points),
      span: { to: '2026-12-25T03:00:00Z' },
    },
  });
  const plots = visible(drawn, 'div').filter(({ attributes }) => attributes['class'] === 'plot');
  const axes = plots.map((plot) => visible(plot, 'svg').filter(({ attributes }) => attributes['class'] === 'time-axis').length);
  expect(axes).toEqual([1, 1]);
  expect(JSON.parse(String(plots[1]?.attributes['data-readouts']))).toEqual([
    ['16.67%', expect.stringMatching(/ 4 GiB$/)],
    ['50%', expect.stringMatching(/nothing recorded$/)],
    ['83.33%', expect.stringMatching(/ 3 GiB$/)],
  ]);
  expect(toText(visible(drawn, 'h1'))).toContain('75 to 100%');
});

const hourly = (count: number, values: object, from = 0) =>
  Array.from({ length: count }, (_, at) => ({ time: `2026-12-25T${10 + from + at}:00:00Z`, ...values }));

test.each([
  [3.3, '10%'],
  [38, '40%'],
])('an IO delay of %d percent has an axis up to %s', (max_pct, top) => {
  const Metrics = { percentages: columns({ series: 'iowait', max_pct, warn_pct: 20 }), points: columns(...hourly(2, {})) };
  const labels = visible(drawnAt('metrics/node/pve1', { Metrics }), 'text').map(toText);
  expect(labels.findLast((label) => label.endsWith('%'))).toBe(top);
});

test.each([
  [230, "host's view"],
  [96, 'of 192 MiB'],
])('%d MiB in a VM of 192 is captioned "%s"', (most, words) => {
  const sizes = columns({ series: 'mem', min_bytes: 40 * MIB, max_bytes: most * MIB, limit_bytes: 192 * MIB });
  expect(toText(drawnAt('metrics/guest/100', { Metrics: { sizes, points: columns(...hourly(2, {})) } }))).toContain(words);
});

test("a young guest's chart begins with its history", () => {
  const points = columns(...hourly(6, { cpu_pct: null }), ...hourly(3, { cpu_pct: 5 }, 6));
  const replies = { Metrics: { percentages: columns({ series: 'cpu' }), points } };
  expect(toText(drawnAt('guest/100', replies))).toContain(`last ${formatDuration(3 * HOUR)}`);
});

test.each([
  ['guest/100/hour', 'hour'],
  ['guest/100', undefined],
])('%s asks once for metrics, with the timeframe %s', (address, timeframe) => {
  const asked = Object.values(viewAt(address).questions).filter(({ tool }) => tool === 'get_metrics');
  expect(asked.map(({ args }) => args['timeframe'])).toEqual([timeframe]);
});
