/**
 * Classifies the recorded requests that may be holding a node's API workers. A request is lost if it can hang for ever (it
 * is unbounded) and we no longer listen for its answer. It keeps one of the node's two slots: see
 * src/api/workers/limiter.ts.
 *
 * Limit: a request that takes over 30 seconds counts as lost even if nothing hangs, as with a very large storage or a disk that
 * is slow to wake.
 */
import { allowedPath } from '../../api/allow-list.ts';
import { boolOf, rawOf, textOf } from '../../api/lenient.ts';
import type { GateRequest } from '../../api/product.ts';
import type { Session } from '../../api/session.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { isBounded, isLost, type NodeLedger } from '../../api/workers/node-ledger.ts';
import type { RecordedRequest } from '../../api/workers/request-files.ts';
import { resourcesOf } from './blocking.ts';
import { endpoints, isEndpoint, type Resource } from './endpoints.ts';
import { segments } from './segments.ts';

/** A pending request counts as overdue from this age. */
const OVERDUE_MS = 5_500;

/** The key under which a record says whether an outage came with the loss. Earlier releases read and write it too. */
export const HAD_OUTAGE = 'hasCompanion';

/**
 * | status | meaning | is retried |
 * | --- | --- | --- |
 * | pending | the answer can still come | |
 * | interrupted | our process or its connection ended first | at the next call, if a slot is left |
 * | timed out | a proxy gave up, and nothing else points to a hang | after ten minutes |
 * | too slow | the same for a storage's listing | never, because a large one always times out |
 * | hangs | pvestatd, pvedaemon or a storage had an outage with it | once that is over |
 * | retry failed | its retry timed out | never, because no slot is left |
 */
export type RequestStatus = 'pending' | 'interrupted' | 'timed out' | 'too slow' | 'hangs' | 'retry failed';

/** An unbounded request that is pending or lost. */
export interface UnboundedRequest extends RecordedRequest {
  /** Undefined if the record is damaged, or another release has recorded a request that this one doesn't know. */
  readonly request: Required<GateRequest> | undefined;
  readonly resources: readonly Resource[];
  readonly status: RequestStatus;
}

/** Returns the node's unbounded requests from the ledger, the record of requests that all our processes share. */
function unboundedRequestsOn(ledger: NodeLedger, node: string): readonly UnboundedRequest[] {
  const unbounded = ledger.list(node).filter((recorded) => !isBounded(recorded));
  return unbounded.map((recorded) => {
    const request = parseRecordedRequest(recorded);
    const resources = request === undefined ? [] : resourcesOf(request);
    const attempts = unbounded.filter((other) => isLost(other) && other.detail['key'] === recorded.detail['key']);
    return { ...recorded, request, resources, status: isLost(recorded) ? statusOf(attempts, resources) : 'pending' };
  });
}

/** @param attempts a lost request, and its retry if that is lost too */
function statusOf(attempts: readonly RecordedRequest[], resources: readonly Resource[]): RequestStatus {
  const outageByAttempt = attempts.map(({ detail }) => boolOf(detail[HAD_OUTAGE]));
  const wasOutageSeen = outageByAttempt.includes(true);
  const wasOutageRuledOut = outageByAttempt.includes(false);
  if (wasOutageSeen && !wasOutageRuledOut) return 'hangs';
  const haveWeStoppedListening = attempts.at(-1)?.state === 'left';
  if (haveWeStoppedListening) return 'interrupted';
  if (attempts.length > 1) return 'retry failed';
  return isListing({ resources }) ? 'too slow' : 'timed out';
}

/**
 * Whether lost requests fill all of the node's slots, so that even bounded requests are refused. Interrupted requests don't
 * count, because they have most likely ended.
 */
export function isShutOut(lost: readonly UnboundedRequest[]): boolean {
  return lost.filter(({ status }) => status !== 'interrupted').length >= SLOTS;
}

export function lostRequestsOn(ledger: NodeLedger, node: string): readonly UnboundedRequest[] {
  return unboundedRequestsOn(ledger, node).filter(isLost);
}

/** The lost requests, and a pending one that has taken too long. */
export function overdueRequestsOn({ ledger, clock }: Session, node: string, overdueMs = OVERDUE_MS): readonly UnboundedRequest[] {
  return unboundedRequestsOn(ledger, node).filter((recorded) => isLost(recorded) || clock.now() - recorded.sentAt >= overdueMs);
}

function parseRecordedRequest({ detail }: RecordedRequest): UnboundedRequest['request'] {
  const path = textOf(detail['path']) ?? '';
  const params = Object.fromEntries(Object.entries(rawOf(detail['params'])).map(([name, value]) => [name, String(value)]));
  const query = Object.fromEntries(Object.entries(rawOf(detail['query'])).filter(hasPlainValue));
  return isEndpoint(path) ? { path, params, query } : undefined;
}

function hasPlainValue(entry: [string, unknown]): entry is [string, string | number | boolean] {
  return typeof entry[1] !== 'object';
}

export function isSameRequest({ detail }: RecordedRequest, { path, params, query }: GateRequest): boolean {
  return detail['key'] === allowedPath({ endpoints, segments }, path, params, query);
}

/**
 * Whether the request lists a storage's content. A large storage can take longer to list than the node's proxy waits, and
 * still be healthy.
 */
export function isListing({ resources }: Pick<UnboundedRequest, 'resources'>): boolean {
  return resources.includes('storage');
}
