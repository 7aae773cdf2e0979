/**
 * A request that hangs blocks one of a backup server's few worker threads. Each request that could do so is therefore recorded in a
 * file in the state folder, where other processes see it, and hold back theirs.
 */

import { commaList } from '../../api/lenient.ts';
import {
  createRequestMemory,
  openRequestFiles,
  type RecordedRequest,
  type RequestFiles,
} from '../../api/workers/request-files.ts';
import { perServer, type UnguardedCall } from './server-call.ts';

export interface PendingRequest extends RecordedRequest {
  /** The datastores that the request opens; empty if its file is damaged. */
  readonly stores: readonly string[];
}

interface PendingRequests extends RequestFiles {
  /** Lists the requests to this server, whichever token or URL they used. */
  list(): readonly PendingRequest[];
}

/** Returns what this process knows of a server's requests without reading files, such as those that couldn't be written. */
const memoryOf = perServer(createRequestMemory);

/** Opens the record of one server's pending requests. The server is recognised by its URLs and certificate fingerprints. */
export function openPendingRequests(call: UnguardedCall, fingerprints: readonly string[]): PendingRequests {
  const { address, stateFolder, clock } = call.session;
  const files = openRequestFiles({ stateFolder, prefix: 'pbs', urls: address.urls, fingerprints }, memoryOf(call), clock);
  const withStores = (request: RecordedRequest): PendingRequest => ({ ...request, stores: commaList(request.detail['stores']) });
  return { ...files, list: () => files.list().filter(files.isOfServer).map(withStores) };
}
