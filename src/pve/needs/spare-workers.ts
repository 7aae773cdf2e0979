/** The programs that list pools and disks can hang on a disk that is gone, and each then holds one of the node's three workers for good. */

import pLimit from 'p-limit';
import type { Params } from '../../api/allow-list.ts';
import { oncePerCall } from '../../api/ask-once.ts';
import { ApiError, isHang, toApiError } from '../../api/errors.ts';
import { lateError } from '../../api/in-time.ts';
import { brokenIn } from '../../api/outage.ts';
import type { Session } from '../../api/session.ts';
import { withTimeout } from '../../promises/with-timeout.ts';
import type { Call } from '../api/call.ts';
import { type Inventory, reportGaps } from '../inventory/read-inventory.ts';

/** How long each list is waited for, in milliseconds. The answer is about something else, and must not be lost to it. */
const LIST_MS = 6_000;
/** How long a node is spared after one of its lists has hung, in milliseconds. */
const SPARED_MS = 60 * 60_000;

/** When a list last hung, by node. It protects the node, so all callers share it. */
const hungNodes = new WeakMap<Session, Map<string, number>>();

const queueFor = oncePerCall(
  (_call: Call, _node: string) => pLimit(1),
  (node) => node,
);

/** Returns the same call, except that it asks a node for one list of pools or disks at a time, and for none that is likely to hang. */
export function sparingWorkers<C extends Call>(call: C, inventory: Inventory): C {
  const get: Call['get'] = (path, params, query, options) => {
    const send = () => call.get(path, params, query, options);
    if (!path.startsWith('/nodes/{node}/disks/')) return send();
    const { node }: Params = params;
    return queueFor(call, String(node))(() => unlessLikelyToHang(call, inventory, String(node), send));
  };
  const remembering: Call['remembering'] = (...how) => sparingWorkers(call.remembering(...how), inventory);
  return { ...call, get, remembering };
}

async function unlessLikelyToHang<T>(call: Call, inventory: Inventory, node: string, send: () => Promise<T>): Promise<T> {
  const hungAt = hungNodes.get(call.session) ?? new Map<string, number>();
  hungNodes.set(call.session, hungAt);
  // pvestatd runs the same programs every ten seconds, and reports nothing while one of them hangs.
  const [unreported] = brokenIn(reportGaps(inventory, new Set([node])).problems);
  if (unreported !== undefined) throw notAsked(`${unreported.what}, and whatever holds up its pvestatd could block its API too`);
  if (call.now() - (hungAt.get(node) ?? Number.NEGATIVE_INFINITY) < SPARED_MS)
    throw notAsked('a request for them has hung, and more could block its API');

  const response = send();
  const hasHung = response.then(
    () => false,
    (thrown: unknown) => isHang(toApiError(thrown)),
  );
  if ((await withTimeout(LIST_MS, hasHung)) === false) return response;
  hungAt.set(node, call.now());
  void hasHung.then((isLost) => isLost || hungAt.delete(node));
  throw lateError('A list of pools or disks');
}

function notAsked(because: string): ApiError {
  return new ApiError('timeout', `Its pools and disks were not all read, because ${because}.`);
}
