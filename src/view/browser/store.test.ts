import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../util/time/clock.ts';
import { NOT_DELIVERED, type Reply } from '../answers.ts';
import { askServer } from './source.ts';
import { createStore } from './store.ts';

const GUESTS = { Guests: { tool: 'list_guests', args: {} } };
const HEALTH = { Health: { tool: 'check_health', args: {} } };
const [FIRST, SECOND] = [{ answer: { total: 1 } }, { answer: { total: 2 } }];
const FAILURE = { error: 'refused' };

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A store whose requests stay open until the test responds to them, by their position. */
function openStore() {
  const requests: ((reply: Reply) => void)[] = [];
  const store = createStore(
    systemClock,
    () => new Promise((resolve) => requests.push(resolve)),
    () => undefined,
  );
  return {
    store,
    requests,
    visit(questions: typeof GUESTS | typeof HEALTH = GUESTS) {
      store.beginVisit();
      return store.repliesTo(questions);
    },
    async respond(position: number, reply: Reply) {
      requests[position]?.(reply);
      await vi.advanceTimersByTimeAsync(0);
    },
  };
}

test.each([
  ['a minute old', FIRST, 60, 1],
  ['over a minute old', FIRST, 61, 2],
  ['from before the clock was set back', FIRST, -3_600, 2],
  ['a failure', FAILURE, 0, 2],
])('a visit finds a reply that is %s', async (_, reply, seconds, requestCount) => {
  const { visit, respond, requests } = openStore();
  visit();
  await respond(0, reply);
  vi.setSystemTime(Date.now() + seconds * 1000);
  expect(visit()).toEqual({ Guests: reply });
  expect(requests).toHaveLength(requestCount);
});

test.each([
  [FIRST, 3_600],
  [FAILURE, undefined],
])('redrawing asks nothing, however old %j is', async (reply, age) => {
  const { store, visit, respond, requests } = openStore();
  visit();
  await respond(0, reply);
  await vi.advanceTimersByTimeAsync(3_600_000);
  store.repliesTo(GUESTS);
  expect(store.stateOf(GUESTS)).toEqual({ age, isRefreshing: false });
  expect(requests).toHaveLength(1);
});

test('a view is as old as its oldest reply, counted from the request', async () => {
  const { store, visit, respond } = openStore();
  visit(HEALTH);
  vi.advanceTimersByTime(40_000);
  visit(GUESTS);
  await respond(0, FIRST);
  await respond(1, FIRST);
  expect([GUESTS, { ...GUESTS, ...HEALTH }].map((questions) => store.stateOf(questions).age)).toEqual([0, 40]);
});

test('a failed refresh keeps the answer and its age, and the next visit tries again', async () => {
  const { store, visit, respond } = openStore();
  visit();
  await respond(0, FIRST);
  vi.advanceTimersByTime(5_000);
  store.refresh(GUESTS);
  await respond(1, FAILURE);
  expect(store.stateOf(GUESTS)).toEqual({ age: 5, isRefreshing: false, failure: FAILURE });
  expect(store.stateOf(HEALTH).failure).toBeUndefined();
  expect(visit()).toEqual({ Guests: FIRST });
  await respond(2, SECOND);
  expect([store.repliesTo(GUESTS), store.stateOf(GUESTS)]).toEqual([{ Guests: SECOND }, { age: 0, isRefreshing: false }]);
});

test('a question that is asked once is repeated only after a failure, and has no age', async () => {
  const { store, respond, requests } = openStore();
  const rights = { Rights: { tool: 'check_token_access', args: {}, isAskedOnce: true } } as const;
  for (const [position, reply] of [FAILURE, FIRST, SECOND].entries()) {
    store.refresh(rights);
    await respond(position, reply);
  }
  expect([requests.length, store.stateOf(rights).age]).toEqual([2, undefined]);
});

test('a request is shared for a minute, and then replaced, so that its late reply is dropped', async () => {
  const { store, visit, respond, requests } = openStore();
  visit();
  visit();
  store.refresh(GUESTS);
  expect(requests).toHaveLength(1);
  vi.advanceTimersByTime(61_000);
  store.refresh(GUESTS);
  await respond(1, SECOND);
  await respond(0, FIRST);
  expect(store.repliesTo(GUESTS)).toEqual({ Guests: SECOND });
});

test("a page doesn't show a timeout's advice for a model, but says if its own server has stopped", async () => {
  const fetching = vi.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('refused'));
  onTestFinished(() => fetching.mockRestore());
  fetching.mockResolvedValueOnce(Response.json({ error: 'Next: Use check_health', kind: 'timeout' }));
  expect(await askServer(systemClock, GUESTS.Guests)).toEqual({ error: expect.not.stringContaining('check_health') });
  expect(await askServer(systemClock, GUESTS.Guests)).toEqual({
    error: expect.stringContaining('Run the view command again'),
    kind: NOT_DELIVERED,
  });
});
