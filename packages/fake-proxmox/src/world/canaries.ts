import type { CanarySink } from './types.ts';

/**
 * Registers a planted secret and returns it, so that the call can be used inline. `forms` are the other encodings in which the
 * value appears in responses (percent, base64, ...).
 */
export function plant(sink: CanarySink, place: string, value: string, ...forms: string[]): string {
  sink.canaries.push({ place, value, forms });
  return value;
}

/** Returns every form of every planted secret, without duplicates. */
export function collectCanaries(sink: CanarySink): readonly string[] {
  const forms = new Set<string>();
  for (const canary of sink.canaries) {
    forms.add(canary.value);
    for (const form of canary.forms) forms.add(form);
  }
  return [...forms];
}
