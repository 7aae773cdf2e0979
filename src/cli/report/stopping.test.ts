import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createStoppableRunner } from './stopping.ts';

function runner() {
  const handlers = new Set<() => Promise<unknown>>();
  const run = createStoppableRunner((close) => {
    handlers.add(close);
    return () => handlers.delete(close);
  });
  return { run, handlers };
}

function pending() {
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { ended, end };
}

test('all work shares one handler, which goes with the last', async () => {
  const { run, handlers } = runner();
  const works = [pending(), pending()];
  const runs = works.map(({ ended }) => run(() => ended, setImmediate));
  const counts = [handlers.size];
  for (const [index, { end }] of works.entries()) {
    end();
    await runs[index];
    counts.push(handlers.size);
  }
  expect(counts).toEqual([1, 1, 0]);
});

test('a signal waits for every close, and meanwhile no work returns or starts', async () => {
  const { run, handlers } = runner();
  const [quick, slow] = [pending(), pending()];
  const events: string[] = [];
  const cancel = async () => quick.end();
  void run(() => quick.ended, cancel).then(() => events.push('returned'));
  const awaitSlow = () => slow.ended;
  void run(awaitSlow, awaitSlow);
  const stopped = Promise.all([...handlers].map((close) => close())).then(() => events.push('stopped'));
  void run(async () => events.push('started'), cancel);
  await setImmediate();
  expect(events).toEqual([]);
  slow.end();
  await stopped;
  expect(events).toEqual(['stopped']);
});
