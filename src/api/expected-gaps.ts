import type { Requirement } from './requirement.ts';

interface Gap {
  /** Set if a missing privilege is the reason. */
  readonly needs?: Requirement | undefined;
  /** True if this program leaves the data out on an ordinary day too. */
  readonly isLimit?: boolean | undefined;
  /** True if it is a gap in the very thing that was asked for. */
  readonly isAsked?: boolean | undefined;
}

/**
 * Whether a healthy cluster has this gap too, with the recommended token. Any other gap is news. The two are kept apart, because
 * a caveat that is always there hides the one that matters.
 */
export function isExpectedGap({ needs, isLimit = false, isAsked = false }: Gap): boolean {
  if (isAsked) return false;
  return needs === undefined ? isLimit : !isMetByRecommendedToken(needs);
}

/** On both products, `setup` grants all the privileges that audit. It leaves the journal's to its user. */
function isMetByRecommendedToken({ privilege, or = [], and = [] }: Requirement): boolean {
  const isAudit = (name: string): boolean => name.endsWith('.Audit');
  return [privilege, ...or].some(isAudit) && and.every(isAudit);
}
