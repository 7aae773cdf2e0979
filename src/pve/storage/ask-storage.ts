/**
 * Chooses the node through which a shared storage is listed. A request to a storage that hangs blocks one of the node's few
 * API workers, so it must not be repeated on node after node.
 */
import type { ReadOptions } from '../../api/call.ts';
import { toApiError } from '../../api/errors.ts';
import { rawOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { RecordedRequest } from '../../api/workers/request-files.ts';
import type { Call } from '../api/call.ts';
import type { QueryOf } from '../api/endpoints.ts';
import { WouldHang } from '../api/hang-gate.ts';
import { type HeldRequest, overdueRequestsOn } from '../api/lost-requests.ts';
import { isOnline, readInventory } from '../inventory/read-inventory.ts';

const CONTENT_PATH = '/nodes/{node}/storage/{storage}/content';
/** A node counts as busy once a request has taken this many milliseconds. */
const BUSY_MS = 2_500;

interface Where {
  readonly node: string;
  readonly storage: string;
}

/**
 * Queries a storage through a node. A shared storage is read through another node if the first is busy, has an outage or
 * hangs on something else, but not if the storage itself may be what hangs.
 */
export async function askStorage<T>(
  call: Call,
  where: Where,
  ask: (where: Where, options?: ReadOptions) => Promise<T>,
): Promise<T> {
  const { session } = call;
  const { node, storage } = where;
  const { nodes, storages } = await readInventory(call);
  const sharedRows = storages.filter((row) => row.storage === storage && row.shared && isOnline(nodes, row.node));
  const otherNodes = sharedRows.filter((row) => row.node !== node && row.status !== 'inactive').map((row) => row.node);

  const findWaitingNode = (): string | undefined =>
    nodesWaitingFor(call, storage).find((name) => sharedRows.some((row) => row.node === name));
  // Stay with a node that still has a request for this storage: only its hang gate can tell whether that request has ended.
  const nodeAlreadyWaiting = findWaitingNode();
  if (nodeAlreadyWaiting !== undefined || otherNodes.length === 0) return ask({ storage, node: nodeAlreadyWaiting ?? node });

  function mayHangOnStorage(held: HeldRequest): boolean {
    // A request that touches all storages, or a container, can hang on any storage.
    if (held.resources.includes('storages') || held.resources.includes('container')) return true;
    // A storage of the same type may be on the same server.
    return storages.some((row) => row.storage === storageOf(held) && row.plugin === sharedRows[0]?.plugin);
  }
  const isBusy = (name: string): boolean => overdueRequestsOn(session, name, BUSY_MS).some(({ status }) => status === 'pending');
  const isStorageSuspect = (): boolean => overdueRequestsOn(session, node, BUSY_MS).some(mayHangOnStorage);
  const isStorageOverdue = (): boolean => findWaitingNode() !== undefined;
  const findFreeNode = (): string | undefined =>
    otherNodes.find((name) => overdueRequestsOn(session, name, BUSY_MS).length === 0);

  /** Whether to stop queuing for the first node, and use another. */
  function shouldSwitchNode(): boolean {
    return isBusy(node) && !isStorageSuspect() && !isStorageOverdue() && findFreeNode() !== undefined;
  }

  /** Whether the request failed because of the node rather than the storage. */
  function isFaultOfNode(thrown: unknown): boolean {
    const { broken: outage, isUnsent } = toApiError(thrown);
    if (outage !== undefined) return true;
    // `sign` says why the request was held back. An earlier lost request can be either's fault.
    if (thrown instanceof WouldHang && thrown.sign !== 'lost request') return thrown.sign !== 'storage';
    return isUnsent && !isStorageSuspect();
  }

  try {
    return await ask(where, { leavesQueue: shouldSwitchNode });
  } catch (thrown) {
    const fallbackNode = isFaultOfNode(thrown) && !isStorageOverdue() ? (findFreeNode() ?? otherNodes[0]) : undefined;
    if (fallbackNode === undefined) throw thrown;
    return ask({ storage, node: fallbackNode });
  }
}

/** The nodes on which a request for the storage is lost or overdue. */
export function nodesWaitingFor({ session }: Call, storage: string): readonly string[] {
  const isForStorage = (request: RecordedRequest): boolean => storageOf(request) === storage;
  return session.ledger.nodesWith(isForStorage).filter((node) => overdueRequestsOn(session, node).some(isForStorage));
}

function storageOf({ detail }: RecordedRequest): unknown {
  return rawOf(detail['params'])['storage'];
}

/** Source: GET /nodes/{node}/storage/{storage}/content. */
export function readContent(call: Call, where: Where, query: QueryOf<typeof CONTENT_PATH>): Promise<ApiResponse> {
  return askStorage(call, where, (target, options) => call.get(CONTENT_PATH, target, query, options));
}
