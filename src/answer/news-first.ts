/** Sees to it that a gap that is news is in an answer's first line. Its labelled line has the details. */

import { brokenIn, nodesLostTo, type Outage } from '../api/outage.ts';
import type { Product } from '../api/product.ts';
import { type Gaps, isNotApplicable, NO_GAPS, type ReadProblem } from '../api/reading.ts';
import { unique } from '../util/collections/unique.ts';
import { capitalise } from '../util/words/capitalise.ts';
import type { Words } from '../util/words/phrase.ts';
import type { Answer } from './answer.ts';
import { coverageReason } from './gap-groups.ts';
import { isPaged } from './sections.ts';
import type { OutputSpec } from './spec.ts';
import { sentences } from './summary.ts';
import { few, hiddenSentences, OUT_OF_TIME, sortedNames, unreadSentence, unreadText } from './unread-words.ts';
import { weighGaps, without } from './weigh-gaps.ts';

const MAX_OUTAGES = 3;
const MAX_NAMED = 2;
const MAX_REASON = 100;

/**
 * Outages come before the headline, and their advice first in the next steps. Other news follows the headline.
 *
 * @param isLate true if the call has no time left
 */
export function newsFirst<O extends OutputSpec>(
  answer: Answer<O>,
  product: Pick<Product, 'filtersBy'>,
  isLate = false,
): Answer<O> {
  const unsaid = without(weighGaps(answer).news, answer.gapsInHeadline ?? NO_GAPS);
  const outages = answer.outages ?? brokenIn(unsaid.problems);
  const advice = outageSteps(answer.outages ?? brokenIn(answer.gaps.problems));
  const news = new Set(newsSentences(unsaid, outages, product));
  // What the next page will read is no gap.
  const isUnfinished = Object.values(answer.sections).some((section) => isPaged(section) && section.unfinished !== undefined);
  if (isLate && isUnfinished && answer.gapsInHeadline === undefined) news.add(OUT_OF_TIME);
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
function newsSentences(news: Gaps, outages: readonly Outage[], product: Pick<Product, 'filtersBy'>): readonly string[] {
  const silent = nodesLostTo(outages);
  const isTold = ({ broken, where }: ReadProblem): boolean => broken !== undefined || silent.has(where.node);
  const failed = news.problems.filter((problem) => !isTold(problem) && !problem.hasFallback && !isNotApplicable(problem));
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
  const nodesOf = (those: readonly ReadProblem[]) => sortedNames(those.flatMap(({ where }) => where.node ?? []));
  const offline = nodesOf(problems.filter(({ isOffline }) => isOffline));
  const others = problems.filter(({ where: { node = '' } }) => !offline.includes(node));
  const isLate = others.every(({ kind }) => kind === 'timeout');
  return [
    ...(offline.length === 0 ? [] : [`${few(offline, 'node')} ${offline.length === 1 ? 'is' : 'are'} offline`]),
    ...(others.length === 0 ? [] : [unreadSentence(unreadText(others), isLate ? 'timed out' : 'failed')]),
  ];
}
