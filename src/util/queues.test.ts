import { expect, test } from 'vitest';
import { createQueues } from './queues.ts';

test('each key has its own queue, whose places can change while it runs', async () => {
  let places = 1;
  const enqueue = createQueues(() => places);
  const running = { a: [], b: [] };
  for (const key of ['a', 'a', 'a', 'a', 'a', 'b']) enqueue(key, () => new Promise((end) => running[key].push(end)));
  const counts = async () => {
    await new Promise(setImmediate);
    return [running.a.length, running.b.length];
  };
  expect(await counts()).toEqual([1, 1]);
  places = 3;
  running.a.shift()();
  expect(await counts()).toEqual([3, 1]);
  places = 1;
  running.a.shift()();
  expect(await counts()).toEqual([2, 1]);
});
