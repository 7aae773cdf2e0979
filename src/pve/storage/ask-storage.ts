import { toApiError } from '../../api/errors.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { Call } from '../api/call.ts';
import type { QueryOf } from '../api/endpoints.ts';
import { WouldHang } from '../api/hang-gate.ts';
import { isOnline, readInventory } from '../inventory/read-inventory.ts';

const CONTENT = '/nodes/{node}/storage/{storage}/content';

interface Where {
  readonly node: string;
  readonly storage: string;
}

/** Queries a storage through a node. If that node has an outage and the storage is shared, retries on another node. */
export async function askStorage<T>(call: Call, where: Where, ask: (where: Where) => Promise<T>): Promise<T> {
  try {
    return await ask(where);
  } catch (thrown) {
    const isOfNode = toApiError(thrown).broken !== undefined || (thrown instanceof WouldHang && thrown.sign === 'pvestatd');
    const node = isOfNode ? await anotherNode(call, where) : undefined;
    if (node === undefined) throw thrown;
    return ask({ ...where, node });
  }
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
