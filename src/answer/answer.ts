import type { Broken } from '../api/broken.ts';
import type { Gaps } from '../api/reading.ts';
import type { OutputSpec, SectionsOf, SortKey } from './spec.ts';

/** A tool's result, before it is rendered as text or structured data. */
export interface Answer<O extends OutputSpec = OutputSpec> {
  /** One line with the counts; the renderer adds "N of M shown" if it omits rows. No full stop needed. */
  readonly headline: string;
  /** In the order of the tool's declaration; a section that wasn't asked for is absent. */
  readonly sections: SectionsOf<O>;
  /** What is missing, collected from everything that was read. */
  readonly gaps: Gaps;
  /** What is broken in the cluster, shown before the headline. By default taken from the problems in `gaps`. */
  readonly broken?: readonly Broken[] | undefined;
  /** Facts that the reader needs to understand the data, one sentence each. */
  readonly notes?: readonly string[] | undefined;
  /** Overrides the tool's output declaration. For example, an answer about several guests has different columns. */
  readonly output?: OutputSpec | undefined;
  /** Useful next calls, such as `get_guest vmid=100`. */
  readonly next?: readonly string[] | undefined;
}

export interface RenderOptions {
  /** `text`: compact text. `structured`: typed data, also serialised as JSON in the result's `text`. */
  readonly form: 'text' | 'structured';
  /** Maximum number of characters of `text`. */
  readonly maxChars: number;
  /** Current time in milliseconds since the epoch; ages are relative to it. */
  readonly now: number;
  /** Number of secret values redacted from the API responses. */
  readonly redacted: number;
  /** Columns of the paged table to show; all if absent or empty. */
  readonly fields?: readonly string[] | undefined;
  /** Maximum number of rows of the paged table. */
  readonly limit?: number | undefined;
  /** Where to continue, from a cursor. */
  readonly after?: SortKey | undefined;
  /** Number of rows of the paged table shown on earlier pages, taken from the cursor. */
  readonly before?: number | undefined;
  /** Creates the cursor that continues after the row with this key, when `before` rows have been shown. */
  readonly cursorFor: (after: SortKey, before: number) => string;
}

export interface Rendered {
  /** At most `maxChars` characters. */
  readonly text: string;
  /** Only in the structured form. */
  readonly structured?: Record<string, unknown>;
}
