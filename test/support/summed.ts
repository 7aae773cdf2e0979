import { clausesOf, coverageOf, type Gaps } from '../../src/api/reading.ts';

/** Adds what follows from a reading's gaps, so that a test can match it. */
export function summed<G extends Gaps>(gaps: G) {
  return { ...gaps, coverage: coverageOf(gaps), why: clausesOf(gaps) };
}

/** Returns gaps that have this coverage. */
export function gapsWith(coverage: 'complete' | 'partial' | 'unknown', ...reasons: readonly (string | undefined)[]): Gaps {
  const cause = coverage === 'partial' ? 'unread' : 'unsure';
  const omissions = (reasons.length === 0 ? [undefined] : reasons).map((why) => ({ cause, why }) as const);
  return { problems: [], hidden: [], omissions: coverage === 'complete' ? [] : omissions };
}
