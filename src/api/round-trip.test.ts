import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { measureRoundTrip } from './round-trip.ts';

/** Each connection lists how long its attempts took. Only the last attempt succeeds. */
function after(...connections: number[][]) {
  let now = 0;
  const roundTrip = measureRoundTrip({ elapsed: () => now });
  for (const attempts of connections) {
    const socket = new EventEmitter();
    roundTrip.watch(socket);
    // The name look-up.
    now += 500;
    for (const ms of attempts) {
      socket.emit('connectionAttempt');
      now += ms;
    }
    socket.emit('connect');
  }
  return roundTrip;
}

test.each([
  ['a quick reply over a VPN', [[40]], 44, true],
  ['a reply that takes just under two round trips', [[40]], 79, true],
  ['a reply that takes two', [[40]], 80, false],
  ['a reply before any connection was timed', [], 1, false],
  ['a reply on a LAN', [[1]], 1, false],
  ['a reply on a LAN, after a connect that this process delayed', [[9]], 5, false],
  ['a reply on a LAN, after an address that did not answer', [[250, 1]], 20, false],
  ['a reply on a LAN, between slow connects', [[100], [1], [100]], 20, false],
])('%s', (_, connections, replyMs, isMostlyOnWire) => {
  expect(after(...connections).isMostOf(replyMs)).toBe(isMostlyOnWire);
});
