/**
 * A request for a mount that hangs holds one of the node's three API workers until the mount is back, so a third stops all log-ins.
 * pvestatd looks at every storage every ten seconds and hangs with it. So it does the probing: we ask again once it has reported.
 */

import pLimit, { type LimitFunction } from 'p-limit';
import type { Params } from '../../api/allow-list.ts';
import type { Call } from '../../api/call.ts';
import { ApiError, isHang, toApiError } from '../../api/errors.ts';
import { numberOf, rowsOf } from '../../api/lenient.ts';
import type { ApiResponse } from '../../api/response.ts';
import type { Session } from '../../api/session.ts';
import type { endpoints } from './endpoints.ts';

type Get = Call<typeof endpoints>['get'];
type NodeRow = Readonly<Record<string, unknown>>;

/** pvestatd can report once more before it reaches the mount, so the node's uptime must advance by more than one round. */
const ROUND_S = 15;
/** A request that was given up sooner, because its call ended, shows nothing about the storage. */
const HUNG_MS = 5_000;
/** A pvestatd that is merely stopped mustn't shut a storage out for good. */
const SPARED_MS = 60 * 60_000;
/** A node has three workers, and one must stay free. */
const MAX_HELD = 2;

/** When the request was sent, and pvestatd's last report before it. */
interface Hang {
  readonly node: string;
  readonly at: number;
  readonly uptime: number | undefined;
  /** True once pvestatd was seen to hang too. Only then does its next report prove that the request has ended. */
  hasStalled?: true;
}

type InTurn = (storage: string, request: string, ask: () => Promise<ApiResponse>) => Promise<ApiResponse>;

interface Turn {
  users: number;
  /** Resolves to the function that ends the turn. */
  readonly begun: Promise<() => void>;
}

/** By node and storage. */
const hungStorages = new WeakMap<Session, Map<string, Hang>>();
/** A report's questions run side by side, and each would take a worker before the first is known to hang. */
const reportTurns = new WeakMap<Session, InTurn>();

export class StillHangs extends ApiError {
  constructor(message = "A storage that hung was not asked again, because the node's pvestatd has not reported since.") {
    super('timeout', message, { hint: "Each request for it would hold one of the node's three API workers.", isUnsent: true });
  }
}

/**
 * Returns the same reader, except that it doesn't repeat a request for a storage that still hangs. It adds no request. A report looks
 * several times by itself, so it needs proof that a hang is over, and spares the disks in the same way.
 */
export function sparingStorages(session: Session, get: Get): Get {
  const { isUnhurried } = session;
  const hung = hungStorages.get(session) ?? new Map<string, Hang>();
  hungStorages.set(session, hung);
  const inTurn = reportTurns.get(session) ?? createTurns();
  reportTurns.set(session, inTurn);
  let resources: ApiResponse | undefined;

  function mayHoldWorker(hang: Hang, row: NodeRow | undefined): boolean {
    if (session.now() - hang.at >= SPARED_MS) return false;
    if (!isStalledSince(hang, row)) return isUnhurried && hang.hasStalled !== true;
    if ((resources?.at ?? 0) - hang.at > 2_000 * ROUND_S) hang.hasStalled = true;
    return true;
  }

  async function unlessHung(node: string, key: string, request: () => Promise<ApiResponse>): Promise<ApiResponse> {
    const row = rowsOf(resources?.data).find((one) => one['type'] === 'node' && one['node'] === node);
    const held = [...hung].filter(([, hang]) => hang.node === node && mayHoldWorker(hang, row)).map(([name]) => name);
    if (isUnhurried && (held.includes(key) || held.length >= MAX_HELD))
      throw new StillHangs('It was not asked again, because an earlier request may still hang.');
    if (held.includes(key)) throw new StillHangs();
    hung.delete(key);
    const at = session.now();
    return request().catch((thrown: unknown) => {
      const error = toApiError(thrown);
      const mayStillRun = !error.isUnsent && (isHang(error) || error.kind === 'cancelled');
      if (mayStillRun && (isUnhurried || session.now() - at >= HUNG_MS))
        hung.set(key, { node, at, uptime: numberOf(row?.['uptime']) });
      throw thrown;
    });
  }

  return async (path, params, query, options) => {
    const isOfStorage = path.startsWith('/nodes/{node}/storage') && !path.endsWith('/rrddata');
    const isOfDisks = isUnhurried && path.startsWith('/nodes/{node}/disks/');
    if (!isOfStorage && !isOfDisks) {
      const response = await get(path, params, query, options);
      if (path === '/cluster/resources') resources = response;
      return response;
    }
    const { node, storage = '' }: Params = params;
    const key = isOfDisks ? `${node} disks` : `${node}/${storage}`;
    const ask = (): Promise<ApiResponse> => unlessHung(String(node), key, () => get(path, params, query, options));
    return isUnhurried && isOfStorage ? inTurn(key, JSON.stringify([path, params, query]), ask) : ask();
  };
}

/** Each storage takes one request at a time. Equal requests share a turn, in which the session sends one for all of them. */
function createTurns(): InTurn {
  const queues = new Map<string, LimitFunction>();
  const turns = new Map<string, Turn>();
  return async (storage, request, ask) => {
    const queue = queues.get(storage) ?? pLimit(1);
    queues.set(storage, queue);
    const turn = turns.get(request) ?? { users: 0, begun: new Promise((begin) => void queue(() => new Promise<void>(begin))) };
    turns.set(request, turn);
    turn.users += 1;
    const end = await turn.begun;
    return ask().finally(() => {
      turn.users -= 1;
      if (turn.users > 0) return;
      turns.delete(request);
      end();
    });
  };
}

function isStalledSince(hang: Hang, node: NodeRow = {}): boolean {
  // This is the status after five minutes without a report.
  if (node['status'] === 'unknown') return true;
  const uptime = numberOf(node['uptime']);
  return uptime !== undefined && hang.uptime !== undefined && Math.abs(uptime - hang.uptime) < ROUND_S;
}
