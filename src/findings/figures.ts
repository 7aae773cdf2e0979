import type { Found } from './check.ts';

/** The evidence for a mail, which leaves the machine. There is none unless it is known to be free of log text. */
export function figuresOf({ check, finding }: Found): string | undefined {
  return finding.figures ?? (check.quotesNothing === true ? finding.evidence : undefined);
}
