/**
 * Lists, by node, the requests that may be holding an API worker: see limiter.ts. The records are files in the state folder,
 * so they cover all tokens and all of this user's processes.
 */
import type { ConnectionSettings } from '../../config/settings.ts';
import type { Clock } from '../../util/time/clock.ts';
import { numberOf, type Raw, textOf } from '../lenient.ts';
import {
  createRequestMemory,
  type OwnRequest,
  openRequestFiles,
  type RecordedRequest,
  type RequestFiles,
} from './request-files.ts';

/** Two readings of a node's uptime put its boot at most this far apart, in milliseconds. */
const SAME_BOOT_MS = 3_000;
/** The folder is checked again after this long, because its owner may have deleted or repaired it. */
const REOPEN_MS = 1_000;

export interface NodeLedger extends Pick<RequestFiles, 'amend' | 'remove' | 'fileOf'> {
  /** Pending and lost requests, the oldest first. */
  list(node: string): readonly RecordedRequest[];
  /** Returns the names of the nodes with a matching request. These can include nodes of other clusters. */
  nodesWith(isWanted: (request: RecordedRequest) => boolean): readonly string[];
  add(node: string, detail: Raw): OwnRequest;
  /** Records a node's boot time. With its name, that identifies the node in requests that were sent through another URL. */
  noteBoot(node: string, bootedAt: number): void;
  /** Whether `noteBoot` is needed to tell if a recorded request went to this node or to a namesake in another cluster. */
  needsBoot(node: string): boolean;
}

/** Whether nobody is listening for the request's answer, although the node may still be working on it. */
export function isLost({ state }: RecordedRequest): boolean {
  return state !== 'awaited';
}

/** Whether the node itself times the request out. */
export function isBounded({ detail }: RecordedRequest): boolean {
  return detail['isBounded'] === true;
}

export function createNodeLedger(
  { stateFolder, urls, tls }: Pick<ConnectionSettings, 'stateFolder' | 'urls' | 'tls'>,
  clock: Clock,
): NodeLedger {
  const server = { stateFolder, prefix: 'node', urls, fingerprints: tls.fingerprints };
  const memory = createRequestMemory();
  const bootTimes = new Map<string, number>();
  /** The names of the removed requests. `list` filters these out, because the file of a request to another URL isn't deleted. */
  const ended = new Set<string>();
  let opened: { readonly files: RequestFiles; readonly at: number } | undefined;

  function files(): RequestFiles {
    const at = clock.elapsed();
    if (opened === undefined || at - opened.at > REOPEN_MS) opened = { files: openRequestFiles(server, memory, clock), at };
    return opened.files;
  }

  /**
   * Whether the request went to this node, and not to a namesake in another cluster. Either the server's address or the
   * node's boot time must match.
   */
  function wasSentTo(node: string, request: RecordedRequest): boolean {
    if (request.detail['node'] !== node) return false;
    if (files().isOfServer(request)) return true;
    const [knownBoot, recordedBoot] = [bootTimes.get(node), numberOf(request.detail['bootedAt'])];
    // A bounded request can be sent before its node's boot time is read, and then counts for every node of that name.
    // Limit: nodes of the same name in two clusters share their slots for such requests, until the sender has read the boot time.
    if (recordedBoot === undefined) return isBounded(request);
    return knownBoot !== undefined && Math.abs(knownBoot - recordedBoot) <= SAME_BOOT_MS;
  }

  function remove(request: RecordedRequest): void {
    ended.add(request.name);
    files().remove(request);
  }

  return {
    list(node) {
      const all = files().list();
      const nodeRequests = all.filter((request) => wasSentTo(node, request));
      // The node ends a bounded request by itself, even if its process was killed.
      nodeRequests.filter(isBounded).filter(isLost).forEach(remove);
      return nodeRequests.filter(({ name }) => !ended.has(name)).sort((a, b) => a.sentAt - b.sentAt);
    },
    nodesWith(isWanted) {
      const wanted = files().list().filter(isWanted);
      return wanted.flatMap(({ detail }) => textOf(detail['node']) ?? []);
    },
    add: (node, detail) => files().add({ ...detail, node, bootedAt: bootTimes.get(node) }, clock.now()),
    needsBoot: (node) =>
      !bootTimes.has(node) &&
      files()
        .list()
        .some((request) => request.detail['node'] === node && !wasSentTo(node, request)),
    noteBoot: (node, bootedAt) => void bootTimes.set(node, bootedAt),
    amend: (request, detail) => files().amend(request, detail),
    remove,
    fileOf: (name) => files().fileOf(name),
  };
}
