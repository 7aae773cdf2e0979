import { lineOf } from '../../answer/shown-text.ts';
import { scrubWebAddresses } from '../../redact/text/url-keys.ts';

/** As much as one line of an answer holds. */
export const MAX_NOTES_CHARS = 1900;
/** Only known tags, so that a placeholder such as `<user>` stays. */
const HTML_TAG =
  /<\/?(?:a|b|br|center|code|div|em|font|h[1-6]|hr|i|img|li|ol|p|pre|small|span|strong|table|tbody|t[dhr]|thead|u|ul)(?:\s[^<>]*)?\/?>/gi;
const ENTITIES: Readonly<Record<string, string>> = { '&nbsp;': ' ', '&amp;': '&', '&lt;': '<', '&gt;': '>', '&quot;': '"' };

/** Shortens a guest's notes to one line of their words. */
export function shortNotes(notes: string): string {
  // Hide the keys in links first, because a decoded `&quot;` would end a link early. Only `&nbsp;` really ends one.
  return lineOf(withoutHtml(scrubWebAddresses(notes.replaceAll('&nbsp;', ' ')).text), MAX_NOTES_CHARS);
}

/** Installation scripts fill notes with kilobytes of HTML. */
export function withoutHtml(notes: string): string {
  const words = notes.replace(HTML_TAG, ' ').replace(/&\w+;/g, (entity) => ENTITIES[entity] ?? entity);
  return words.replace(/[^\S\n]+/g, ' ').trim();
}
