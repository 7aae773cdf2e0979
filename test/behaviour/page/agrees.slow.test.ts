/** The dashboard, the cards and the saved report agree with the tools, and with each other. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeReport } from '../../../src/report/make-report.ts';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { answerOf, type Question, type RepliesTo, type Reply, rows, texts } from '../../../src/view/answers.ts';
import { drawCard } from '../../../src/view/card.ts';
import { type Child, toHtml, toText } from '../../../src/view/tree.ts';
import { viewAt } from '../../../src/view/views.ts';
import { daysIn, LIVE_PAGE, lineOf, partNamed, visible } from '../../support/drawn.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { dataOf } from '../../support/reports.ts';

let harness: Harness;
beforeAll(async () => {
  harness = await openHarness({ backupServer: {}, coarseHistory: false });
});
afterAll(() => harness.close());

const replies = new Map<string, Reply>();
const repliesTo: RepliesTo = (questions) =>
  Object.fromEntries(Object.entries(questions).map(([name, question]) => [name, replies.get(JSON.stringify(question))]));

async function ask(question: Question) {
  const key = JSON.stringify(question);
  if (!replies.has(key)) replies.set(key, (await callForViewData(harness.runtime, question, {})).reply);
  return answerOf(replies.get(key)) ?? {};
}

/** Draws a view with the demo's answers, or only with those to the named questions. */
async function drawn(route: string, only?: readonly string[]): Promise<Child> {
  const { questions, draw } = viewAt(route, 'cluster', repliesTo);
  for (const [name, question] of Object.entries(questions)) if (only?.includes(name) ?? true) await ask(question);
  return draw(LIVE_PAGE, repliesTo(questions));
}

const findingsOf = (vmid: number) => drawn(`guest/${vmid}`, ['Guest', 'Health']);

test("a node's chart counts every run of a task, and gives each a tick", async () => {
  const view = await drawn('metrics/node/pve2/week');
  const [{ time: since } = {}] = rows(await ask({ tool: 'get_metrics', args: { node: 'pve2', timeframe: 'week' } }), 'points');
  const { text } = await harness.call('list_recent_tasks', { node: 'pve2', since });
  const [total, failed] = /Found (\d+) tasks.*?(\d+) failed/.exec(text)?.slice(1).map(Number) ?? [];
  const ticks = visible(view, 'rect').filter(({ attributes }) => attributes['width'] === 3);
  expect(toText(view)).toContain(`Tasks ${failed} of ${total} failed`);
  expect([ticks.length, ticks.filter(({ attributes }) => attributes['class'] === 'bad').length]).toEqual([total, failed]);
});

test('the overview and the saved report count the runs that failed or ended with an unknown status', async () => {
  const { text } = await harness.call('list_recent_tasks', { state: 'problem', since: '14d' });
  const [, failed, withoutResult] = /(\d+) failed and (\d+) with an unknown status/.exec(text) ?? [];
  const heading = `${failed} failed and ${withoutResult} ended with an unknown status`;
  expect(toText(partNamed(await drawn('', ['Failed tasks']), 'Tasks'))).toContain(heading);
  expect(makeReport(await dataOf({}), { name: '', version: '1' }).html).toContain(heading);
});

test("the runs of a streak that lie before the period aren't counted", async () => {
  const answer = await ask({ tool: 'list_recent_tasks', args: { state: 'problem', type: 'vzdump', node: 'pve2', since: '3d' } });
  const everyRun = rows(await ask({ tool: 'list_recent_tasks', args: { type: 'vzdump', node: 'pve2', since: '3d' } }), 'tasks');
  const { length: failed } = everyRun.filter(({ state }) => state === 'failed');
  expect(Math.max(...rows(answer, 'tasks').map(({ times = 1 }) => Number(times)))).toBeGreaterThan(failed);
  expect(answer['runs']).toMatchObject({ failed });
});

test("an address is shown even if the guest's network cards are hidden", async () => {
  const addresses = rows(await ask({ tool: 'get_guest', args: { vmid: 200 } }), 'addresses').map(({ address }) =>
    String(address),
  );
  const shown = toText(partNamed(await drawn('guest/200', ['Guest']), 'Network'));
  expect(addresses.map((address) => shown.includes(address))).toEqual([true, true]);
});

test.each([105, 107, 108])('guest %i has no finding of its own, on its page as in the list', async (vmid) => {
  const page = await findingsOf(vmid);
  expect(toText(visible(lineOf(await drawn('guests'), vmid), 'td').at(-1))).toBe('');
  expect([partNamed(page, 'Do first'), visible(partNamed(page, 'Findings'), 'li')]).toEqual([undefined, []]);
  expect(toText(partNamed(page, 'What it relies on'))).toMatch(/Storage full.*through its backup target/);
});

test("the card of a guest's health check says how a finding reaches it", async () => {
  const answer = await ask({ tool: 'check_health', args: { vmid: 105 } });
  const [box] = visible(drawCard({ ...LIVE_PAGE, card: true }, { card: 'health', answer }, false), 'li');
  expect(toText(box)).toContain('through its backup target');
});

