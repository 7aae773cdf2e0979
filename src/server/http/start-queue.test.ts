import { describe, expect, it } from 'vitest';
import { createStartQueue } from './start-queue.ts';

describe('requests that arrive together', () => {
  it('start one at a time, in order, yielding to other work in between', async () => {
    const turn = createStartQueue();
    const log: string[] = [];
    const note = (): void => {
      log.push('other');
      if (log.length < 8) setImmediate(note);
    };
    setImmediate(note);
    await Promise.all(['a', 'b', 'c'].map((name) => turn().then(() => log.push(name))));
    expect(log.filter((name) => name !== 'other')).toEqual(['a', 'b', 'c']);
    expect(log.join(' ')).toMatch(/a.*other.*b.*other.*c/);
  });

  it('still start after an idle period', async () => {
    const turn = createStartQueue();
    const started: string[] = [];
    await turn();
    for (const name of ['a', 'b']) void turn().then(() => started.push(name));
    await expect.poll(() => started).toEqual(['a', 'b']);
  });
});
