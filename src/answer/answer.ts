import type { Outage } from '../api/outage.ts';
import type { Gaps } from '../api/reading.ts';
import type { Words } from '../util/words/phrase.ts';
import type { OutputSpec, SectionsOf, SortKey } from './spec.ts';

export interface Subject {
  readonly kind: string;
  /** What a call would name it by: a guest's vmid, or the name of anything else. */
  readonly id: string;
  readonly name?: string | undefined;
  readonly node?: string | undefined;
  readonly status?: string | undefined;
  /** What its status doesn't show. */
  readonly condition?: 'not responding' | 'went down' | undefined;
}

/** A tool's result, before it is rendered as text or structured data. */
export interface Answer<O extends OutputSpec = OutputSpec> {
  /** The first line: a sentence of about 120 characters, with the verdict and the worst thing by name. */
  readonly headline: string;
  /** The second line: counts, versions and periods. The renderer appends "N of M shown" if it omits rows. */
  readonly subline?: string | undefined;
  /** Ranks its worst problem, if it has one. Among several clusters, the lowest leads. */
  readonly priority?: SortKey | undefined;
  /** A guest's verdict in a word or two, such as `running`. An answer about several guests groups them by it. */
  readonly shortVerdict?: string | undefined;
  /** The answer's sections, in the order that the tool declares them. Sections that weren't requested are absent. */
  readonly sections: SectionsOf<O>;
  /** Replaces some of the sections in the text form only, to make it shorter. The data forms stay complete. */
  readonly inText?: SectionsOf<O> | undefined;
  /** Replaces or adds sections for the view only, which has room for what a model would have to ask for separately. */
  readonly inView?: SectionsOf<O> | undefined;
  /** Replaces some of the sections for export only, where no row stands for several. */
  readonly inExport?: SectionsOf<O> | undefined;
  /** Plain data for the report, which compares it with the next run's. Nothing renders it. */
  reportData?(): object;
  /** The one object that the answer is about, however the arguments named it. Only the view gets it. */
  readonly subject?: Subject | undefined;
  /** Records what data is missing and why, across all of the tool's API reads. */
  readonly gaps: Gaps;
  /** Those of `gaps` that are in the very thing that was asked for. They are news, whatever their reason. */
  readonly essentialGaps?: Gaps | undefined;
  /** Those of `gaps` that the headline words itself. The renderer adds the other news to it. */
  readonly gapsInHeadline?: Gaps | undefined;
  /** Those of `gaps` that don't bear on the question. The text leaves them out, unless they are news. */
  readonly incidentalGaps?: Gaps | undefined;
  /** Cluster outages to mention before the headline. By default, they are derived from `gaps.problems`. */
  readonly outages?: readonly Outage[] | undefined;
  /** True if a server that doesn't respond is among its findings. Otherwise a call fails if none of its servers responded. */
  readonly reportsUnreachable?: boolean | undefined;
  /** One-sentence notes that help the reader interpret the data. */
  readonly notes?: readonly string[] | undefined;
  /** Overrides the tool's output declaration. For example, an answer about several guests has different columns. */
  readonly output?: OutputSpec | undefined;
  /** Columns that come before those named in `fields`, because the rows mean nothing without them. */
  readonly leadingFields?: readonly string[] | undefined;
  /** True if `fields` decided what was read. The cursor then holds them, so that it continues the same table by itself. */
  readonly keepsFields?: boolean | undefined;
  /** Ever shorter first pages. The renderer takes the first that fits, instead of cutting every section. */
  shorter?(): Iterable<Pick<Answer<O>, 'sections' | 'inText' | 'notes'>>;
  /** Suggested follow-up calls, made with `see`. Repeats and the tools that the caller lacks are left out. */
  readonly next?: readonly Words[] | undefined;
  /** The note about a tool that `next` would name if it weren't switched off. Tools don't set it. */
  readonly switchedOff?: string | undefined;
}

export interface RenderOptions {
  /** `text`: compact text. `structured`: typed data, also serialised as JSON in the result's `text`. */
  readonly form: 'text' | 'structured';
  /** Maximum length of `text`, in characters. */
  readonly maxChars: number;
  /** Current time in milliseconds since the epoch; ages are relative to it. */
  readonly now: number;
  /** Number of secrets that will be scrubbed from the result afterwards. The renderer adds those that it shows as redacted. */
  readonly redacted: number;
  /** Columns of the paged table to show; all if absent or empty. */
  readonly fields?: readonly string[] | undefined;
  /** Maximum number of rows in the paged table. */
  readonly limit?: number | undefined;
  /** The sort key to resume after, taken from the cursor. */
  readonly after?: SortKey | undefined;
  /** Number of rows shown on earlier pages, taken from the cursor. */
  readonly before?: number | undefined;
  /** Number of rows of a `continued` table shown on earlier pages, taken from the cursor. */
  readonly beside?: number | undefined;
  /** Creates a cursor that resumes after the row with this key. `before` is the number of rows shown so far. */
  readonly cursorFor: (after: SortKey, before: number, beside?: number) => string;
}

export interface Rendered {
  /** At most `maxChars` characters. */
  readonly text: string;
  /** Set only for structured output. */
  readonly structured?: Record<string, unknown>;
}