test.each([203, 205])('the failing disk under guest %i is on its page, with the reason', async (vmid) => {
  const boxes = visible(partNamed(await findingsOf(vmid), 'What it relies on'), 'li').map(toText);
  expect(boxes.filter((box) => box.startsWith('Disk failing'))).toEqual([expect.stringContaining("through its disks' storage")]);
});

test('each guest has all its findings of the list on its page', async () => {
  const findings = rows(await ask({ tool: 'check_health', args: {} }), 'details');
  const missing: string[] = [];
  for (const { vmid, status } of rows(await ask({ tool: 'list_guests', args: {} }), 'guests')) {
    const page = toText(await findingsOf(Number(vmid)));
    const inList = findings.filter((finding) => texts(finding, 'vmids').includes(String(vmid)));
    missing.push(...inList.filter(({ check }) => !page.includes(String(check))).map(({ check }) => `${vmid} ${status} ${check}`));
  }
  expect(missing).toEqual([]);
});

test("a guest's page checks only that guest, and not the whole cluster", () => {
  const checks = Object.values(viewAt('guest/101', 'cluster', repliesTo).questions).filter(({ tool }) => tool === 'check_health');
  expect(checks.map(({ args }) => args['vmid'])).toEqual([101]);
});

test("a guest's failed task is in the list too", async () => {
  expect(toText(await findingsOf(115))).toContain('Shutdown failed');
  expect(toText(lineOf(await drawn('guests'), 115))).toMatch(/ and 1 more$/);
});

test.each(['paused', 'prelaunch'])('the filter for the state %s shows no other', async (state) => {
  const guests = rows(await ask({ tool: 'list_guests', args: {} }), 'guests');
  const view = await drawn(`guests?state=${state}`);
  const shown = guests.filter(({ vmid }) => lineOf(view, Number(vmid)) !== undefined);
  expect(shown.map(({ status }) => status)).toEqual([state]);
  expect(lineOf(await drawn(`guests?state=${state}&name=102`), 102) !== undefined).toBe(state === 'prelaunch');
});

test("a template's backup isn't called too old", async () => {
  expect(toText(partNamed(await drawn('guest/103', ['Guest', 'Backups']), 'Backups'))).not.toContain('no recent backup');
});

test('a guest has the same best copy on every page, and in the card', async () => {
  const answer = await ask({ tool: 'check_backup_coverage', args: { vmid: 101 } });
  const [, age, place] = /copy(?: is|,) (\d+ h) old, (?:is )?in (\S+ on \w+)/.exec(String(answer['summary'])) ?? [];
  const views = [
    partNamed(await drawn('guest/101', ['Guest', 'Backups']), 'Backups'),
    lineOf(await drawn('guests'), 101),
    lineOf(await drawn('backups'), 101),
    drawCard(LIVE_PAGE, { card: 'backups', answer }, false),
  ];
  for (const view of views) expect(toHtml(view)).toContain(`best copy is ${age} old, in ${place}`);
});

test('a guest for which no backup was found has that verdict on each day, with the doubt', async () => {
  const days = daysIn(lineOf(await drawn('backups'), 202)).map(({ words }) => words);
  expect([days.length, days.filter((day) => !/: none found.*; not all backups can be seen/.test(day))]).toEqual([14, []]);
});

test("the last value of a node that is offline has its age, in the card too, and a running node's only in a coarse history", async () => {
  const cpuLine = (view: Child) =>
    visible(view, 'p')
      .map(toText)
      .find((line) => line.startsWith('CPU '));
  const answer = await ask({ tool: 'get_metrics', args: { node: 'pve3', timeframe: 'week' } });
  expect(cpuLine(await drawn('metrics/node/pve3/week'))).toMatch(/% \(2(\.\d)? d ago\)/);
  expect(cpuLine(drawCard(LIVE_PAGE, { card: 'metrics', answer }, false))).toMatch(/% \(2(\.\d)? d ago\)/);
  for (const frame of ['hour', 'day']) expect(cpuLine(await drawn(`metrics/node/pve1/${frame}`))).not.toContain('ago');
  expect(cpuLine(await drawn('metrics/node/pve1/year'))).toMatch(/% \(\d+ h ago\)/);
});

test('Metrics and its own page lead to the charts of a guest that is off', async () => {
  const targets = async (route: string) => visible(await drawn(route), 'a').map(({ attributes }) => attributes['href']);
  expect(await targets('metrics')).toEqual(expect.arrayContaining(['#metrics/guest/100', '#metrics/guest/105']));
  expect(await targets('guest/105')).toContain('#metrics/guest/105/week');
});

test.each([
  ['guest/999', 'There is no guest 999 in this cluster.'],
  ['guest/abc', 'There is no guest "abc". An ID is a number from 100 up.'],
  ['metrics/guest/5', 'There is no guest "5". An ID is a number from 100 up.'],
  ['metrics/node/nope', 'There is no node "nope".'],
  ['backups/nope', 'There is no node "nope".'],
  ['incidents/day/nope', 'There is no node "nope".'],
])('#%s gives a sentence, and a link to the list', async (route, sentence) => {
  const view = await drawn(route);
  expect(toText(view)).toBe(`${sentence}All guests ›The whole cluster ›`);
  expect(visible(view, 'a')[0]?.attributes['href']).toBe('#guests');
});
