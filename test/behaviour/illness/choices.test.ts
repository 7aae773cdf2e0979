import { expect, test } from 'vitest';
import { eachSourceOnce } from './choices.ts';
import { illnessesFor, nameOf } from './illness.ts';

const REQUESTS = [{ endpoint: '/a' }, { endpoint: '/b', node: 'n1' }, { endpoint: '/c', storage: 'nas' }, { endpoint: '/d' }];

/** Returns the names of the illnesses that are chosen for a call that makes these requests. */
const chosenBy = (choose, requests) => new Set(choose(illnessesFor(requests, ''), '').map(nameOf));

test("in a tool's first call, each source fails, and a node in every way", () => {
  expect(chosenBy(eachSourceOnce(), REQUESTS)).toEqual(
    new Set([
      ...['/a', '/b', '/c', '/d', 'storage nas fails'],
      ...['node n1 is unreachable', 'node n1 hangs', 'node n1 is off'],
      ...['deadline 1', 'deadline 3', 'requests take 2500 ms', 'requests take 6500 ms'],
    ]),
  );
});

test('in later calls, only new sources fail, and a node in another way each time', () => {
  const choose = eachSourceOnce();
  const more = [...REQUESTS, { endpoint: '/e' }];
  chosenBy(choose, REQUESTS);
  expect(chosenBy(choose, more)).toEqual(new Set(['/e', 'node n1 hangs', 'deadline 1', 'deadline 3']));
  expect(chosenBy(choose, more)).toEqual(new Set(['node n1 is off', 'deadline 1', 'deadline 3']));
});

test('an endpoint that is tried elsewhere is left out', () => {
  const chosen = [...chosenBy(eachSourceOnce(['/a', '/c']), REQUESTS)];
  expect(chosen.filter((name) => name.startsWith('/'))).toEqual(['/b', '/d']);
});
