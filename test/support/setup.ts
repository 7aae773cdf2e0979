/** Runs before each test file. */
import { afterAll, beforeEach } from 'vitest';
import { checkInternalErrors } from './internal-errors.ts';

// `onTestFinished` runs its callbacks in reverse, so this one follows the test's own clean-up.
beforeEach(({ onTestFinished }) => onTestFinished(checkInternalErrors));
afterAll(checkInternalErrors);
