import { expect, test } from 'vitest';
import { stepAsList, toDo } from './mail-advice.ts';

const LONG = "check the node's disks".padEnd(150, '!');

test('long advice becomes a list, which splits no quoted name', () => {
  const steps = [LONG, "run unblock 'a; b'", "don't reboot"];
  expect(stepAsList(toDo(steps.join('; '))).slice(1)).toEqual(steps.map((step) => `    * ${step}`));
});

test.each([toDo('wait; then look'), toDo(LONG), { command: `${LONG}; uptime` }])('%j stays on one line', (step) => {
  expect(stepAsList(step)).toHaveLength(1);
});
