/** Fails a test during which the program reports an internal error in this process, unless the test expects it. */
import { expect } from 'vitest';
import { reportedTraces } from '../../src/api/internal-errors.ts';

const ADVICE =
  'The program reported an internal error during this test or its set-up. Fix the bug, or the fixture that threw. ' +
  'A test that provokes one on purpose first calls expectInternalError(/its message/), from test/support/internal-errors.ts.';

const expected: RegExp[] = [];

/** Declares that the running test provokes an internal error whose stack trace matches `pattern`. It fails if none does. */
export function expectInternalError(pattern: RegExp): void {
  expected.push(pattern);
}

/** Compares the reported errors with the expected ones. It forgets both, because the program reports each error only once. */
export function checkInternalErrors(): void {
  const traces = [...reportedTraces];
  reportedTraces.clear();
  const patterns = expected.splice(0);
  const unexpected = traces.filter((trace) => !patterns.some((pattern) => pattern.test(trace)));
  if (unexpected.length > 0) expect.fail([ADVICE, ...unexpected].join('\n\n'));
  const unmet = patterns.filter((pattern) => !traces.some((trace) => pattern.test(trace)));
  expect(unmet, 'expectInternalError was called, but no such error was reported').toEqual([]);
}
