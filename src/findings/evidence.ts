/** Words the faults of one object together, so that a row doesn't grow with their number. */

import { groupBy } from '../util/collections/group-by.ts';
import { unique } from '../util/collections/unique.ts';
import type { Finding, FindingTarget } from './finding.ts';

/** An object's faults are named while they fit in this length. The others are only counted. */
const MAX_FAULT_LIST_CHARS = 120;
const MIN_NAMED_FAULTS = 3;

export interface ObjectEvidence {
  readonly on: FindingTarget;
  readonly evidence: string;
  /** How many of its faults are only counted. */
  readonly unnamed: number;
}

/** One entry for each object that these findings of one check are on, in their order. The evidence ends with its caveats and doubts. */
export function evidenceByObject(findings: readonly Finding[]): readonly ObjectEvidence[] {
  return [...groupBy(findings, ({ on }) => on.name).values()].map((objectFindings) => {
    const merged = mergeEvidence(unique(objectFindings.map(({ evidence }) => evidence)));
    const doubts = unique(objectFindings.flatMap(({ caveat, doubt }) => [caveat, doubt].filter((text) => text !== undefined)));
    return { on: objectFindings[0].on, evidence: [merged.evidence, ...doubts].join('; '), unnamed: merged.unnamed };
  });
}

export function evidenceWithDoubt({ evidence, doubt }: Finding): string {
  return doubt === undefined ? evidence : `${evidence}; ${doubt}`;
}

/**
 * Joins texts, writing what they share once: `DEGRADED: sda; holds tank` and the same for sdb give `DEGRADED: sda, sdb;
 * holds tank`.
 */
function mergeEvidence(texts: readonly string[]): Omit<ObjectEvidence, 'on'> {
  if (texts.length === 1) return { evidence: texts.join(), unnamed: 0 };
  const ending = sharedEnding(texts);
  const withoutEnding = texts.map((text) => text.slice(0, text.length - ending.length));
  // Each text is now a beginning (`DEGRADED: `) and a part (`sda`). Only the first text with each beginning keeps it.
  const items = [...groupBy(withoutEnding, beginningOf)].flatMap(([beginning, group]) =>
    group.map((text, index) => ({ prefix: index === 0 ? beginning : '', part: text.slice(beginning.length) })),
  );
  const parts = items.map(({ part }) => part);
  const separator = parts.some((part) => part.includes(', ')) ? '; ' : ', ';
  const fittingCount = firstThatFit(parts, MAX_FAULT_LIST_CHARS, MIN_NAMED_FAULTS).length;
  const named = items.slice(0, fittingCount).map(({ prefix, part }) => prefix + part);
  const unnamed = parts.length - named.length;
  const more = unnamed === 0 ? '' : ` and ${unnamed} more`;
  return { evidence: named.join(separator) + more + ending, unnamed };
}

/** Returns the first items that fit in a comma-separated list of `maxChars`, but at least `minItems`. */
export function firstThatFit(items: readonly string[], maxChars: number, minItems: number): readonly string[] {
  let length = 0;
  const end = items.findIndex((item, index) => {
    length += item.length + ', '.length;
    return index >= minItems && length > maxChars;
  });
  return end < 0 ? items : items.slice(0, end);
}

/** The words before a colon, such as `DEGRADED: `. They stand once for all texts that begin with them. */
function beginningOf(text: string): string {
  return /^[^(]*?: /.exec(text)?.[0] ?? '';
}

/** The clauses that all texts end with, such as `; holds storage tank`. A semicolon in brackets begins no clause. */
function sharedEnding([first = '', ...others]: readonly string[]): string {
  // Brackets are matched only to skip their contents.
  const starts = [...first.matchAll(/\([^()]*\)|; /g)].filter(([match]) => match === '; ');
  const endings = starts.map(({ index }) => first.slice(index));
  return endings.find((ending) => others.every((other) => other.endsWith(ending))) ?? '';
}

/**
 * Whether the evidence contains the fault's first word and its numbers, such as `vzdump 100`. Its other words are ignored,
 * because the evidence of earlier releases named a task's guest, but not its job.
 */
export function mentions(evidence: string, fault: string): boolean {
  // Puts one space around each word, so that `includes` matches only whole words.
  const wordsOf = (text: string): string => ` ${text.replace(/[^\p{L}\p{N}]+/gu, ' ').trim()} `;
  const key = fault.split(' ').filter((word, index) => index === 0 || /^\d+$/.test(word));
  return wordsOf(evidence).includes(wordsOf(key.join(' ')));
}
