/** The placeholder for redacted values in answers, messages and logs. */
export const REDACTED = '[redacted]';

/** Scrubbed text. `redacted` counts the values replaced by {@link REDACTED}. */
export interface Scrubbed {
  readonly text: string;
  readonly redacted: number;
}
