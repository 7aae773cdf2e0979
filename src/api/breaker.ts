import { phrase, variable, type Words } from '../util/words/phrase.ts';
import type { Blame } from './blame.ts';
import { ApiError, type ErrorKind } from './errors.ts';
import type { Outage } from './outage.ts';
import type { Product, Route } from './product.ts';

/**
 * How long requests to an unresponsive node or component are blocked. Kept short so that tools recover within 10 s after an outage
 * ends.
 */
export const SILENCE_MS = 8_000;

/** Something that must be working for a request to succeed: the whole cluster or server, a node, or a part such as a storage. */
export interface Dependency {
  /** As in a sentence, such as `node pve1`. Also identifies the dependency. */
  readonly label: Words;
  /** What to report at the top of an answer if it doesn't respond. Only nodes have this. */
  readonly outage?: Outage | undefined;
  /** What else is affected if it doesn't respond. */
  readonly hint?: string | undefined;
}

/** How a node failed. Requests that skip it report the same, so that the diagnosis doesn't change from one call to the next. */
export type NodeFailure = Pick<ApiError, 'kind' | 'outage'>;

/** A dependency that is marked as unresponsive. */
export interface SilentDependency extends Dependency {
  readonly kind: ErrorKind;
}

/** A circuit breaker that tracks unresponsive dependencies, so that later requests to them fail fast. */
export interface Breaker {
  /** Throws if a dependency of the request was marked as unresponsive in the last {@link SILENCE_MS}, or is being probed. */
  throwIfTripped(route: Route): void;
  /**
   * Call this after `throwIfTripped`. If a dependency still has an older mark, returns it, and makes the request its probe: the
   * one request that tests for a recovery, while the others keep failing fast.
   */
  claimProbe(route: Route): SilentDependency | undefined;
  /** Marks one of the request's dependencies as unresponsive. Passing `entry` marks all of the configured nodes. */
  trip(route: Route, silent: Exclude<Blame, 'nobody'>, failure?: NodeFailure): void;
  /** Records that the request got a response, which clears the marks on its dependencies (but see {@link needsProbe}). */
  reset(route: Route): void;
  /** Ends a probe that showed no recovery, so that the breaker can let another one through. */
  releaseProbe(route: Route): void;
}

/** Returns the node to which a request is relayed, if it is. */
export function relayTargetOf({ relay }: Product, { node }: Route): (Dependency & { readonly name: string }) | undefined {
  return node === undefined
    ? undefined
    : { name: node, label: phrase`node ${variable('node', node)}`, outage: relay?.silentNode(node) };
}

/** Lists a request's dependencies, the widest first. */
function dependenciesOf(product: Product, route: Route): readonly Dependency[] {
  const { whole } = product.help;
  const hint = route.isVital
    ? 'Nearly every tool needs it, so repeat the call after that time.'
    : `Answers about the rest of ${whole} are not affected.`;
  const dependencies: Dependency[] = [{ label: whole }];
  const node = relayTargetOf(product, route);
  if (node !== undefined) dependencies.push(node);
  if (!canHangForever(route)) dependencies.push({ label: route.part, hint });
  return dependencies;
}

/**
 * Whether the server never times the request out. The breaker leaves its target to workers/limiter.ts, which knows when the
 * request has ended. A probe would block another API worker.
 */
function canHangForever({ blocking }: Route): boolean {
  return blocking !== undefined && !blocking.isBounded;
}

/**
 * Whether only a probe can clear the mark. A request to a component may hang while another to the same component is answered, and
 * repeating the first would block one more worker. The exception is a vital request: without it, nearly every tool would fail.
 */
function needsProbe(route: Route, { label }: Dependency): boolean {
  return String(label) === String(route.part) && route.isVital !== true;
}

/** The mark on an unresponsive dependency. Times are in epoch milliseconds. */
interface Silence {
  since: number;
  until: number;
  probing: boolean;
  failure: NodeFailure | undefined;
}

export function createBreaker(product: Product, now: () => number): Breaker {
  const silences = new Map<string, Silence>();

  function markSilent(label: Words, failure?: NodeFailure): void {
    const since = now();
    silences.set(String(label), { since, until: since + SILENCE_MS, probing: false, failure });
  }

  function silentDependenciesOf(route: Route): { readonly dependency: SilentDependency; readonly mark: Silence }[] {
    if (silences.size === 0) return [];
    return dependenciesOf(product, route).flatMap((dependency) => {
      const mark = silences.get(String(dependency.label));
      if (mark === undefined) return [];
      const kind = mark.failure?.kind ?? 'timeout';
      const outage = mark.failure?.outage ?? dependency.outage;
      return [{ dependency: { ...dependency, kind, outage }, mark }];
    });
  }

  return {
    throwIfTripped(route) {
      const time = now();
      for (const { dependency, mark } of silentDependenciesOf(route)) {
        if (time < mark.until) throw trippedError(dependency, mark, time);
      }
    },
    claimProbe(route) {
      const affected = silentDependenciesOf(route);
      for (const { mark } of affected) {
        mark.until = now() + SILENCE_MS;
        mark.probing = true;
      }
      return affected[0]?.dependency;
    },
    trip(route, culprit, failure) {
      const node = relayTargetOf(product, route);
      if (culprit === 'entry') return markSilent(product.help.whole);
      if (culprit === 'node' && node !== undefined) return markSilent(node.label, failure);
      if (!canHangForever(route)) markSilent(route.part);
    },
    reset(route) {
      for (const { dependency, mark } of silentDependenciesOf(route)) {
        if (mark.probing || !needsProbe(route, dependency)) silences.delete(String(dependency.label));
      }
    },
    releaseProbe(route) {
      for (const { mark } of silentDependenciesOf(route)) if (mark.probing) Object.assign(mark, { probing: false, until: now() });
    },
  };
}

function trippedError({ label, kind, outage, hint }: SilentDependency, mark: Silence, now: number): ApiError {
  const ago = variable('number', Math.max(1, Math.round((now - mark.since) / 1000)));
  const wait = variable('number', Math.ceil((mark.until - now) / 1000));
  const next = mark.probing ? 'retrying now' : phrase`next retry in ${wait} s`;
  return new ApiError(kind, phrase`${label} did not respond ${ago} s ago; ${next}.`, { hint, outage, isUnsent: true });
}
