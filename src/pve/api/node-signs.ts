/**
 * Reads the warning signs that something hangs on a node, so that a request which would hang too can be held back.
 *
 * The main sign is that pvestatd, the daemon that polls the node's storages and guests, has stopped reporting to the cluster. Say
 * that pve1 gives its uptime as 1,000 s, and the cluster lists it with 910 s. pvestatd's last report is then 90 s old. Up to
 * 30 s is normal, so `isStatdSilent` is true.
 *
 * `read(request, maxAgeMs)` sends a request, or reuses a response up to that age. pvedaemon is the node's API daemon, whose
 * workers a hanging request blocks. `derive` only caches a computation.
 */

import { type ApiError, lacksResponse, toApiError } from '../../api/errors.ts';
import { boolOf, numberOf, type Raw, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import type { GateReader } from '../../api/product.ts';
import type { ApiResponse } from '../../api/response.ts';
import { derive } from '../../util/collections/derive.ts';
import { type CephMap, cephPlaceOf } from '../ceph-map/ceph-map.ts';
import { parseCephPools, parseCephStatus } from '../ceph-map/parse-ceph.ts';
import { stoppagesOf } from '../ceph-map/stoppages.ts';
import { isCephTimeout } from './http-error.ts';
import { isOverdue } from './metrics-age.ts';

/** How long the responses behind a sign are reused: as long as an ordinary call lasts. */
export const MAX_SIGN_AGE_MS = 20_000;
/** pvestatd waits about this many seconds in each round for a shared storage that it can't reach. */
const UNREACHABLE_S = 10;

export interface ListedStorage {
  readonly storage: string;
  readonly type: string | undefined;
  readonly isShared: boolean;
  /** True if the node is online, but the cluster doesn't list the storage as available there. */
  readonly isInactive: boolean;
}

export interface NodeSigns {
  /** When the node's status was read, in epoch milliseconds. */
  readonly at: number | undefined;
  /** In seconds. Undefined if the token can't see it. */
  readonly uptime: number | undefined;
  /** When pvestatd last reported, in epoch milliseconds, if that is known. */
  readonly reportedAt: number | undefined;
  /** True if pvestatd's report is overdue. Undefined if the cluster can't tell. */
  readonly isStatdSilent: boolean | undefined;
  /** The node's storages that the token can see. */
  readonly storages: readonly ListedStorage[];
}

/**
 * Compares the node's live status with what the cluster lists for it. Throws if the node doesn't respond at all.
 *
 * Limit: a token without Sys.Audit can't read the node's uptime. A stuck pvestatd then takes five minutes to notice, and a reboot
 * goes unnoticed.
 */
export async function readNodeSigns(read: GateReader, node: string, maxAgeMs = MAX_SIGN_AGE_MS): Promise<NodeSigns> {
  const [resources, status] = await Promise.all([
    ifReadable(read({ path: '/cluster/resources' }, maxAgeMs)),
    read({ path: '/nodes/{node}/status', params: { node } }, maxAgeMs).catch(throwIfNodeSilent),
  ]);
  const rows = resources === undefined ? [] : derive(resources, nodesAndStorages).filter((row) => row['node'] === node);
  const nodeRow = rows.find(({ type }) => type === 'node') ?? {};
  const isOnline = nodeRow['status'] === 'online';
  const storages = rows.flatMap((row) => parseListedStorage(row, isOnline) ?? []);
  const uptime = numberOf(rawOf(status?.data)['uptime']);
  const listedUptime = numberOf(nodeRow['uptime']);
  const signs = { at: status?.at, uptime, storages, reportedAt: undefined };
  // A node that is `unknown` hasn't reported for five minutes. For one that is offline or not listed, there is no telling.
  if (!isOnline) return { ...signs, isStatdSilent: nodeRow['status'] === 'unknown' ? true : undefined };
  // There aren't two uptimes to compare, but the node is online, so assume that pvestatd reports.
  if (resources === undefined || status === undefined || uptime === undefined || listedUptime === undefined)
    return { ...signs, isStatdSilent: false };
  // The cluster lists the uptime of pvestatd's last report, so its difference from the live uptime is that report's age.
  const reportedAt = status.at - 1000 * (uptime - listedUptime);
  // Each unreachable shared storage slows pvestatd down without stopping it, so allow for that delay.
  const unreachableShares = rows.filter((row) => boolOf(row['shared']) === true && row['status'] !== 'available');
  const expectedDelayS = UNREACHABLE_S * unreachableShares.length;
  const reportAgeS = (resources.at - reportedAt) / 1000;
  return { ...signs, reportedAt, isStatdSilent: isOverdue(reportAgeS - expectedDelayS) };
}

function parseListedStorage(row: Raw, isNodeOnline: boolean): ListedStorage | undefined {
  const storage = textOf(row['storage']);
  if (storage === undefined) return undefined;
  const isShared = boolOf(row['shared']) === true;
  return { storage, type: textOf(row['plugintype']), isShared, isInactive: isNodeOnline && row['status'] !== 'available' };
}

/** Rethrows the error if the whole node or cluster doesn't respond. Any other, such as a missing privilege, is ignored. */
function throwIfNodeSilent(thrown: unknown): undefined {
  const { kind, outage } = toApiError(thrown);
  if (kind === 'unreachable' || outage !== undefined) throw thrown;
}

function nodesAndStorages({ data }: ApiResponse): readonly Raw[] {
  return rowsOf(data).filter(({ type }) => type === 'node' || type === 'storage');
}

/** Whether pvestatd is stopped, in which case its silence is no sign of a hang. Undefined if its state can't be read. */
export async function isStatdStopped(read: GateReader, node: string): Promise<boolean | undefined> {
  const services = await ifReadable(read({ path: '/nodes/{node}/services', params: { node } }, MAX_SIGN_AGE_MS));
  const state = rowsOf(services?.data).find(({ service, name }) => (service ?? name) === 'pvestatd')?.['state'];
  return state === undefined ? undefined : state !== 'running';
}

/** Sends a request that needs a worker of pvedaemon and nothing else. Returns the error if no response came. */
export async function pingDaemon(read: GateReader, node: string, maxAgeMs = 0): Promise<ApiError | undefined> {
  const outcome = await read({ path: '/nodes/{node}/hosts', params: { node } }, maxAgeMs).catch((thrown: unknown) =>
    toApiError(thrown),
  );
  const isSilent = outcome instanceof Error && (lacksResponse(outcome) || outcome.outage !== undefined);
  return isSilent ? outcome : undefined;
}

/** When pvedaemon was last restarted through the API, by our clock and in epoch milliseconds; 0 if no recent task shows that. */
export async function readDaemonRestart(read: GateReader, node: string): Promise<number> {
  const maxAgeMs = 2_000;
  const tasks = await ifReadable(read({ path: '/cluster/tasks' }, maxAgeMs));
  const daemonTasks = rowsOf(tasks?.data).filter(
    (task) => task['node'] === node && task['id'] === 'pvedaemon' && task['status'] === 'OK',
  );
  const restarts = daemonTasks.filter(({ type }) => type === 'srvrestart' || type === 'srvreload');
  const timesByOurClock = restarts.map(({ starttime }) => 1000 * (numberOf(starttime) ?? 0) - (tasks?.clockOffset ?? 0));
  return Math.max(0, ...timesByOurClock);
}

/**
 * Returns the name of the node that we are connected to, which runs the requests that name no node. Empty if it can't be read.
 */
export async function readEntryNode(read: GateReader): Promise<string> {
  const status = await ifReadable(read({ path: '/cluster/status' }, MAX_SIGN_AGE_MS));
  return textOf(rowsOf(status?.data).find(({ local }) => boolOf(local) === true)?.['name']) ?? '';
}

export async function readStorageDefinition(read: GateReader, storage: string): Promise<Raw | undefined> {
  const definitions = await ifReadable(read({ path: '/storage' }, MAX_SIGN_AGE_MS));
  return rowsOf(definitions?.data).find((row) => row['storage'] === storage);
}

/**
 * Says why listing a Ceph storage would hang, or returns undefined if nothing points to that. The storage's own state doesn't
 * show it, because pvestatd asks only Ceph's monitors, and goes on calling the storage active.
 */
export async function whyCephBlocks(
  read: GateReader,
  node: string,
  { storage, type }: ListedStorage,
): Promise<string | undefined> {
  if (type !== 'rbd' && type !== 'cephfs') return undefined;
  const place = cephPlaceOf({ type, ...(await readStorageDefinition(read, storage)) });
  // The storage isn't on this cluster's own Ceph, so that Ceph's status says nothing about it.
  if (place === undefined) return undefined;
  const response = await read({ path: '/cluster/ceph/status' }, MAX_SIGN_AGE_MS).catch((thrown: unknown) => toApiError(thrown));
  if (response instanceof Error)
    return response.kind === 'timeout' || isCephTimeout(response) ? "Ceph's status couldn't be read in time" : undefined;
  const status = parseCephStatus(response.data);
  // A stoppage is a fault that stops reads or writes, such as inactive placement groups in the storage's pool.
  const whyReadsStop = (map: CephMap) => stoppagesOf(map, place).find(({ stopsReads }) => stopsReads)?.why;
  // Read the pools only if the status points to a stoppage, because they can only rule one out.
  if (whyReadsStop({ status }) === undefined) return undefined;
  const poolList = await ifReadable(read({ path: '/nodes/{node}/ceph/pool', params: { node } }, MAX_SIGN_AGE_MS));
  return whyReadsStop({ status, pools: poolList && parseCephPools(rowsOf(poolList.data)) });
}

/**
 * Returns, for each step of a storage's usage history since `at`, whether pvestatd got figures from the storage. `[false, true]`
 * means that the storage was away, and came back. Undefined if there is no history.
 *
 * The request doesn't touch the storage. Times are in epoch milliseconds.
 */
export async function readFiguresSince(
  read: GateReader,
  params: { node: string; storage: string },
  at: number,
  now: number,
): Promise<readonly boolean[] | undefined> {
  const hours = (now - at) / 3_600_000;
  const timeframe = timeframeCovering(hours);
  const path = '/nodes/{node}/storage/{storage}/rrddata';
  const history = await ifReadable(read({ path, params, query: { timeframe } }, MAX_SIGN_AGE_MS));
  const steps = rowsOf(history?.data);
  if (steps.length === 0) return undefined;
  const startByNodeClock = at + (history?.clockOffset ?? 0);
  const laterSteps = steps.filter(({ time }) => 1000 * (numberOf(time) ?? 0) >= startByNodeClock);
  return laterSteps.map(({ total }) => numberOf(total) !== undefined);
}

function timeframeCovering(hours: number): 'hour' | 'day' | 'week' {
  if (hours < 1) return 'hour';
  return hours < 24 ? 'day' : 'week';
}

/**
 * Returns undefined if the read fails. That is safe, because a node's slots are limited with or without the warning signs, and
 * the readers of that data report the failure.
 */
export function ifReadable<T>(reading: Promise<T>): Promise<T | undefined> {
  return reading.catch((thrown: unknown) => {
    if (toApiError(thrown).kind === 'cancelled') throw thrown;
    return undefined;
  });
}
