/** Sees to it that a gap that is news is in an answer's first line. Its labelled line has the details. */

import { brokenIn, nodesLostTo, type Outage } from '../api/outage.ts';
import type { Product } from '../api/product.ts';
import { type Gaps, type Hidden, isNotApplicable, NO_GAPS, type ReadProblem, type Where } from '../api/reading.ts';
import { unique } from '../util/collections/unique.ts';
import { capitalise } from '../util/words/capitalise.ts';
import type { Words } from '../util/words/phrase.ts';
import type { Answer } from './answer.ts';
import { coverageReason } from './gap-groups.ts';
import { isPaged } from './sections.ts';
import { compareNatural } from './sort-key.ts';
import type { OutputSpec } from './spec.ts';
import { sentences } from './summary.ts';
import { counted, inSentence } from './units.ts';
import { weighGaps, without } from './weigh-gaps.ts';

const MAX_OUTAGES = 3;
const MAX_NAMED = 2;
const MAX_KINDS = 4;
const MAX_REASON = 100;
const OUT_OF_TIME = 'Time ran out before everything was read';

type Filters = Pick<Product, 'filtersBy'>;

/**
 * Outages come before the headline, and their advice first in the next steps. Other news follows the headline.
 *
 * @param isLate true if the call has no time left
 */
export function newsFirst<O extends OutputSpec>(answer: Answer<O>, product: Filters, isLate = false): Answer<O> {
  const unsaid = without(weighGaps(answer).news, answer.said ?? NO_GAPS);
  const outages = answer.broken ?? brokenIn(unsaid.problems);
  const advice = outageSteps(answer.broken ?? brokenIn(answer.gaps.problems));
  const news = new Set(newsSentences(unsaid, outages, product));
  // What the next page will read is no gap.
  const isUnfinished = Object.values(answer.sections).some((section) => isPaged(section) && section.unfinished !== undefined);
  if (isLate && isUnfinished && answer.said === undefined) news.add(OUT_OF_TIME);
  const parts = [...outageSentences(outages), answer.headline, ...lagSentences(outages), ...news];
  return {
    ...answer,
    headline: parts.length === 1 ? answer.headline : sentences(parts),
    next: advice.length === 0 ? answer.next : [...advice, ...(answer.next ?? [])],
  };
}

export function outageSteps(outages: readonly Outage[]): readonly Words[] {
  return outages.slice(0, MAX_OUTAGES).map(({ next }) => next);
}

export function outageSentences(outages: readonly Outage[]): readonly string[] {
  const all = unique(outages.flatMap(({ what, isLag }) => (isLag ? [] : what)));
  return all.length > MAX_OUTAGES ? [...all.slice(0, MAX_NAMED), `There are ${all.length - MAX_NAMED} more outages`] : all;
}

export function lagSentences(outages: readonly Outage[]): readonly string[] {
  const lags = outages.filter(({ isLag }) => isLag);
  if (lags.length > 1) return [`Status and usage data from ${lags.length} nodes are out of date`];
  return lags.map(({ what }) => capitalise(what));
}

/** @param outages those that the line has already, which stand for all that they hide */
function newsSentences(news: Gaps, outages: readonly Outage[], product: Filters): readonly string[] {
  const silent = nodesLostTo(outages);
  const isTold = ({ broken, where }: ReadProblem): boolean => broken !== undefined || silent.has(where.node);
  const failed = news.problems.filter((problem) => !isTold(problem) && !problem.isMadeUpFor && !isNotApplicable(problem));
  const named = [...failureSentences(failed), ...hiddenSentences(news.hidden, product)];
  const reason = coverageReason(news);
  if (reason === undefined) return named;
  if (news.isLate) return [...named, OUT_OF_TIME];
  // The line says already that the answer is incomplete.
  if (named.length > 0) return named;
  const brief = [reason, ...(news.why ?? [])].find(({ length }) => length <= MAX_REASON);
  const verdict = news.coverage === 'partial' ? 'This is incomplete' : 'This may be incomplete';
  return [brief === undefined ? verdict : `${verdict}: ${brief}`];
}

