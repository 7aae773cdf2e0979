import { ConfigError, ConfigErrors } from './config-error.ts';
import type { Parsed, ValueProblem } from './parsed.ts';

/**
 * Minimum length of a secret to redact. Redacting shorter strings would blank out ordinary words, and real token secrets are
 * longer.
 */
const MIN_SECRET_LENGTH = 6;
/** Further problems are only counted, because a generated file can have the same mistake in thousands of entries. */
const MAX_LISTED = 50;

/**
 * Collects problems while the configuration is read, so that all are reported together. Keeps secrets, even malformed ones, out of
 * the messages.
 */
export class Problems {
  readonly #found: { variable: string; fault: ValueProblem }[] = [];
  #unlisted = 0;
  readonly #secrets = new Set<string>();

  /** Redacts a secret from all messages, including those already added. */
  hide(secret: string): void {
    const text = secret.trim();
    if (text.length >= MIN_SECRET_LENGTH) this.#secrets.add(text);
  }

  add(variable: string, fault: ValueProblem): void {
    if (this.#found.length < MAX_LISTED) this.#found.push({ variable, fault });
    else this.#unlisted += 1;
  }

  /** Returns the parsed value, or records the problem and returns undefined. */
  take<T>(variable: string, parsed: Parsed<T>): T | undefined {
    if (parsed.fault === undefined) return parsed.value;
    this.add(variable, parsed.fault);
    return undefined;
  }

  errors(): readonly ConfigError[] {
    // Only `what` can contain user input; `accepts` is our own wording.
    return this.#found.map(({ variable, fault }) => new ConfigError(variable, { ...fault, what: this.#scrub(fault.what) }));
  }

  /** @throws ConfigErrors if there are any problems */
  throwIfAny(): void {
    if (this.#found.length > 0) throw new ConfigErrors(this.errors(), this.#unlisted);
  }

  #scrub(text: string): string {
    let clean = text;
    for (const secret of this.#secrets) clean = clean.replaceAll(secret, '[redacted]');
    return clean;
  }
}
