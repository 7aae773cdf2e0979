import { inspect } from 'node:util';
import { REDACTED } from './marker.ts';

/**
 * A value that can't be printed by accident: string conversion, JSON, templates and `util.inspect` all show `[redacted]`. Only
 * {@link Secret.reveal} returns the value, so every use is easy to search for.
 */
export class Secret {
  readonly #value: string;

  constructor(value: string) {
    this.#value = value;
  }

  /** The value itself. Call this only to send or compare it. */
  reveal(): string {
    return this.#value;
  }

  toString(): string {
    return REDACTED;
  }

  toJSON(): string {
    return REDACTED;
  }

  [Symbol.toPrimitive](): string {
    return REDACTED;
  }

  [inspect.custom](): string {
    return REDACTED;
  }
}
