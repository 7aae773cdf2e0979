/** Tells an answer's data from what it says about its gaps. */
import { healthChecks } from '../../../src/health/all-checks.ts';

const ABOUT_GAPS = ['unexpected_gaps', 'coverage', 'coverage_why', 'problems', 'hidden', 'incomplete_checks'];

/** The words with which a sentence, a cell or a column's name admits that something isn't known. */
export const SPEAKS_OF_GAP =
  /unknown|unread|unclear|incomplete|can't (?:tell|see)|couldn't|(?:n't| not) (?:be )?(?:read|checked|known)/i;

/** Returns each section's name and rows. A section that is no table is one row. */
export function sectionsOf({ notes, next, ...answer }): readonly (readonly [string, readonly object[]])[] {
  const sections = Object.entries(answer).filter(([name, section]) => !ABOUT_GAPS.includes(name) && typeof section === 'object');
  return sections.map(([name, section]) => [name, [section].flat()]);
}

const CHECK_BY_TITLE = new Map(healthChecks.map(({ what, id }) => [what, id]));

/** Returns the id of a finding's check, and undefined for any other row. The overview names a check only by its title. */
export function checkOf({ id, severity, what }): string | undefined {
  if (severity === undefined) return undefined;
  return /^P(?:VE|BS)-/.test(id) ? id : CHECK_BY_TITLE.get(what);
}

export const isFinding = (row) => checkOf(row) !== undefined;

export function findingsOf(answer) {
  return sectionsOf(answer).flatMap(([, rows]) => rows.filter(isFinding));
}

export const isSame = (one, other) => one === other || JSON.stringify(one) === JSON.stringify(other);

export function haveSameGaps(one, other, keys = ABOUT_GAPS): boolean {
  return keys.every((key) => isSame(one[key], other[key]));
}
