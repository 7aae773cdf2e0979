import { commaList } from '../../api/lenient.ts';
import {
  createRequestMemory,
  openRequestFiles,
  type RecordedRequest,
  type RequestFiles,
} from '../../api/workers/request-files.ts';
import { perServer, type UnguardedCall } from './server-call.ts';

export interface PendingRequest extends RecordedRequest {
  /** The datastores that it opens; none if its file is damaged. */
  readonly stores: readonly string[];
}

interface PendingRequests extends RequestFiles {
  /** Those to this server, by whichever token or URL. */
  list(): readonly PendingRequest[];
}

const memoryOf = perServer(createRequestMemory);

/** The requests that may hold one of a backup server's workers. */
export function openPendingRequests(call: UnguardedCall, fingerprints: readonly string[]): PendingRequests {
  const { address, stateFolder, clock } = call.session;
  const files = openRequestFiles({ stateFolder, prefix: 'pbs', urls: address.urls, fingerprints }, memoryOf(call), clock);
  const withStores = (request: RecordedRequest): PendingRequest => ({ ...request, stores: commaList(request.detail['stores']) });
  return { ...files, list: () => files.list().filter(files.isOfServer).map(withStores) };
}
