import { expect, onTestFinished, test, vi } from 'vitest';
import { askServer } from './source.ts';
import { createStore, noticeAfter } from './store.ts';

const QUESTIONS = { Guests: { tool: 'list_guests', args: {} } };
const TIMEOUT = { error: 'Next: Use check_health', kind: 'timeout' };

test("a page doesn't show the advice for a model, but says if its own server has stopped", async () => {
  const fetching = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('refused'));
  onTestFinished(() => fetching.mockRestore());
  for (const reply of [TIMEOUT, { answer: { total: 1 } }, TIMEOUT]) fetching.mockResolvedValueOnce(Response.json(reply));
  const store = createStore(askServer, () => undefined);
  const refresh = async (): Promise<string> => noticeAfter(await store.refresh(QUESTIONS));

  await refresh();
  expect(store.repliesTo(QUESTIONS)).toEqual({ Guests: { error: expect.not.stringContaining('check_health') } });
  expect(await refresh()).toBe('');
  expect(await refresh()).toBe("Couldn't refresh. Showing the previous data.");
  expect(await refresh()).toContain('run the view command again');
  expect(store.repliesTo(QUESTIONS)).toEqual({ Guests: { answer: { total: 1 } } });
});
