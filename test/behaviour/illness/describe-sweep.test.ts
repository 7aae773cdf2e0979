import { expect, test } from 'vitest';
import { testsOf } from './describe-sweep.ts';
import { KNOWN_FAULTS } from './known-faults.ts';
import { SWEEPS } from './plan.ts';

const knownFaults = [{ what: 'It lies.', shows: /lies/, trials: { sweep: { call: ['deadline 1'] } } }];

/** Runs a sweep of one trial that CI hasn't chosen, and returns all that its tests object to. */
async function objectionsTo(name: string, faults: string[], isWhole = false) {
  const tests = testsOf('sweep', [{ name, isChosen: false, faults: async () => faults }], { knownFaults, isWhole });
  return (await Promise.all(tests.map(([, run]) => run()))).flat();
}

test('a marked trial must fail, and only in the marked way', async () => {
  expect(await objectionsTo('call: deadline 1', ['it lies'])).toEqual([]);
  expect(await objectionsTo('call: deadline 1', [])).toEqual([expect.stringContaining('It lies.')]);
  expect(await objectionsTo('call: deadline 1', ['it lies', 'it crashes'])).toEqual(['it crashes']);
});

test('a mark must name a trial, and only the whole sweep runs those that are neither marked nor chosen', async () => {
  expect(await objectionsTo('call: deadline 2', ['it crashes'])).toEqual(['call: deadline 1']);
  expect(await objectionsTo('call: deadline 2', ['it crashes'], true)).toEqual(['it crashes', 'call: deadline 1']);
});

test('CI runs a chosen trial', async () => {
  const trial = { name: 'call: deadline 2', isChosen: true, faults: async () => ['it crashes'] };
  const tests = testsOf('sweep', [trial], { knownFaults: [] });
  expect((await Promise.all(tests.map(([, run]) => run()))).flat()).toEqual(['it crashes']);
});

test('every mark names a sweep', () => {
  const named = KNOWN_FAULTS.flatMap(({ trials }) => Object.keys(trials));
  expect(named.filter((sweep) => !(sweep in SWEEPS))).toEqual([]);
});
