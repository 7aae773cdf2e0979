/**
 * A failed read seldom fails a tool call. Readers return a `Reading`: the data that they got, plus its gaps, which say what
 * is missing and why. This file defines both, and has the helpers that create and merge them.
 */

import { unique } from '../util/collections/unique.ts';
import { capitalise } from '../util/words/capitalise.ts';
import { phrase, type Words } from '../util/words/phrase.ts';
import type { CallContext } from './call.ts';
import { ApiError, type ErrorKind, lateError, toApiError } from './errors.ts';
import type { Outage } from './outage.ts';
import type { Requirement } from './requirement.ts';
import { TransportError } from './transport-error.ts';

/** Where a problem occurred. */
export interface Where {
  readonly cluster?: string;
  readonly node?: string;
  readonly storage?: string;
  readonly vmid?: number;
  /** A backup server, and a datastore on it, perhaps with a namespace: `main/office`. */
  readonly server?: string;
  readonly datastore?: string;
}

/** Something that could not be read, so it is missing from the data. */
export interface ReadProblem {
  readonly where: Where;
  readonly kind: ErrorKind;
  readonly message: Words;
  /** The API's own words, if it gave any. */
  readonly reason?: string | undefined;
  /** The missing privilege, if that is the reason. */
  readonly needs?: Requirement | undefined;
  /** Describes the data that the missing privilege would reveal. */
  readonly hides?: string | undefined;
  /** The underlying outage, if it also affects other reads: `pve2 is not responding`. */
  readonly outage?: Outage | undefined;
  /** True if the cluster lists the node as offline. */
  readonly isOffline?: boolean;
  /** True if the request was held back, because something else on its node hangs. */
  readonly isNodeBlocked?: boolean;
  /** Names the kinds of data that weren't read. */
  readonly about?: readonly string[] | undefined;
  /** True if the answer got what it needed in another way. */
  readonly hasFallback?: boolean;
}

/** Something that the token can't see. */
export interface Hidden extends Requirement {
  /** Describes the hidden data, e.g. `backups of guests`. */
  readonly what: string;
  /** Set if the token has no permissions at all, so that not even a part of the data is visible. */
  readonly isTotal?: true;
  /** The guest, if `path` is one guest's ACL path. Set just before the answer is rendered. */
  readonly vmid?: string | undefined;
  /** Set in multi-cluster answers. */
  readonly cluster?: string | undefined;
}

/**
 * How complete the data is.
 * - `complete`: nothing is missing
 * - `partial`: something is known to be missing (see `problems` and `hidden`)
 * - `unknown`: some data may be hidden from the token
 */
type Completeness = 'complete' | 'partial' | 'unknown';

/** Data that is left out even if the cluster is healthy, such as tasks beyond a size limit. */
export interface ExpectedGap {
  /** Names the data, to follow "Not checked:". */
  readonly what?: string | undefined;
  /** The clause of `Gaps.why` that reports it, if any does. */
  readonly why?: string | undefined;
  /** True if a token with more privileges would see it. */
  readonly isOfToken?: boolean | undefined;
}

/**
 * Describes the data that is missing from a result. Included in every answer. Missing data is recorded in one of three ways:
 * - `problems`: a read failed
 * - `hidden`: the token lacks a privilege
 * - `why`: any other reason, in words, such as a limit that was reached
 */
export interface Gaps {
  readonly problems: readonly ReadProblem[];
  readonly coverage: Completeness;
  readonly hidden: readonly Hidden[];
  /** Why the coverage is not complete, one clause for each reason. */
  readonly why?: readonly string[] | undefined;
  /** The places that `why` is about. Set only if that is known for every clause. */
  readonly whyAt?: readonly Where[] | undefined;
  /** The expected gaps. An answer lists them in its last line, apart from the failures. */
  readonly expectedGaps?: readonly ExpectedGap[] | undefined;
  /** True if one reason in `why` is that the call's time ran out. */
  readonly isLate?: true | undefined;
  /** Set by `canSeeAll` if the coverage is unknown because a request failed. Merged gaps don't keep it. */
  readonly arePrivilegesUnread?: boolean | undefined;
}

