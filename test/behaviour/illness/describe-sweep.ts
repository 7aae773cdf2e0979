/** Turns a sweep's trials into tests. CI runs the chosen and the marked ones, and `npm run test:illnesses` runs all. */
import { describe, expect, test } from 'vitest';
import { KNOWN_FAULTS } from './known-faults.ts';
import { SWEEPS } from './plan.ts';
import type { Trial } from './sweeps.ts';

/** Returns the marks of a sweep's trials that are expected to fail. */
function marksOf(sweep: string, knownFaults) {
  return knownFaults.flatMap(({ trials, ...fault }) =>
    Object.entries(trials[sweep] ?? {}).flatMap(([work, illnesses]) =>
      illnesses.map((illness) => ({ name: `${work}: ${illness}`, ...fault })),
    ),
  );
}

/** Returns the sweep's tests, each with a name and a function that lists what is wrong. */
export function testsOf(sweep: string, trials: readonly Trial[], { knownFaults = KNOWN_FAULTS, isWhole = false } = {}) {
  const marks = marksOf(sweep, knownFaults);
  const ofTrials = trials.flatMap(({ name, illness, isChosen, faults }) => {
    const title = illness?.endpoint === undefined ? name : `${name} ${illness.kind}`;
    const own = marks.filter((mark) => mark.name === name);
    if (own.length === 0) return isChosen || isWhole ? [[title, faults]] : [];
    async function surprises() {
      const found = await faults();
      const fixed = own.filter(({ shows }) => !found.some((fault) => shows.test(fault)));
      const others = found.filter((fault) => !own.some(({ shows }) => shows.test(fault)));
      return [...fixed.map(({ what }) => `no longer shows this, so take it out of known-faults.ts: ${what}`), ...others];
    }
    return [[`${title} (expected to fail)`, surprises]];
  });
  const strayMarks = async () => marks.map(({ name }) => name).filter((name) => !trials.some((trial) => trial.name === name));
  return [...ofTrials, ['each name in known-faults.ts is that of a trial', strayMarks]];
}

export function describeSweep(sweep: keyof typeof SWEEPS, testMore?: (trials: readonly Trial[]) => void): void {
  describe(sweep, async () => {
    const trials = await SWEEPS[sweep]();
    for (const [name, faults] of testsOf(sweep, trials, { isWhole: process.env['ALL_ILLNESSES'] === '1' }))
      test(name, async () => expect(await faults()).toEqual([]));
    testMore?.(trials);
  });
}
