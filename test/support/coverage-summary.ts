import { sentences } from '../../src/answer/summary.ts';
import { summaryLines } from '../../src/tools/backups/coverage-counts.ts';

/** Returns what check_backup_coverage says about several guests: its first line, and all of it. */
export function coverageSummary(guests, { scope = '', requestedStates = undefined } = {}) {
  const frame = { words: { noun: 'guest', scope }, requestedStates, remarks: [], orphans: false };
  const { headline, subline, asides = [] } = summaryLines(frame, guests, []);
  return { headline, all: sentences([headline, subline, ...asides]) };
}