/** The result of a read: the data, plus a description of anything that is missing from it. */
export interface Reading<T> extends Gaps {
  readonly data: T;
}

export const NO_GAPS: Gaps = { problems: [], coverage: 'complete', hidden: [] };

/** Stands in for a read that the call didn't ask for. */
export const NOT_ASKED: Reading<undefined> = { data: undefined, ...NO_GAPS };

/** Wraps data in a `Reading` that is marked as complete. */
export function complete<T>(data: T): Reading<T> {
  return { data, ...NO_GAPS };
}

/** Wraps data in a `Reading`, and records anything that was missing from the underlying reads. */
export function withGaps<T>(data: T, ...gaps: readonly Gaps[]): Reading<T> {
  return { data, ...mergeGaps(...gaps) };
}

/** What `gather` accepts: a `Reading`, bare `Gaps`, or a result with a `gaps` field, such as that of `fanOut`. */
type ReadResult = Gaps | { readonly gaps: Gaps };
type Reads = Readonly<Record<string, ReadResult | Promise<ReadResult>>>;
/** What `gather` returns for each: the reading's data, undefined, or the whole result. */
type DataOf<R> = R extends Reading<infer T> ? T : R extends Gaps ? undefined : R;
type Gathered<R extends Reads> = { readonly [K in keyof R]: DataOf<Awaited<R[K]>> };

/**
 * Awaits named reads. Returns their data under the same names, with the gaps of all, so that none can be forgotten.
 *
 * @example const { data, ...gaps } = await gather({ jobs: readJobs(call), pools: readPools(call) });
 */
export async function gather<R extends Reads>(reads: R): Promise<Reading<Gathered<R>>> {
  const parts: readonly ReadResult[] = await Promise.all(Object.values(reads));
  const readings: readonly (Gaps & { readonly data?: unknown })[] = parts.map((part) =>
    'coverage' in part ? part : withGaps(part, part.gaps),
  );
  const data = Object.fromEntries(Object.keys(reads).map((name, i) => [name, readings[i]?.data]));
  // The cast is safe: `data` has the keys of `reads`.
  return withGaps(data as Gathered<R>, ...readings);
}

const INCOMPLETENESS: Readonly<Record<Completeness, number>> = { complete: 0, unknown: 1, partial: 2 };

/** Merges several `Gaps` into one, keeping the worst coverage and removing duplicates. */
export function mergeGaps(...gaps: readonly Gaps[]): Gaps {
  let coverage: Completeness = 'complete';
  const clauses = new Set<string>();
  const problems = new Map<string, ReadProblem>();
  const hidden = new Map<string, Hidden>();
  for (const gap of gaps) {
    if (INCOMPLETENESS[gap.coverage] > INCOMPLETENESS[coverage]) coverage = gap.coverage;
    for (const clause of gap.why ?? []) clauses.add(clause);
    for (const problem of gap.problems) addProblem(problems, problem);
    for (const item of gap.hidden)
      hidden.set(JSON.stringify([item.what, item.privilege, item.or, item.and, item.path, item.cluster]), item);
  }
  const why = clauses.size === 0 ? undefined : [...clauses];
  const expectedGaps = new Map(gaps.flatMap((gap) => gap.expectedGaps ?? []).map((gap) => [JSON.stringify(gap), gap]));
  return {
    problems: [...problems.values()],
    coverage,
    hidden: [...hidden.values()],
    why,
    ...placesOfWhy(gaps),
    ...(expectedGaps.size > 0 && { expectedGaps: [...expectedGaps.values()] }),
    ...(gaps.some(({ isLate }) => isLate) && { isLate: true }),
  };
}

/** Adds a problem. Two with the same error in the same place become one, whose `about` names the data of both. */
function addProblem(problems: Map<string, ReadProblem>, problem: ReadProblem): void {
  const key = JSON.stringify([problem.where, problem.kind, String(problem.message), problem.needs]);
  const earlierAbout = problems.get(key)?.about;
  if (earlierAbout === undefined) problems.set(key, problem);
  else problems.set(key, { ...problem, about: unique([...earlierAbout, ...(problem.about ?? [])]) });
}

