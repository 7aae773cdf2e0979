import type { Finding } from '../../findings/finding.ts';

/** A problem with users, tokens or permissions that should be corrected. */
export interface AccessFinding extends Pick<Finding, 'command' | 'change' | 'happened'> {
  /** Uses the severity levels of check_health, which shows the same findings. */
  readonly severity: 'warning' | 'info';
  /** Stable name of the rule. */
  readonly code: string;
  readonly subject: string;
  /** Which one it is, if a subject can have several of this code. */
  readonly fault?: string;
  /** Set for an administrator who seems to exist only to own tokens. */
  readonly mayLackPassword?: boolean;
  readonly what: string;
  /** The specifics of this finding, without the general explanation of the rule. */
  readonly evidence: string;
}
