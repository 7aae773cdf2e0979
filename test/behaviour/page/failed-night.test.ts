/** A nightly backup fails once for one guest, and works again the next night. */
import { expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { toText } from '../../../src/view/tree.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { askAndDraw, daysIn, lineOf, partNamed, visible } from '../../support/drawn.ts';
import { toolNamed } from '../../support/tool-named.ts';

const ERROR = 'disk of g101 is unreadable';

function morningAfter() {
  const world = new BackupWorld();
  world.addJob('nightly', world.nas);
  world.nights(3);
  world.guest(101).fails = true;
  world.nights(1);
  world.guest(101).fails = false;
  return world;
}

function pageOf(world, route) {
  const session = world.connect();
  return askAndDraw(route, async ({ tool, args }) => {
    const { viewData, text } = await runTool(toolNamed(tool), args, session, {
      form: 'text',
      maxChars: 1_000,
      withViewData: true,
    });
    return viewData === undefined ? { error: text } : { answer: viewData };
  });
}

const whyOf = (page, vmid) => toText(visible(lineOf(page, vmid), 'td').at(-1));
const failedDays = (page, vmid) => daysIn(lineOf(page, vmid)).filter(({ classes }) => classes.includes('failed'));

test('on the morning after, the guest is still fresh, and its row has the failure', async () => {
  const { guests } = await morningAfter().ask('check_backup_coverage', {
    fields: ['vmid', 'today', 'reason', 'failure', 'days_failed'],
  });
  const failure = expect.stringContaining(ERROR);
  expect(guests[0]).toEqual({ vmid: 101, today: 'fresh', reason: failure, failure, days_failed: [`2026-06-05: ${ERROR}`] });
  expect(guests.slice(1).flatMap(Object.keys)).not.toContain('failure');
});

test('Backups puts it first, with its error beside it and in its day, and gives no reason for the others', async () => {
  const page = await pageOf(morningAfter(), 'backups');
  expect(toText(visible(page, 'th')[0])).toBe('101 g101');
  expect([100, 101, 102].map((vmid) => whyOf(page, vmid))).toEqual(['', expect.stringContaining(ERROR), '']);
  expect(failedDays(page, 101).map(({ words }) => words.split(ERROR).length - 1)).toEqual([1]);
  expect(failedDays(page, 101)[0].words).toMatch(/^101 g101, 5 Jun: /);
  expect(failedDays(page, 100)).toEqual([]);
});

test('the Overview marks it, and has its error', async () => {
  const backups = partNamed(await pageOf(morningAfter(), ''), 'Backups');
  const marked = visible(backups, 'a').filter(({ attributes }) => String(attributes['class']).includes('failed'));
  expect(marked.map(toText)).toEqual(['101 g101']);
  expect(toText(lineOf(backups, 101))).toContain(ERROR);
});

test('guests that failed alike share a row on the Overview', async () => {
  const world = morningAfter();
  world.nights(1);
  world.nas.state = 'dead';
  world.nights(1);
  const rows = visible(partNamed(await pageOf(world, ''), 'Backups'), 'tr');
  expect(rows.map(toText)).toEqual([expect.stringContaining('is not online')]);
});

test('once it works again, only that day keeps the failure', async () => {
  const world = morningAfter();
  world.nights(2);
  const page = await pageOf(world, 'backups');
  expect(whyOf(page, 101)).toBe('');
  expect(failedDays(page, 101).map(({ words }) => words)).toEqual([expect.stringMatching(new RegExp(`5 Jun: .*${ERROR}`))]);
  expect(toText(partNamed(await pageOf(world, ''), 'Backups'))).not.toContain(ERROR);
});

test("a failure from before the calendar's first day isn't listed", async () => {
  const world = morningAfter();
  const listed = async () =>
    (await world.ask('check_backup_coverage', { vmid: 101, fields: ['days_failed'] })).guests[0].days_failed;
  world.nights(13);
  expect(await listed()).toHaveLength(1);
  world.nights(1);
  expect(await listed()).toBeUndefined();
});

test("a job's count of failures isn't given as that of the guest that failed last", async () => {
  const world = morningAfter();
  world.guest(102).fails = true;
  world.nights(1);
  const { findings } = await world.ask('check_health', { check: ['B14'] });
  expect(findings.map(({ evidence }) => evidence)).toEqual([expect.stringMatching(/2 failures in a row .*, last run: 102/)]);
});

test('its marks have the colour of the warning about its job', async () => {
  const [strip] = visible(lineOf(await pageOf(morningAfter(), 'backups'), 101), 'span');
  expect(strip.attributes['class']).toBe('day-strip warn');
});

test("another job's later success doesn't hide the failure", async () => {
  const world = new BackupWorld();
  world.addJob('offsite', world.pbs);
  world.addJob('nightly', world.nas);
  world.nights(2);
  world.guest(101).fails = true;
  world.runNow(world.jobs[0]);
  world.guest(101).fails = false;
  world.runNow(world.jobs[1]);
  const page = await pageOf(world, 'backups');
  expect([whyOf(page, 100), whyOf(page, 101)]).toEqual(['', `its last run to pbs failed: ${ERROR}`]);
  expect(toText(partNamed(await pageOf(world, ''), 'Backups'))).toContain(ERROR);

  // Nor does that failure hide that no job has run since.
  world.now += 4 * 86_400;
  expect(whyOf(await pageOf(world, 'backups'), 101).split('; ')).toHaveLength(3);
});

test("an old failure doesn't hide that the guest has left its job", async () => {
  const world = morningAfter();
  world.jobs[0].exclude = [101];
  world.nights(5);
  expect(whyOf(await pageOf(world, 'backups'), 101)).toContain('not in any job');
});

test('a storage that is down shows, although another job works', async () => {
  const world = new BackupWorld();
  world.addJob('offsite', world.pbs);
  world.addJob('nightly', world.nas);
  world.nights(2);
  world.pbs.state = 'dead';
  world.nights(1);
  expect(whyOf(await pageOf(world, 'backups'), 101)).toContain('is not online');
});
