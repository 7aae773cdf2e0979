/**
 * A simulated clock, on which computing takes no time. It jumps to the next planned event once the program has nothing left to do,
 * so a busy machine gives the same figures as an idle one. Times are in milliseconds since the simulated cluster's "now".
 */
const { setTimeout: setRealTimeout, clearTimeout: clearRealTimeout } = globalThis;

const FILE_OPERATION = /^(FSReq|CloseReq)/;

export class Clock {
  #events = new Set();
  #pauses = 0;
  #isStepDue = false;

  /** Runs before each jump, and can plan further events. */
  beforeJump = () => {};

  constructor(now) {
    this.now = now;
  }

  /** Replaces this process's clocks and timeouts. `epoch` is the date of time 0. */
  install(epoch) {
    const startedAt = this.now;
    Date.now = () => Math.floor(epoch + this.now);
    performance.now = () => this.now - startedAt + 1;
    globalThis.setTimeout = (run, ms = 0, ...args) => this.plan(this.now + Math.max(1, ms), () => run(...args));
    globalThis.clearTimeout = (timer) => {
      if (timer instanceof PlannedEvent) this.#events.delete(timer);
      else clearRealTimeout(timer);
    };
  }

  /** Calls `run` at `time`, and returns a timer. */
  plan(time, run) {
    const event = new PlannedEvent(time, run);
    this.#events.add(event);
    this.#wake();
    return event;
  }

  /** Stops the clock during real work, such as a request to the simulator. Returns a function that ends the pause, once. */
  pause() {
    let isPaused = true;
    this.#pauses += 1;
    return () => {
      if (!isPaused) return;
      isPaused = false;
      this.#pauses -= 1;
      this.#wake();
    };
  }

  /** Takes a step in the next turn of the event loop, so that the program can first react to the last event. */
  #wake() {
    if (this.#isStepDue) return;
    this.#isStepDue = true;
    setImmediate(() => this.#step());
  }

  #step() {
    this.#isStepDue = false;
    if (this.#pauses > 0) return;
    const resources = process.getActiveResourcesInfo();
    if (resources.includes('Immediate')) this.#wake();
    else if (resources.some((resource) => FILE_OPERATION.test(resource))) setRealTimeout(() => this.#wake(), 2);
    else this.#jump();
  }

  /** Runs the earliest event, unless all are unreferenced: those alone mustn't move the clock of an idle server. */
  #jump() {
    this.beforeJump();
    const events = [...this.#events];
    if (!events.some((event) => event.hasRef())) return;
    const next = events.reduce((earliest, event) => (event.time < earliest.time ? event : earliest));
    this.#events.delete(next);
    this.now = Math.max(this.now, next.time);
    next.run();
    this.#wake();
  }
}

/** Stands in for Node.js's `Timeout`. */
class PlannedEvent {
  #hasRef = true;

  constructor(time, run) {
    this.time = time;
    this.run = run;
  }

  hasRef() {
    return this.#hasRef;
  }

  ref() {
    this.#hasRef = true;
    return this;
  }

  unref() {
    this.#hasRef = false;
    return this;
  }
}
