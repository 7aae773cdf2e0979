import { scrubEnds } from './long-text.ts';
import { REDACTED } from './marker.ts';

const PRINTABLE_ASCII = /^[\x20-\x7e]*$/;
const MAX_CACHED_TEXTS = 5_000;
const MAX_CACHED_CHARS = 500;
/** Looking for cuts in a longer line could take a second. */
const MAX_WHOLE_CHARS = 10_000;
/** Without the margins, this leaves 600 characters of each end. */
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

  /** The redacted text, without the middle of a long one. Redaction takes time for each character, and a digest reads thousands. */
  get abridged(): string {
    if (this.#raw.length <= MAX_WHOLE_CHARS) return this.text;
    this.#abridged ??= scrubEnds(this.#raw, MAX_ABRIDGED_CHARS, (part) => ({ text: this.#redact(part), redacted: 0 })).text;
    return this.#abridged;
  }

  toJSON(): string {
    return this.text;
  }

  /**
   * Returns a function that gives texts of the same shape the same number, without redacting them. A shape may hold a secret, so
   * it never leaves here.
   *
   * @param shapeOf sees raw text, so it must be pure
   */
  static sorter(shapeOf: (text: string) => string): (text: SealedText) => number {
    const numberByShape = new Map<string, number>();
    // Many lines repeat word for word.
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
   * Whether the redacted text contains a word, in any case. Text that lacks the word needn't be redacted. The raw text never gives
   * a yes, or a search could spell out a secret.
   *
   * @param word in lower case
   */
  includes(word: string): boolean {
    const redactionMayAddWord = /[[\]]/.test(word) || REDACTED.includes(word) || !PRINTABLE_ASCII.test(this.#raw);
    if (!redactionMayAddWord && !this.#raw.toLowerCase().includes(word)) return false;
    return this.text.toLowerCase().includes(word);
  }
}
