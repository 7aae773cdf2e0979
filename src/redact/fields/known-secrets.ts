import type { Secret } from '../secret.ts';
import { combineScrubbers, createScrubber, type Scrubber } from '../text/scrub-text.ts';

/** A scrubber for a fixed list of secrets, which many sessions can share. */
export interface KnownSecrets extends Scrubber {
  /** Returns a scrubber that also hides this secret, such as a caller's own token. */
  including(secret: string): Scrubber;
}

export function knownSecrets(secrets: readonly Secret[]): KnownSecrets {
  const values = secrets.map((secret) => secret.reveal());
  const known: KnownSecrets = {
    ...lazyScrubber(values),
    including: (secret) => (values.includes(secret) ? known : combineScrubbers([known, lazyScrubber([secret])])),
  };
  return known;
}

/** Builds the scrubber on first use. Building one is expensive, and a session for a guessed token may never need it. */
function lazyScrubber(secrets: readonly string[]): Scrubber {
  let built: Scrubber | undefined;
  const scrubber = (): Scrubber => {
    built ??= createScrubber(secrets);
    return built;
  };
  return { text: (text) => scrubber().text(text), value: (value) => scrubber().value(value) };
}