/** Merges the `whyAt` fields. Returns none if any of the gaps has a `why` without a `whyAt`. */
function placesOfWhy(gaps: readonly Gaps[]): Pick<Gaps, 'whyAt'> {
  const explained = gaps.filter(({ why = [] }) => why.length > 0);
  const isKnown = explained.length > 0 && explained.every(({ whyAt }) => whyAt !== undefined);
  return isKnown ? { whyAt: explained.flatMap(({ whyAt = [] }) => whyAt) } : {};
}

/** Whether a clause of `why` describes an expected gap. */
export function isLimit({ expectedGaps = [] }: Gaps, clause: string): boolean {
  return expectedGaps.some(({ why }) => why === clause);
}

/** Prefixes each reason with the name of the cluster or server that it is about. */
export function clausesAbout(place: string, { why, expectedGaps }: Gaps): Pick<Gaps, 'why' | 'expectedGaps'> {
  return {
    why: why?.map((clause) => `${place}: ${clause}`),
    expectedGaps: expectedGaps?.map((gap) => ({ ...gap, why: gap.why && `${place}: ${gap.why}` })),
  };
}

export function problemFrom(thrown: unknown, where: Where): ReadProblem {
  const error: ApiError = toApiError(thrown, placeText(where));
  const { kind, words, reason, needs, hides, outage, about } = error;
  // A timeout of one request doesn't show that its node is unreachable, since the cluster has answered others.
  const isRequestTimeout = where.node !== undefined && error.cause instanceof TransportError && error.cause.phase === 'timeout';
  return {
    where,
    kind: isRequestTimeout ? 'timeout' : kind,
    message: words,
    needs,
    ...(reason === undefined ? {} : { reason }),
    ...(hides === undefined ? {} : { hides }),
    ...(outage === undefined ? {} : { outage }),
    ...(about === undefined ? {} : { about: [about] }),
    ...(error.isNodeBlocked && { isNodeBlocked: true }),
  };
}

function placeText({ cluster, node, storage, vmid }: Where): string | undefined {
  const parts = [
    ...(vmid === undefined ? [] : [`guest ${vmid}`]),
    ...(storage === undefined ? [] : [`storage ${storage}`]),
    ...(node === undefined ? [] : [`node ${node}`]),
    ...(cluster === undefined ? [] : [`cluster ${cluster}`]),
  ];
  return parts.length === 0 ? undefined : parts.join(', ');
}

/**
 * Records an error as missing data. Errors that affect the whole call (cancellation, bad argument, rejected token) are rethrown.
 */
export function gapFrom(thrown: unknown, where: Where): Gaps {
  const error = toApiError(thrown, placeText(where));
  if (error.kind === 'cancelled' || error.kind === 'bad-argument' || error.kind === 'unauthenticated') throw error;
  return { problems: [problemFrom(error, where)], coverage: 'partial', hidden: [] };
}

/**
 * Runs a read without letting its failure abort the tool call. On failure, `data` is undefined and the result says what is missing.
 */
export async function attempt<T>(where: Where, read: () => Promise<T>): Promise<Reading<T | undefined>> {
  try {
    return complete(await read());
  } catch (thrown) {
    return { data: undefined, ...gapFrom(thrown, where) };
  }
}

/**
 * Returns "visible " if anything is or could be hidden from the token, so that a count in a headline isn't mistaken for the total.
 */
export function visiblePrefix(gaps: Gaps): string {
  return gaps.hidden.length > 0 || gaps.coverage === 'unknown' ? 'visible ' : '';
}

/** Like {@link attempt}, but for a function that already returns a `Reading`. */
export async function attemptReading<T>(read: () => Promise<Reading<T>>, where: Where = {}): Promise<Reading<T | undefined>> {
  const outcome = await attempt(where, read);
  return outcome.data === undefined ? { ...outcome, data: undefined } : outcome.data;
}

/** Like {@link attemptReading}, but stops waiting at the call's deadline, and then reports that `what` was not read in time. */
export async function attemptPart<T>(
  call: CallContext,
  what: string,
  read: Promise<Reading<T>>,
  where: Where = {},
): Promise<Reading<T | undefined>> {
  const reading = await call.wait(attemptReading(() => read, where));
  return reading ?? { data: undefined, ...gapFrom(lateError(capitalise(what), what), where) };
}

