import { scrubEnds } from './long-text.ts';
import { REDACTED } from './marker.ts';

const PRINTABLE_ASCII = /^[\x20-\x7e]*$/;
const MAX_CACHED_TEXTS = 5_000;
const MAX_CACHED_CHARS = 500;
/** Longer texts are abridged, because searching all of such a line could take a second. */
const MAX_WHOLE_CHARS = 10_000;
/** How much of an abridged text is read. `scrubEnds` drops a margin at each cut, which leaves 600 characters of each end. */
const MAX_ABRIDGED_CHARS = 3_200;

/**
 * Text that is redacted when it is first read. A journal has far more lines than an answer shows, and redacting one costs as much
 * as fetching twenty. The raw text is a private field. Only the redaction and the function given to {@link SealedText.sorter} see it.
 */
export class SealedText {
  readonly #raw: string;
  readonly #redact: (raw: string) => string;
  #text: string | undefined;
  #abridged: string | undefined;

  constructor(raw: string, redact: (raw: string) => string) {
    this.#raw = raw;
    this.#redact = redact;
  }

  /** The redacted text. */
  get text(): string {
    this.#text ??= this.#redact(this.#raw);
    return this.#text;
  }

  /**
   * The redacted text, without the middle of a long one. Redaction takes time for each character, and a summary of the
   * journal reads thousands of lines.
   */
  get abridged(): string {
    if (this.#raw.length <= MAX_WHOLE_CHARS) return this.text;
    this.#abridged ??= scrubEnds(this.#raw, MAX_ABRIDGED_CHARS, (part) => ({ text: this.#redact(part), redacted: 0 })).text;
    return this.#abridged;
  }

  toJSON(): string {
    return this.text;
  }

  /**
   * Returns a function that groups texts without redacting them: texts of the same shape get the same number. A shape may
   * hold a secret, so only the number is returned.
   *
   * @param shapeOf returns what the texts are grouped by, such as the text without its digits. It sees raw text, so it must
   * be pure.
   */
  static sorter(shapeOf: (text: string) => string): (text: SealedText) => number {
    const numberByShape = new Map<string, number>();
    // A cache, because many lines repeat word for word.
    const numberByText = new Map<string, number>();
    return (text) => {
      const cached = numberByText.get(text.#raw);
      if (cached !== undefined) return cached;
      const shape = shapeOf(text.#raw);
      const number = numberByShape.get(shape) ?? numberByShape.size;
      numberByShape.set(shape, number);
      if (numberByText.size >= MAX_CACHED_TEXTS) numberByText.clear();
      if (text.#raw.length <= MAX_CACHED_CHARS) numberByText.set(text.#raw, number);
      return number;
    };
  }

  /**
   * Whether the redacted text contains a word, ignoring case. The raw text is used only to rule a match out, which saves the
   * redaction. If it could confirm one, repeated searches could spell out a secret.
   *
   * @param word in lower case
   */
  includes(word: string): boolean {
    // Redaction inserts markers and removes invisible characters, and either can create a match.
    const redactionMayAddWord = /[[\]]/.test(word) || REDACTED.includes(word) || !PRINTABLE_ASCII.test(this.#raw);
    if (!redactionMayAddWord && !this.#raw.toLowerCase().includes(word)) return false;
    return this.text.toLowerCase().includes(word);
  }
}
