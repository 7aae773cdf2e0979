import { expect, test } from 'vitest';
import { typesMeant } from '../../../src/tools/tasks/type-filter.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';

test('an everyday word covers each way to do it, and a type only itself', () => {
  expect([...typesMeant('stop')]).toEqual(expect.arrayContaining(['qmstop', 'qmshutdown', 'vzshutdown', 'hastop']));
  expect(typesMeant('restart').has('vzreboot')).toBe(true);
  expect(typesMeant('qmstop').has('qmshutdown')).toBe(false);
});

// A list of 900 tasks is long enough for its node to have dropped older ones.
test.each([
  [45, 45, false],
  [45, 900, false],
  [899, 900, false],
  [900, 900, true],
])('counts %i daily failures among %i runs; as a lower bound: %s', async (times, length, isLowerBound) => {
  const now = Math.floor(Date.now() / 1000);
  const tasks = Array.from({ length }, (_, day) => {
    const starttime = now - HOUR - day * DAY;
    const upid = `UPID:n1:00001234:00ABCDEF:${starttime.toString(16).toUpperCase()}:aptupdate::root@pam:`;
    return {
      upid,
      node: 'n1',
      type: 'aptupdate',
      user: 'root@pam',
      starttime,
      endtime: starttime + 3,
      status: day < times ? 'no route' : 'OK',
    };
  });
  const { structured, text } = await askSmall(
    { nodes: { n1: {} } },
    'list_recent_tasks',
    { state: 'problem', since: '24h' },
    { '/nodes/n1/tasks': tasks },
  );
  expect(structured).toMatchObject({ tasks: [{ times }] });
  expect(text.includes('at least')).toBe(isLowerBound);
});

test.each([
  [{}, 'from the last 5 h'],
  [{ until: '1h' }, "from the period's last 4 h"],
])("with %j, the tasks' age doesn't read as the duration of the search", async (args, words) => {
  const now = Math.floor(Date.now() / 1000);
  const tasks = [2, 5].map((hoursAgo) => {
    const starttime = now - hoursAgo * HOUR;
    const upid = `UPID:n1:00001234:00ABCDEF:${starttime.toString(16).toUpperCase()}:aptupdate::root@pam:`;
    return { upid, node: 'n1', type: 'aptupdate', user: 'root@pam', starttime, endtime: starttime + 3, status: 'OK' };
  });
  const { text } = await askSmall({ nodes: { n1: {} } }, 'list_recent_tasks', args, { '/nodes/n1/tasks': tasks });
  expect(text).toContain(`Found 2 tasks ${words}`);
});