/** Whether a problem only means that a feature is unsupported or not configured, in which case no data is missing. */
export function isNotApplicable({ kind }: Pick<ReadProblem, 'kind'>): boolean {
  return kind === 'not-configured' || kind === 'unsupported-by-this-release';
}

/** Like {@link attempt}, but an unsupported or unconfigured feature doesn't count as missing data. */
export async function optional<T>(read: () => Promise<T>): Promise<Reading<T | undefined>> {
  const { data, ...gaps } = await attempt({}, read);
  return withGaps(data, gaps.problems.every(isNotApplicable) ? NO_GAPS : gaps);
}

/**
 * Returns an expected gap if a limit of this program has truncated a list. The answer's last line only names the missing part:
 * "Not checked: older tasks".
 *
 * @param what the missing part, such as `older tasks`
 * @param why the reason, such as `only 500 were read`
 */
export function truncationGaps(isTruncated: boolean, what: string, why: string): Gaps {
  return isTruncated ? { ...NO_GAPS, coverage: 'partial', why: [why], expectedGaps: [{ what, why }] } : NO_GAPS;
}

/**
 * Like {@link truncationGaps}, but for a reason with figures or advice, which the line shows too: "Not checked: older tasks (only
 * 500 were read)".
 */
export function capGaps(isTruncated: boolean, what: string, why: string): Gaps {
  const whatWithReason = `${what} (${why})`;
  return truncationGaps(isTruncated, whatWithReason, why);
}

/** Marks data as incomplete if something kept a part of it from being read, such as the time or the token's privileges. */
export function unreadGaps(isUnread: boolean, why: string): Gaps {
  return isUnread ? { ...NO_GAPS, coverage: 'partial', why: [why] } : NO_GAPS;
}

export function problemGaps(problems: readonly ReadProblem[]): Gaps {
  return problems.length === 0 ? NO_GAPS : { problems, coverage: 'partial', hidden: [] };
}

export function hiddenGaps(hidden: readonly Hidden[]): Gaps {
  return { problems: [], coverage: 'partial', hidden };
}

/**
 * Turns a problem into an error, for when there is no data to return.
 *
 * @param what the data that could not be read, such as `HA status`
 */
export function errorOf({ kind, message, needs }: ReadProblem, what?: string): ApiError {
  // The missing privilege is shown on a separate line of the error, so the "not permitted" message would be redundant.
  const why = needs === undefined ? phrase`: ${message}` : ' with this token.';
  return new ApiError(kind, what === undefined ? message : phrase`${what} can't be read${why}`, { needs });
}

/**
 * Moves permission errors from `problems` to `hidden`, because a missing privilege is not a failure. This is done for every answer,
 * but callers can do it earlier to give the hidden data a specific label, such as `datacenter options`.
 */
export function deniedAsHidden(gaps: Gaps, what?: string): Gaps {
  const problems: ReadProblem[] = [];
  const hidden: Hidden[] = [...gaps.hidden];
  for (const problem of gaps.problems) {
    if (problem.kind !== 'forbidden' || problem.needs === undefined) problems.push(problem);
    else hidden.push({ ...problem.needs, what: what ?? problem.hides ?? genericLabel(problem) });
  }
  // Copy the fields individually, because the argument may be a `Reading`, whose `data` must be left out.
  const { coverage, why, whyAt, expectedGaps, isLate } = gaps;
  return { problems, hidden, coverage, why, whyAt, expectedGaps, isLate };
}

/** Applies {@link deniedAsHidden} to a read that is still under way. */
export async function hiddenAs<R extends Gaps>(what: string, read: R | Promise<R>): Promise<R> {
  const reading = await read;
  return { ...reading, ...deniedAsHidden(reading, what) };
}

/** Returns a generic label, so that permission errors for several nodes or guests merge into one line that lists their paths. */
function genericLabel({ where: { vmid, storage, node }, about = [] }: ReadProblem): string {
  if (about.length === 1) return about.join();
  if (about.length > 1) return `details (${about.join(', ')})`;
  if (vmid !== undefined) return 'some guest data';
  if (storage !== undefined) return 'some storage data';
  return node === undefined ? 'some data' : 'some node data';
}
