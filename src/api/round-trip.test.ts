import { EventEmitter } from 'node:events';
import { expect, test, vi } from 'vitest';
import { measureRoundTrip } from './round-trip.ts';

/** Each connection lists its attempts, of which only the last succeeds. During `busy`, this process runs no timers. */
async function after(connections: { ms: number; busy?: number }[][]) {
  let now = 0;
  let timer: { at: number; run(): void } | undefined;
  const setTimer = (ms: number, run: () => void) => {
    timer = { at: now + ms, run };
    return () => undefined;
  };
  const roundTrip = measureRoundTrip({ elapsed: () => now, after: setTimer });
  async function wait(ms: number) {
    const end = now + ms;
    await new Promise(setImmediate);
    while (timer !== undefined && timer.at < end) {
      const due = timer;
      [now, timer] = [Math.max(now, due.at), undefined];
      due.run();
      await new Promise(setImmediate);
    }
    now = end;
  }
  for (const attempts of connections) {
    const socket = new EventEmitter();
    roundTrip.watch(socket);
    // The name look-up.
    await wait(100);
    for (const { ms, busy = 0 } of attempts) {
      socket.emit('connectionAttempt');
      await wait(ms);
      now += busy;
    }
    // A timer that is overdue runs before Node.js delivers the event.
    timer?.run();
    socket.emit('connect');
    timer = undefined;
  }
  return roundTrip;
}

const [LAN, VPN, BUSY_LAN] = [{ ms: 1 }, { ms: 40 }, { ms: 1, busy: 40 }];

test.each([
  ['a quick reply over a VPN', [[VPN]], 44, true],
  ['a reply that takes nearly two round trips', [[VPN]], 75, true],
  ['a reply that takes two', [[VPN]], 80, false],
  ['a reply before any connection was timed', [], 1, false],
  ['a reply across a campus', [[{ ms: 9 }]], 10, false],
  ['a reply on a LAN, after a connect that this process heard of late', [[BUSY_LAN]], 5, false],
  ['a reply over a VPN, after such a connect', [[VPN], [{ ms: 1, busy: 100 }]], 44, true],
  ['a slow reply over a VPN, after such a connect', [[{ ms: 40, busy: 100 }]], 80, false],
  ['a reply on a LAN, after an address that did not answer', [[{ ms: 250 }, LAN]], 20, false],
  ['a reply on a LAN, between slow connects', [[{ ms: 100 }], [LAN], [{ ms: 100 }]], 20, false],
])('%s', async (_, connections, replyMs, isMostlyOnWire) => {
  expect((await after(connections)).isMostOf(replyMs)).toBe(isMostlyOnWire);
});

const nextTurn = () => new Promise(setImmediate);

test.each(['connect', 'close'])('the timer runs in the background, and %s cancels it', async (event) => {
  const cancel = vi.fn();
  const setTimer = vi.fn(() => cancel);
  const socket = new EventEmitter();
  measureRoundTrip({ elapsed: () => 0, after: setTimer }).watch(socket);
  await nextTurn();
  setTimer.mock.calls[0][1]();
  socket.emit(event);
  await nextTurn();
  expect(setTimer).toHaveBeenCalledExactlyOnceWith(1, expect.any(Function), { inBackground: true });
  expect(cancel).toHaveBeenCalled();
});

test("time that this process spends busy doesn't count as waiting", async () => {
  let now = 0;
  const socket = new EventEmitter();
  const roundTrip = measureRoundTrip({ elapsed: () => now, after: () => () => undefined });
  roundTrip.watch(socket);
  now += 40;
  await nextTurn();
  socket.emit('connect');
  expect(roundTrip.isMostOf(5)).toBe(false);
});
