import { toApiError } from '../../api/errors.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { Call } from '../api/call.ts';
import type { QueryOf, Resource } from '../api/endpoints.ts';
import { WouldHang } from '../api/hang-gate.ts';
import { overdueOn } from '../api/lost-requests.ts';
import { isOnline, readInventory } from '../inventory/read-inventory.ts';

const CONTENT = '/nodes/{node}/storage/{storage}/content';
const CAN_WAIT_FOR_SHARES: readonly Resource[] = ['storage', 'storages', 'container'];

interface Where {
  readonly node: string;
  readonly storage: string;
}

/** Queries a storage through a node. If that node has an outage or hangs on something else, and the storage is shared, retries on another node. */
export async function askStorage<T>(call: Call, where: Where, ask: (where: Where) => Promise<T>): Promise<T> {
  try {
    return await ask(where);
  } catch (thrown) {
    const node = isFaultOfNode(call, where.node, thrown) ? await anotherNode(call, where) : undefined;
    if (node === undefined) throw thrown;
    return ask({ ...where, node });
  }
}

/** A storage that may itself be what hangs would cost the next node a worker too. */
function isFaultOfNode({ session }: Call, node: string, thrown: unknown): boolean {
  const { broken, isUnsent } = toApiError(thrown);
  if (broken !== undefined) return true;
  if (thrown instanceof WouldHang && thrown.sign !== 'lost request') return thrown.sign === 'pvestatd';
  const awaited = overdueOn(session, node).flatMap(({ resources }) => resources);
  return isUnsent && awaited.length > 0 && !awaited.some((resource) => CAN_WAIT_FOR_SHARES.includes(resource));
}

/** Source: GET /nodes/{node}/storage/{storage}/content. */
export function readContent(call: Call, where: Where, query: QueryOf<typeof CONTENT>): Promise<ApiResponse> {
  return askStorage(call, where, (at) => call.get(CONTENT, at, query));
}

async function anotherNode(call: Call, { node, storage }: Where): Promise<string | undefined> {
  const { nodes, storages } = await readInventory(call);
  return storages.find(
    (s) => s.storage === storage && s.shared && s.node !== node && s.status !== 'inactive' && isOnline(nodes, s.node),
  )?.node;
}
