import type { CanarySink } from './types.ts';

/**
 * Registers a test secret and returns it, so that the call can be used inline. `forms` lists any encoded versions (percent-encoded,
 * base64) that appear in responses.
 */
export function plant(sink: CanarySink, place: string, value: string, ...forms: string[]): string {
  sink.canaries.push({ place, value, forms });
  return value;
}

/** Returns all test secrets and their encoded versions, without duplicates. */
export function collectCanaries(sink: CanarySink): readonly string[] {
  const forms = new Set<string>();
  for (const canary of sink.canaries) {
    forms.add(canary.value);
    for (const form of canary.forms) forms.add(form);
  }
  return [...forms];
}
