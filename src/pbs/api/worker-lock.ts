/**
 * A lock, shared between processes, on the requests that can block one of a backup server's worker threads. Each such
 * request has a record, a small file, and holds the lock for as long as that exists. The record's state says what to do:
 * - `awaited`: a process is waiting for the response, so we wait too.
 * - `left` (interrupted) or `failed`: the request may still run on the server, so we send nothing until it is known to be
 *   over.
 *
 * The server's count of a datastore's readers shows that (reader-count.ts): a reader that no running task accounts for is
 * "unexplained", and may be that request.
 */
import pLimit from 'p-limit';
import { inSentence } from '../../answer/units.ts';
import { withTimeout } from '../../api/call.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError, cancelledError, outOfTimeError, toApiError } from '../../api/errors.ts';
import { type Outcome, type OwnRequest, shownPath } from '../../api/workers/request-files.ts';
import { clearingStep } from '../../api/workers/unblocking.ts';
import { readDatastoreNames } from './listed-datastores.ts';
import { openPendingRequests, type PendingRequest } from './pending-requests.ts';
import { readIdentity } from './read-identity.ts';
import { canCountReaders, judgeReaders } from './reader-count.ts';
import { readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';
import { mayStillRun, type Watch } from './silence.ts';

/** Cold disks can take this long to list a large datastore. Only a request that takes longer raises an alarm. */
const OVERDUE_MS = 60_000;
/** The part of a call's time that it waits for one earlier request. */
const WAIT_TIME_SHARE = 0.4;
const POLL_MS = 40;
const RISK_TEXT = "another could stop the server's backups";

/** The error for a request that wasn't sent. It doesn't mean that anything is wrong with the request's own datastore. */
export class HeldBack extends ApiError {
  /** True if an earlier request may hang; false if it is merely under way. */
  readonly isBlocked: boolean;
  /** The datastores that the server is known to be still working on. */
  readonly busy: readonly string[];

  constructor(why: string, { isBlocked = true, busy = [] }: Partial<Pick<HeldBack, 'isBlocked' | 'busy'>> = {}) {
    super('upstream', `Not read in full: ${why}.`);
    this.isBlocked = isBlocked;
    this.busy = busy;
  }
}

interface Sent {
  /** Settles when the request itself ends, even if its caller has given up before. */
  readonly forLock: Promise<unknown>;
}

export interface WorkerLock {
  /**
   * Runs `send` once no other request is pending, or throws `HeldBack`. Returns the result of `send` when the request ends or
   * has taken too long; in the second case, the request keeps the lock.
   *
   * @param stores the datastores that the request opens
   * @param send returns undefined if it has sent nothing
   */
  take<S extends Sent>(stores: readonly string[], send: () => S | undefined): Promise<S | undefined>;
  /** Whether a datastore has readers that nothing explains. One may be a lost request from another user or machine. */
  hasUnexplainedReaders(store: string): Promise<boolean>;
}

export function createWorkerLock(call: ServerCall, watch: Watch): WorkerLock {
  const maxWaitMs = call.remaining() * WAIT_TIME_SHARE;
  const oneAtATime = pLimit(1);
  // When this call first saw each pending request, by the name of its record.
  const firstSeenAt = new Map<string, number>();
  // The names of the records whose requests this call has found to be over.
  const endedNames = new Set<string>();
  const openRecords = oncePerCall(async (_: ServerCall) => openPendingRequests(call, (await readIdentity(call)).fingerprints));

  async function take<S extends Sent>(stores: readonly string[], send: () => S | undefined): Promise<S | undefined> {
    const rights = await readRights(call);
    const ownRecord = await acquire(stores);
    const sent = send();
    if (sent === undefined) {
      release(ownRecord);
      return undefined;
    }
    firstSeenAt.set(ownRecord.name, call.now());
    const outcomeRecorded = sent.forLock.then(
      () => release(ownRecord),
      (thrown: unknown) => ownRecord.end(outcomeOf(toApiError(thrown))),
    );
    // If the token can't count readers, only the response shows that the request has ended, so wait for it even at exit.
    if (!stores.every((store) => canCountReaders(rights, store))) call.session.closeAfter(outcomeRecorded);
    await withTimeout(call, maxWaitMs).wait(outcomeRecorded);
    return sent;
  }

  /** Waits until no request is pending, and then takes the lock by recording ours. */
  async function acquire(stores: readonly string[]): Promise<OwnRequest> {
    const records = await openRecords(call);
    const listPending = (): readonly PendingRequest[] => records.list().filter(({ name }) => !endedNames.has(name));
    for (;;) {
      await throwIfAnyMayHang();
      if (call.signal.aborted) throw cancelledError();
      if (call.remaining() <= 0) throw outOfTimeError();
      const earlier = listPending();
      if (earlier.length === 0) {
        // Each process records its request before it checks again, so of two that come at once, at least one sees the other.
        const ownRecord = records.add({ stores }, call.now());
        if (listPending().every(({ name }) => name === ownRecord.name)) return ownRecord;
        // Another request was recorded at the same time, so withdraw ours and retry after a random pause.
        release(ownRecord);
      }
      throwIfWaitedTooLong(earlier);
      await call.session.clock.sleep(POLL_MS * Math.random());
    }
  }

  function throwIfWaitedTooLong(earlierRequests: readonly PendingRequest[]): void {
    for (const { name } of earlierRequests) {
      const since = firstSeenAt.get(name) ?? call.now();
      firstSeenAt.set(name, since);
      if (call.now() - since >= maxWaitMs)
        throw new HeldBack('an earlier request is still under way; try again in a minute', { isBlocked: false });
    }
  }

  /** Throws if a request that nobody is waiting for may still be running on the server. */
  async function throwIfAnyMayHang(): Promise<void> {
    const records = await openRecords(call);
    for (const request of records.list()) if (request.state !== 'awaited') await clearRecordOrThrow(call, request);
    if (records.lacksFolder) await throwIfAnyReaderIsUnexplained(call);
  }

  /** Removes the record of an interrupted or failed request if its datastores have no unexplained readers, and otherwise throws. */
  const clearRecordOrThrow = oncePerCall(
    async (_: ServerCall, request: PendingRequest): Promise<void> => {
      const [records, visibleStores] = await Promise.all([openRecords(call), readDatastoreNames(call)]);
      // A damaged record names no datastore, so all are checked.
      const stores = request.stores.length > 0 ? request.stores : visibleStores;
      // Give an interrupted request until it is overdue to end by itself. A failed one is overdue at once.
      const msUntilOverdue = (): number => (request.state === 'failed' ? 0 : request.sentAt + OVERDUE_MS - call.now());
      const verdicts = await Promise.all(stores.map((store) => judgeReaders(call, store, Math.min(msUntilOverdue(), maxWaitMs))));
      // Only the readers show that it is over. A probe can't: the hang may be in a group's notes, which only a worker opens.
      const hasEnded = verdicts.every((verdict) => verdict === 'explained');
      if (hasEnded) {
        records.remove(request);
        endedNames.add(request.name);
        return;
      }
      const busyStores = stores.filter((_, index) => verdicts[index] === 'unexplained');
      // The record can be another token's, so name only the datastores that this one can see.
      const nameableStores = stores.filter((store) => visibleStores.includes(store));
      const error = new HeldBack(blockText(nameableStores, clearingStep(records, [request])), { busy: busyStores });
      if (msUntilOverdue() <= 0) for (const store of busyStores) watch.noteHang(store, error);
      throw error;
    },
    ({ name }) => name,
  );

  /** Throws if any datastore has unexplained readers. Without a state folder, nothing else shows other processes' requests. */
  const throwIfAnyReaderIsUnexplained = oncePerCall(async (_: ServerCall): Promise<void> => {
    const stores = await readDatastoreNames(call);
    const verdicts = await Promise.all(
      stores.map((store) => judgeReaders(call, store, maxWaitMs, () => watch.countWaiting(store))),
    );
    const busyStores = stores.filter((_, index) => verdicts[index] === 'unexplained');
    if (busyStores.length === 0) return;
    throw new HeldBack(
      `a request for ${describeStores(busyStores)} may hang, and ${RISK_TEXT}. Check its disks. If they are only busy, make ${shownPath(call.session.stateFolder)} a folder that only this user can write to`,
    );
  });

  const hasUnexplainedReaders = oncePerCall(async (_: ServerCall, store: string): Promise<boolean> => {
    await throwIfAnyMayHang();
    const records = await openRecords(call);
    const countOwnRequests = (): number =>
      watch.countWaiting(store) + records.list().filter(({ stores }) => stores.includes(store)).length;
    const extraWaitMs = 0;
    return (await judgeReaders(call, store, extraWaitMs, countOwnRequests)) === 'unexplained';
  }, String);

  return {
    take: (stores, send) => oneAtATime(() => take(stores, send)),
    hasUnexplainedReaders: (store) => hasUnexplainedReaders(call, store),
  };
}

/** Releases the lock by removing our record. */
function release(record: OwnRequest): void {
  record.end('answered');
}

/**
 * Returns how to record a request that ended with an error:
 * - `left`: we stopped listening. A request is cancelled only when the program ends
 * - `failed`: it may still run on the server
 * - `answered`: it is over or was never sent, which releases the lock
 */
function outcomeOf(error: ApiError): Outcome {
  if (error.kind === 'cancelled') return 'left';
  return mayStillRun(error) && !error.isUnsent ? 'failed' : 'answered';
}

function blockText(stores: readonly string[], howToClear: string): string {
  return `a request for ${describeStores(stores)} is still unanswered, and ${RISK_TEXT}. If this lasts, check its disks; once they respond or the server has restarted, ${howToClear}`;
}

function describeStores(stores: readonly string[]): string {
  return stores.length === 0 ? 'another datastore' : `datastore ${inSentence(stores, 'or', 2)}`;
}