function failureSentences(problems: readonly ReadProblem[]): readonly string[] {
  const nodesOf = (those: readonly ReadProblem[]) => sorted(those.flatMap(({ where }) => where.node ?? []));
  const offline = nodesOf(problems.filter(({ isOffline }) => isOffline));
  const others = problems.filter(({ where: { node = '' } }) => !offline.includes(node));
  const isLate = others.every(({ kind }) => kind === 'timeout');
  return [
    ...(offline.length === 0 ? [] : [`${few(offline, 'node')} ${offline.length === 1 ? 'is' : 'are'} offline`]),
    ...(others.length === 0 ? [] : [`Couldn't read ${unreadText(others)}${isLate ? ' in time' : ''}`]),
  ];
}

const NOUNS = { vmid: 'guest', storage: 'storage', datastore: 'datastore', server: 'backup server', node: 'node' } as const;
const NARROWEST_FIRST = ['vmid', 'storage', 'datastore', 'server', 'node'] as const;

function unreadText(problems: readonly ReadProblem[]): string {
  const wholes = problems.filter(hidesItsPlace);
  const parts = problems.filter((problem) => !hidesItsPlace(problem));
  return [inSentence(placesOf(wholes), 'or'), partsText(parts)].filter(Boolean).join(', or ');
}

/** One failed read doesn't hide a whole node or guest. */
function hidesItsPlace({ where, kind }: ReadProblem): boolean {
  const part = partOf(where);
  return part === 'storage' || part === 'datastore' || (part !== undefined && kind === 'unreachable');
}

function partsText(problems: readonly ReadProblem[]): string {
  if (problems.length === 0) return '';
  const data = inSentence(unique(problems.flatMap(({ about = ['some data'] }) => about)), 'and', MAX_KINDS);
  const [part, ...others] = unique(problems.map(({ where }) => partOf(where)));
  if (part === undefined || others.length > 0) return data;
  return `${data} ${part === 'vmid' ? 'for' : 'on'} ${inSentence(placesOf(problems))}`;
}

const partOf = (where: Where) => NARROWEST_FIRST.find((part) => where[part] !== undefined);

function placesOf(problems: readonly ReadProblem[]): readonly string[] {
  return NARROWEST_FIRST.flatMap((part) => {
    const names = sorted(problems.flatMap(({ where }) => (partOf(where) === part ? String(where[part]) : [])));
    if (names.length === 0) return [];
    if (part === 'node' || names.length > MAX_NAMED) return few(names, NOUNS[part]);
    return `${NOUNS[part]}${names.length === 1 ? '' : 's'} ${inSentence(names)}`;
  });
}

function sorted(names: readonly string[]): readonly string[] {
  return unique(names).toSorted(compareNatural);
}

export function few(names: readonly string[], noun: string): string {
  return names.length > MAX_NAMED ? counted(names.length, noun) : inSentence(names);
}

export function hiddenSentences(hidden: readonly Hidden[], { filtersBy = [] }: Filters): readonly string[] {
  const isFiltered = ({ privilege }: Hidden): boolean => filtersBy.includes(privilege);
  const [partly, wholly] = [hidden.filter(isFiltered), hidden.filter((needs) => !isFiltered(needs))];
  const all = unique([...partly, ...wholly].map(({ what }) => what));
  // Two privileges can hide the same data, as `backups` and as `backups on nas`.
  const names = all.filter((name) => !all.some((other) => other.startsWith(`${name} on `)));
  if (names.length === 0) return [];
  if (partly.length === 0) return [`This token can't see ${inSentence(names, 'or', MAX_KINDS)}`];
  return [`This token has a limited view of ${inSentence(names, 'and', MAX_KINDS)}`];
}
