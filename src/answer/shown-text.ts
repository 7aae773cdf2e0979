import { byText, isRaw, type Raw, rawOf, textOf } from '../api/lenient.ts';
import { cleanText, oneLine, repairMojibake } from '../redact/plain-text.ts';
import { scrubFreeText } from '../redact/text/scrub-text.ts';

/** Sanitises a short API string, such as a name, for display. Returns undefined if it is missing or blank. */
export function cleaned(value: unknown): string | undefined {
  const raw = textOf(value);
  if (raw === undefined) return undefined;
  const text = cleanText(raw).trim();
  return text === '' ? undefined : text;
}

/** Like {@link cleaned}, for a field that holds either one value or a list. */
export function cleanedList(value: unknown): readonly string[] {
  const list: readonly unknown[] = Array.isArray(value) ? value : [value];
  return list.flatMap((item) => cleaned(item) ?? []);
}

/** Converts each row with `make` and sorts the results by the name in `row[key]`. Rows without a name are skipped. */
export function namedRows<T>(rows: readonly Raw[], key: string, make: (name: string, row: Raw) => T): readonly T[] {
  return rows
    .flatMap((row) => {
      const name = cleaned(row[key]);
      return name === undefined ? [] : [{ name, made: make(name, row) }];
    })
    .sort((a, b) => byText(a.name, b.name))
    .map(({ made }) => made);
}

/** Sanitises user-written text: one line, secrets redacted, double encoding repaired. */
export function lineOf(text: string, max = Number.POSITIVE_INFINITY): string {
  return oneLine(scrubFreeText(repairMojibake(text)).text, max);
}

/** Sanitises a comment field: one line, secrets redacted. */
export function commentOf(value: unknown): string | undefined {
  const text = textOf(value);
  return text === undefined ? undefined : oneLine(scrubFreeText(text).text, Number.POSITIVE_INFINITY);
}

/** Settings that hold long free text. */
const PROSE: ReadonlySet<string> = new Set(['description', 'consent-text']);

/** Flattens the settings in a response to one line each, sorted by name. Omits free-text fields and the digest. */
export function flatSettings(data: unknown): ReadonlyMap<string, string> {
  const row = rawOf(data);
  const values = new Map<string, string>();
  for (const key of Object.keys(row).sort(byText)) {
    if (PROSE.has(key) || key === 'digest') continue;
    const text = flat(row[key]);
    if (text !== undefined) values.set(cleanText(key), text);
  }
  return values;
}

/** Flattens a setting to a string. Depending on the release and key, it arrives as a string, an object or a list. */
export function flat(value: unknown): string | undefined {
  if (Array.isArray(value)) return value.flatMap((v) => flat(v) ?? []).join(', ');
  if (isRaw(value)) {
    return Object.keys(value)
      .sort(byText)
      .flatMap((key) => (flat(value[key]) === undefined ? [] : [`${cleanText(key)}=${flat(value[key])}`]))
      .join(',');
  }
  if (typeof value === 'boolean') return value ? '1' : '0';
  return cleaned(value);
}

/** {@link lineOf} for a field that may be absent or blank. */
export function oneLineOf(value: unknown, max?: number): string | undefined {
  return lineOf(textOf(value) ?? '', max) || undefined;
}
