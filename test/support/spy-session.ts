import type { Query } from '../../src/api/allow-list.ts';
import { type ErrorKind, toApiError } from '../../src/api/errors.ts';
import type { ApiResponse } from '../../src/api/response.ts';
import type { Session } from '../../src/api/session.ts';

/** A read made by a tool, whether or not it resulted in a request. */
interface RecordedRead {
  readonly path: string;
  readonly params: Readonly<Record<string, string | number>>;
  readonly query: Query;
  /** Why the read failed; undefined if it is still pending or succeeded. */
  failed: ErrorKind | undefined;
  /** True if it failed without reaching the server. */
  isUnsent?: boolean;
  done: boolean;
}

/** A session wrapper that records every read. */
export interface SpySession extends Session {
  readonly reads: readonly RecordedRead[];
}

/** Records the reads of one tool call, because the cluster's log interleaves requests from concurrent calls. */
export function spyOn(session: Session): SpySession {
  const reads: RecordedRead[] = [];
  return {
    ...session,
    reads,
    async get(path, params, query, caller) {
      const read: RecordedRead = { path, params, query, failed: undefined, done: false };
      reads.push(read);
      try {
        return await session.get(path, params, query, caller);
      } catch (thrown) {
        read.failed = toApiError(thrown).kind;
        read.isUnsent = toApiError(thrown).isUnsent;
        throw thrown;
      } finally {
        read.done = true;
      }
    },
  };
}

/** A session that caches every read, for tests with many calls that use the same data. */
export function withReadCache(session: Session): Session {
  const known = new Map<string, Promise<ApiResponse>>();
  return {
    ...session,
    get(path, params, query, caller) {
      const question = JSON.stringify([path, params, query]);
      const read = known.get(question) ?? session.get(path, params, query, caller);
      known.set(question, read);
      return read;
    },
  };
}
