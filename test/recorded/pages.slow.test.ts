/** The dashboard's pages, drawn from what real nodes answered. */
import { expect, onTestFinished, test } from 'vitest';
import { callForViewData } from '../../src/server/serve-view.ts';
import { toText } from '../../src/view/tree.ts';
import { askAndDraw, daysIn, lineOf, linksIn, partNamed, visible } from '../support/drawn.ts';
import { expectSameVerdicts } from '../support/drawn-verdicts.ts';
import { openRecording } from './open-recording.ts';
import type { RecordedRole } from './recording-set.ts';

function pageOf(role: RecordedRole, route: string) {
  const { runtime, close } = openRecording(role);
  onTestFinished(close);
  return askAndDraw(route, async (question) => (await callForViewData(runtime, question, {})).reply);
}

const failedDays = (line) => daysIn(line).filter(({ classes }) => classes.includes('failed'));

test('a guest with a fresh backup shows the run that filled its other storage', async () => {
  const error = 'No space left on device';
  const backups = await pageOf('mill', 'backups');
  expect(toText(lineOf(backups, 104))).toContain(error);
  expect(failedDays(lineOf(backups, 104)).map(({ words }) => words)).toEqual([expect.stringContaining(error)]);
  expect(toText(visible(lineOf(backups, 101), 'td').at(-1))).toBe('');
  expect(toText(partNamed(await pageOf('mill', ''), 'Backups'))).toContain(error);
  expect(toText(partNamed(await pageOf('mill', 'guest/104'), 'Backups'))).toContain(error);
});

test('a backup that failed and then worked keeps its error only in the calendar', async () => {
  const line = lineOf(await pageOf('garage', 'backups'), 200);
  expect(failedDays(line)).toEqual([{ classes: ['backed-up', 'failed'], words: expect.stringContaining('sendmail') }]);
  expect(toText(line)).not.toContain('sendmail');
});

test("a fenced node's reboot has a mark, and the journal's lines from before it", async () => {
  const page = await pageOf('barn', 'incidents/day');
  const [reboot] = visible(page, 'details').filter(({ attributes }) => attributes['class'] === 'incident reboot');
  expect(toText(visible(reboot, 'b'))).toContain('hv3');
  expect(toText(reboot)).toMatch(/watchdog/i);
  expect(visible(page, 'svg').map(({ attributes }) => attributes['data-opens'])).toContain(reboot?.attributes['id']);
  const ids = visible(page, 'details').flatMap(({ attributes }) => attributes['id'] ?? []);
  expect(new Set(ids).size).toBe(ids.length);
});

test('while a node is down, a shared storage has one row, whose link leads to its chart', async () => {
  const overview = await pageOf('audit', '');
  expect(toText(visible(overview, 'h1'))).toContain('pve3');
  const links = linksIn(partNamed(overview, 'Storage')).filter((link) => String(link).includes('/vault/'));
  expect(links).toEqual(['#metrics/storage/vault/month']);
  const chart = await pageOf('audit', 'metrics/storage/vault/month');
  // The history's last interval ended at 07:00, and the recording is from 07:26.
  expect(visible(chart, 'b').map(toText)).toContain('25.1 GiB (26 min ago)');
});

test("the charts of the node that is down date their last values, and give no model's advice", async () => {
  const page = await pageOf('audit', 'metrics/node/pve3');
  expect(visible(page, 'b').map(toText)).toContain('4.8% (6.3 h ago)');
  expect([toText(page).includes('Node pve3 is offline'), toText(page).includes('Next:')]).toEqual([true, false]);
});

test.each([
  ['mill', 'morning', 0],
  ['mill', 'evening', 14],
  ['office-audit', 'evening', 0],
  ['office-audit', 'morning', 12],
] as const)("the pages about the backups of %s have the tool's verdicts and counts in the %s", async (role, _, hoursLater) => {
  const { runtime, close } = openRecording(role, { hoursLater, hasBackupServer: role === 'office-audit' });
  onTestFinished(close);
  await expectSameVerdicts(runtime);
});
