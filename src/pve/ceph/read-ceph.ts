import { attempt } from '../../api/attempt.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError, endsCall, toApiError } from '../../api/errors.ts';
import { boolOf, rowsOf, textOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';
import { isCephTimeout } from '../api/http-error.ts';
import {
  type CephDaemon,
  type CephOsdTree,
  type CephPool,
  type CephStatus,
  type CephVersion,
  parseCephDaemons,
  parseCephFlags,
  parseCephOsds,
  parseCephPools,
  parseCephStatus,
  parseCephVersions,
} from '../ceph-map/parse-ceph.ts';
import { type Inventory, onlineNodes } from '../inventory/inventory.ts';

/** Maximum number of nodes to try when looking for one with Ceph. */
const MAX_NODES_TRIED = 6;
/** Give up after this many unresponsive nodes, because Ceph itself is probably hanging. */
const MAX_SILENT_NODES = 2;

/** `absent` means that Ceph is not set up on any of the queried nodes. */
export type CephReading<T> = { readonly state: 'present'; readonly data: T; readonly notes: readonly string[] } | CephAbsent;

export interface CephAbsent {
  readonly state: 'absent';
  /** The API's own words, such as `binary not installed: /usr/bin/ceph-mon`. */
  readonly reason: string | undefined;
  /** Nodes that reported not having Ceph; empty if only the entry node was queried. */
  readonly asked: readonly string[];
}

/** The error for a Ceph that two attempts couldn't reach, from different nodes if there are several. */
export class CephSilent extends ApiError {
  /** The monitors in Ceph's configuration. */
  readonly monitors: readonly CephDaemon[];

  constructor(monitors: readonly CephDaemon[]) {
    const names = monitors.map(({ name }) => name).join(', ');
    super('upstream', `Ceph doesn't answer: its monitors (${names}) have probably lost their quorum.`);
    this.monitors = monitors;
  }
}

/**
 * Reads Ceph's health and usage from the entry node, falling back to the first online node that has Ceph.
 *
 * Source: GET /cluster/ceph/status, /nodes/{node}/ceph/status (Sys.Audit or Datastore.Audit on /).
 */
export async function readCephStatus(call: Call, online: readonly string[]): Promise<CephReading<CephStatus>> {
  const readOn = async (node: string) => parseCephStatus((await call.get('/nodes/{node}/ceph/status', { node })).data);
  const retryAfterTimeout = async (error: ApiError) => {
    const node = await findNodeThatReachesCeph(call, online, error);
    return firstWithCeph(call, [node], readOn);
  };
  try {
    return { state: 'present', data: parseCephStatus((await call.get('/cluster/ceph/status', {})).data), notes: [] };
  } catch (thrown) {
    const error = toApiError(thrown);
    if (isCephTimeout(error)) return retryAfterTimeout(error);
    if (!isAbsent(error)) throw error;
  }
  // The entry node has no Ceph, but another node may.
  try {
    return await firstWithCeph(call, online, readOn);
  } catch (thrown) {
    const error = toApiError(thrown);
    if (isCephTimeout(error)) return retryAfterTimeout(error);
    throw thrown;
  }
}

/**
 * After a timeout, returns a node that can reach Ceph's monitors, or throws. The timeout may have been a slow moment or the
 * entry node's own fault, so that node is tried last.
 *
 * Source: GET /cluster/status, /nodes/{node}/ceph/mon.
 */
const findNodeThatReachesCeph = oncePerCall(async (call: Call, online: readonly string[], timeout: ApiError): Promise<string> => {
  const members = await attempt({}, () => call.get('/cluster/status', {}));
  const entryNode = textOf(rowsOf(members.data?.data).find(({ local }) => boolOf(local) === true)?.['name']);
  const nodes = [...online.filter((node) => node !== entryNode), ...online.filter((node) => node === entryNode)];
  const { data: monitorList } = await attempt({}, () =>
    firstWithCeph(call, nodes, async (node) => {
      const { data } = await call.get('/nodes/{node}/ceph/mon', { node });
      return { node, monitors: parseCephDaemons('mon', data) };
    }),
  );
  // Without monitors to examine, as with an external Ceph, all that is known is the original timeout.
  if (monitorList?.state !== 'present' || monitorList.data.monitors.length === 0) throw timeout;
  const { node, monitors } = monitorList.data;
  // A node lists the monitors even if they have no quorum, but then without their state.
  if (monitors.every(({ state }) => state === 'unknown')) throw new CephSilent(monitors);
  return node;
});

/** Reads the whole OSD tree from any node with Ceph. Source: GET /nodes/{node}/ceph/osd. */
export function readCephOsds(call: Call, online: readonly string[]): Promise<CephReading<CephOsdTree>> {
  return firstWithCeph(call, online, async (node) => parseCephOsds((await call.get('/nodes/{node}/ceph/osd', { node })).data));
}

/** Reads the pools and their usage. Source: GET /nodes/{node}/ceph/pool. */
export function readCephPools(call: Call, online: readonly string[]): Promise<CephReading<readonly CephPool[]>> {
  return firstWithCeph(call, online, async (node) => parseCephPools((await call.get('/nodes/{node}/ceph/pool', { node })).data));
}

/** Reads the active flags, such as `noout`. Source: GET /cluster/ceph/flags (Sys.Audit on /). */
export async function readCephFlags(call: Call): Promise<readonly string[]> {
  return parseCephFlags((await call.get('/cluster/ceph/flags', {})).data);
}

/** Source: GET /cluster/ceph/metadata. With `scope=versions` it would have only the nodes' packages, and no daemon. */
export async function readCephVersions(call: Call): Promise<readonly CephVersion[]> {
  return parseCephVersions((await call.get('/cluster/ceph/metadata', {})).data);
}

/**
 * Returns the online nodes, monitor hosts first because they are sure to have Ceph. Monitors are usually named after their hosts.
 */
export function likelyNodes(monitors: readonly string[], inventory: Inventory): readonly string[] {
  const online = onlineNodes(inventory);
  return [...online.filter((n) => monitors.includes(n)), ...online.filter((n) => !monitors.includes(n))];
}

function isAbsent(error: ApiError): boolean {
  return error.kind === 'not-configured';
}

/**
 * Tries each node in turn until one returns the data, noting any that don't respond. If no node succeeds, throws the first error,
 * unless every node reported that it doesn't have Ceph.
 */
export async function firstWithCeph<T>(
  call: Call,
  nodes: readonly string[],
  read: (node: string) => Promise<T>,
): Promise<CephReading<T>> {
  const nodesWithoutCeph: string[] = [];
  const silentNodes: string[] = [];
  let firstError: ApiError | undefined;
  let whyAbsent: string | undefined;
  for (const node of nodes.slice(0, MAX_NODES_TRIED)) {
    // Try the first node even if time is up, because its response may be cached.
    if (node !== nodes[0] && call.remaining() <= 0) {
      firstError ??= new ApiError('timeout', `Time ran out before ${node} and the remaining nodes could be checked for Ceph.`);
      break;
    }
    try {
      const data = await read(node);
      return { state: 'present', data, notes: silentNodes.map((name) => `${name} did not respond; read from ${node}.`) };
    } catch (thrown) {
      const error = toApiError(thrown);
      const isSameOnEveryNode = endsCall(error) || error.kind === 'forbidden';
      if (isSameOnEveryNode) throw error;
      if (isAbsent(error)) {
        nodesWithoutCeph.push(node);
        whyAbsent = error.reason;
      } else {
        silentNodes.push(node);
        firstError ??= error;
        if (silentNodes.length >= MAX_SILENT_NODES) break;
      }
    }
  }
  if (firstError !== undefined) throw firstError;
  return { state: 'absent', reason: whyAbsent, asked: nodesWithoutCeph };
}
