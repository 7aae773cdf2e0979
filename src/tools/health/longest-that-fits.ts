/** Shortens the text of an answer to a length that the tool has chosen, whatever the caller's own limit. */

import { sum } from 'd3-array';
import type { Answer } from '../../answer/answer.ts';
import { shortenedTo } from '../../answer/render.ts';
import type { OutputSpec } from '../../answer/spec.ts';
import { LABELS } from '../../answer/text-lines.ts';

/** The parts of an answer that differ between its longer and shorter versions. */
export type Version<O extends OutputSpec> = Pick<Answer<O>, 'sections' | 'sectionsForText' | 'notes' | 'omits'>;

interface Choice<O extends OutputSpec> {
  readonly output: O;
  readonly maxChars: number;
  /** Yields the versions to try, longest first. */
  readonly listVersions: () => Iterable<Version<O>>;
  /** In milliseconds since the epoch. */
  readonly now: number;
}

/** Returns the answer in the first version whose text has at most `maxChars`, or else in the last version. */
export function longestThatFits<O extends OutputSpec>(
  answer: Answer<O>,
  { output, maxChars, listVersions, now }: Choice<O>,
): Answer<O> {
  const [longest] = listVersions();
  // These become notes only later.
  const asidesChars = sum(answer.asides ?? [], (aside) => `${LABELS.note}: ${aside}\n`.length);
  return shortenedTo(maxChars - asidesChars, output, { ...answer, ...longest, shorterVersions: listVersions }, now);
}
