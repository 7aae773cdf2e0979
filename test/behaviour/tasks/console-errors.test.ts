/** A console that ended with an error is no failure, but no answer may deny that error. */
import { expect, test } from 'vitest';
import { HOUR, HomeLab } from '../../support/home-lab.ts';

const ERROR = 'Failed to run vncproxy.';

function labWithConsoleError() {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.addTask('vncproxy', 100, HOUR, ERROR);
  return lab;
}

test.each([
  ['list_recent_tasks', () => ({})],
  ['list_recent_tasks', () => ({ state: 'failed' })],
  ['list_recent_tasks', () => ({ state: 'problem', vmid: 100 })],
  ['get_task', ({ tasks }) => ({ upid: tasks[0].upid })],
])('the first line of %s mentions the error (%#)', async (tool, argsFor) => {
  const lab = labWithConsoleError();
  const [firstLine] = (await lab.ask(tool, argsFor(lab))).text.split('\n');
  expect(firstLine).toMatch(/ended with an error/);
  expect(firstLine).not.toMatch(/no failures|closed/);
});

test('a list quotes the error, and keeps the state', async () => {
  const { text, viewData } = await labWithConsoleError().ask('list_recent_tasks');
  expect(text.split('\n')[0]).toContain(ERROR.replace(/\.$/, ''));
  expect(viewData.tasks.state).toEqual(['closed']);
});

test('a search for another type of task leaves consoles out', async () => {
  const { text } = await labWithConsoleError().ask('list_recent_tasks', { state: 'failed', type: 'vzdump' });
  expect(text).not.toContain('console');
});

test("the timeline doesn't say that someone closed it", async () => {
  const { text } = await labWithConsoleError().ask('get_incident_timeline', { vmid: 100, since: '2h' });
  expect(text).toMatch(/console.*ended with an error/);
});

test("the timeline's one row for many sessions counts those with an error", async () => {
  const lab = labWithConsoleError();
  for (const vmid of [101, 102, 103, 104]) lab.addTask('vncproxy', vmid, HOUR - vmid, vmid === 101 ? ERROR : 'OK');
  const { text } = await lab.ask('get_incident_timeline', { since: '2h' });
  expect(text).toMatch(/5 console sessions .*; 2 ended with an error/);
});
