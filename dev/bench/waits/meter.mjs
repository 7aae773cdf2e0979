/**
 * Loaded before the program, with `--import`. Puts it on the simulated clock and network, and reports what it costs: a server in
 * reply to each message from ways.mjs, and a command in a file when it exits.
 */
import { Clock } from './clock.mjs';
import { simulateNetwork } from './network.mjs';

const { writeFileSync } = process.getBuiltinModule('node:fs');
const { ServerResponse } = process.getBuiltinModule('node:http');

const { link, epoch, startAt, figuresFile } = JSON.parse(process.env.BENCH_METER);
const clock = new Clock(startAt);
clock.install(epoch);
const takeTraffic = simulateNetwork(clock, link);
// Random delays would make each run differ.
Math.random = () => 0.5;

let answeredAt = startAt;
let cpuMsBefore = 0;

/** Treats each call of a method as the program's answer. */
function noteAnswers(owner, method) {
  const original = owner[method];
  owner[method] = function (...args) {
    answeredAt = clock.now;
    return original.apply(this, args);
  };
}

/** Returns the costs since it was last called. */
function takeFigures() {
  const { user, system } = process.cpuUsage();
  const cpuMs = (user + system) / 1000 - cpuMsBefore;
  cpuMsBefore += cpuMs;
  return { ...takeTraffic(), cpuMs, answeredAt, now: clock.now };
}

/** Replies to each message with the figures, at the time `until` if given. `pause` stops the clock until the next message. */
function serveFigures() {
  let resume;
  process.on('message', ({ until, pause }) => {
    function reply() {
      resume?.();
      if (pause) resume = clock.pause();
      process.send(takeFigures());
    }
    if (until === undefined) reply();
    else clock.plan(until, reply);
  });
  process.on('disconnect', () => process.exit());
}

noteAnswers(process.stdout, 'write');
noteAnswers(ServerResponse.prototype, 'end');
if (process.send) serveFigures();
else process.on('exit', () => writeFileSync(figuresFile, JSON.stringify(takeFigures())));
