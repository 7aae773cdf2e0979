/** Combines the errors of several clusters. One that couldn't be read comes first, because it may have what the others lack. */

import { ApiError, type ErrorKind } from '../api/errors.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { joinWords, phrase, type Words } from '../util/words/phrase.ts';
import { type ClusterAnswer, clusterNames, type Failure, failuresOf, lacksObject } from './cluster-answers.ts';
import { stepAfterError } from './render-error.ts';

/**
 * Ranks the kinds, so that the clusters' order never decides an error's kind. The kinds that aren't listed come after those with
 * which nothing of a cluster can be read, and before those that only say something about the arguments.
 */
const WHOLE_CLUSTER_KINDS: readonly ErrorKind[] = ['unreachable', 'tls', 'unauthenticated'];
const ARGUMENT_KINDS: readonly ErrorKind[] = ['bad-argument', 'bad-parameter', 'not-found'];

const MAX_HINTS = 3;

/** Throws if the call was cancelled or no cluster answered, since there is nothing to merge. */
export function throwIfNothingToMerge(parts: readonly ClusterAnswer[]): void {
  const failed = worstFirst(failuresOf(parts));
  const cancelled = failed.find(({ error }) => error.kind === 'cancelled');
  if (cancelled !== undefined) throw cancelled.error;
  const [worst] = failed;
  if (worst === undefined || failed.length < parts.length) return;
  const { kind, needs } = worst.error;
  throw new ApiError(kind, mergeMessages(failed), { needs, hint: isUnread(worst) ? stepToUnread(worst) : mergeHints(failed) });
}

/** Returns the failure that leads among those of the clusters that couldn't be read, if there is any. */
export function findUnread(parts: readonly ClusterAnswer[]): Failure | undefined {
  return worstFirst(failuresOf(parts)).find(isUnread);
}

/** Returns the kind of error that the call would have, were it not for the clusters that couldn't be read. */
export function kindWhereRead(parts: readonly ClusterAnswer[]): ErrorKind | undefined {
  return worstFirst(failuresOf(parts)).find((failure) => !isUnread(failure))?.error.kind;
}

export function stepToUnread({ cluster, error, advice = {} }: Failure): string {
  const lead = isAboutOneNode(error) ? `On ${cluster}:` : `Cluster ${cluster} couldn't be read.`;
  return `${lead} ${stepAfterError(error, advice)}`.trim();
}

function isUnread({ error }: Failure): boolean {
  return !ARGUMENT_KINDS.includes(error.kind);
}

function isAboutOneNode({ kind }: ApiError): boolean {
  return kind === 'node-unreachable';
}

function worstFirst(failed: readonly Failure[]): readonly Failure[] {
  const otherKinds = failed
    .map(({ error }) => error.kind)
    .filter((kind) => !ARGUMENT_KINDS.includes(kind))
    .sort();
  const order = [...WHOLE_CLUSTER_KINDS, ...otherKinds, ...ARGUMENT_KINDS];
  return failed.toSorted((a, b) => order.indexOf(a.error.kind) - order.indexOf(b.error.kind));
}

/** Gives each message once, with its clusters. */
function mergeMessages(failed: readonly Failure[]): Words {
  const groups = [...groupBy(failed, ({ error }) => error.message).values()];
  const messages = groups.map((group) => {
    const [first] = group;
    if (isAboutOneNode(first.error)) return phrase`${clusterNames(group)}: ${first.error.words}`;
    if (isUnread(first)) return phrase`Couldn't read ${clusterNames(group)}: ${first.error.words}`;
    if (lacksObject(first)) return phrase`Not found on ${clusterNames(group)}: ${first.error.words}`;
    // What every cluster says about an argument has nothing to do with any of them.
    return groups.length === 1 ? first.error.words : phrase`${clusterNames(group)}: ${first.error.words}`;
  });
  return joinWords(messages, ' ');
}

/** Keeps a hint that all clusters share. Any other is labelled, because a list of names is true only of its own cluster. */
function mergeHints(failed: readonly Failure[]): Words | undefined {
  const hints = new Set(failed.map(({ error }) => error.hint?.toString()));
  if (hints.size === 1) return failed[0]?.error.hint;
  const steps = failed.flatMap(({ cluster, error, advice = {} }) => {
    const step = stepAfterError(error, advice);
    return step === '' ? [] : [`On ${cluster}: ${step}`];
  });
  return steps.slice(0, MAX_HINTS).join(' ');
}
