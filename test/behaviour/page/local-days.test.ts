/** The calendar's days are those of the nodes' time zone. */
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { toText } from '../../../src/view/tree.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { askAndDraw, daysIn, lineOf } from '../../support/drawn.ts';
import { toolNamed } from '../../support/tool-named.ts';

const secondsOf = (time: string) => Date.parse(time) / 1000;

function worldIn(timezone: string | undefined) {
  const world = new BackupWorld();
  const clock = timezone === undefined ? new ApiError('upstream', 'it broke') : { timezone };
  world.override = (path) => (path === '/nodes/{node}/time' ? clock : undefined);
  world.addJob('nightly', world.nas, { keep: 20 });
  return world;
}

/** Runs the job at each of these times, and moves on by an hour. */
function runAt(world, times: readonly number[]) {
  for (const start of times) {
    world.now = start;
    world.runJob(world.jobs[0], () => '--quiet 1', { start });
  }
  world.now += HOUR;
}

const nightly = (first: string, count: number) => Array.from({ length: count }, (_, at) => secondsOf(first) + at * DAY);
const offsetNotes = ({ notes = [] }) => notes.flatMap((note) => /now (UTC\S*)\./.exec(note)?.[1] ?? []);
const askForDays = (world) => world.ask('check_backup_coverage', { vmid: 103, fields: ['days', 'days_failed', 'days_offset'] });

// The job runs at 00:30 or at 23:30 in Berlin. A day of 24 hours would put a run on the wrong side of midnight.
test.each([
  ['go forward', [...nightly('2027-03-14T23:30Z', 14), ...nightly('2027-03-28T22:30Z', 5)], 2 * HOUR],
  ['go back', [...nightly('2026-10-11T21:30Z', 14), ...nightly('2026-10-25T22:30Z', 5)], HOUR],
])('no day is missed when the clocks %s', async (_, times, offset) => {
  const world = worldIn('Europe/Berlin');
  runAt(world, times);
  world.now -= 0.75 * HOUR;
  expect((await askForDays(world)).guests).toMatchObject([{ days: 'b'.repeat(14), days_offset_s: offset }]);
});

/** The last run but one failed at 02:00 in UTC, on 4 June. In Los Angeles that was the evening of 3 June. */
function afterFailure(timezone: string | undefined) {
  const world = worldIn(timezone);
  world.nights(2);
  world.guest(103).fails = true;
  world.nights(1);
  world.guest(103).fails = false;
  world.nights(1);
  return world;
}

test.each([
  ['America/Los_Angeles', '2026-06-03', ['UTC-7'], 'complete'],
  ['UTC', '2026-06-04', [], 'complete'],
  [undefined, '2026-06-04', [], 'partial'],
])('in the zone %s, a run failed on %s', async (timezone, date, offsets, coverage) => {
  const world = afterFailure(timezone);
  const answer = await askForDays(world);
  expect([answer.guests[0].days_failed[0].slice(0, 10), offsetNotes(answer), answer.coverage]).toEqual([date, offsets, coverage]);
  expect(offsetNotes(await world.ask('list_recent_tasks'))).toEqual(offsets);
});

test('an empty list of tasks has no note on the offset', async () => {
  expect(offsetNotes(await worldIn('Europe/Berlin').ask('list_recent_tasks'))).toEqual([]);
});

test('a period in local time gives the offset only in its own note', async () => {
  const list = await afterFailure('Europe/Berlin').ask('list_recent_tasks', { since: '2026-06-03' });
  expect(list.notes.filter((note) => note.includes('UTC+2'))).toHaveLength(1);
});

test("the page marks the failure on the nodes' date, also while that differs from the date in UTC", async () => {
  const world = afterFailure('America/Los_Angeles');
  world.now -= 5 * HOUR;
  const session = world.connect();
  const page = await askAndDraw('backups', async ({ tool, args }) => {
    const options = { form: 'text', maxChars: 1_000, withViewData: true };
    const { viewData, text } = await runTool(toolNamed(tool), args, session, options);
    return viewData === undefined ? { error: text } : { answer: viewData };
  });
  const days = daysIn(lineOf(page, 103));
  const failed = days.filter(({ classes }) => classes.includes('failed'));
  expect(failed).toEqual([days.at(-2)]);
  expect(JSON.stringify(failed)).toContain('3 Jun');
  expect(toText(page)).toContain('days in UTC-7');
});
