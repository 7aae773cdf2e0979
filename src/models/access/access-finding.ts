import type { Finding } from '../../findings/finding.ts';

/** A problem with users, tokens or permissions that should be corrected. */
export interface AccessFinding extends Pick<Finding, 'command' | 'change' | 'remark' | 'happened'> {
  /** Uses the severity levels of check_health, which shows the same findings. */
  readonly severity: 'warning' | 'info';
  /** The stable name of the rule, such as `token-expired`. */
  readonly code: string;
  /** The id of the user, token, group or role. */
  readonly subject: string;
  /** Tells findings apart if a subject can have several with this code. */
  readonly fault?: string;
  /** Set for an administrator who seems to exist only to own tokens. */
  readonly mayLackPassword?: boolean;
  /** The whole message, such as `never expires, and can make changes`. */
  readonly what: string;
  /** The specifics of this finding, without the general explanation of the rule. */
  readonly evidence: string;
}
