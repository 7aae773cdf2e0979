/**
 * Records the requests that may hold one of a server's workers, so that other processes know of them. Each has a small file from
 * before it is sent until it is answered. Without a usable folder, only this process knows.
 *
 * Limit: other machines don't see these files. So on the second day of a hang, a report on one and an assistant on another can
 * take a node's last worker.
 */
import { createHash, randomBytes } from 'node:crypto';
import {
  accessSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../util/time/clock.ts';
import { commaList, numberOf, type Raw, rawOf } from '../lenient.ts';

export interface RecordedRequest {
  /** The name of its file, which also identifies the request. */
  readonly name: string;
  /** Hashes of the server's URLs and certificates. */
  readonly urls: readonly string[];
  readonly certificates: readonly string[];
  /** `left`: nobody is listening for its answer any more. `failed`: the server didn't answer it. */
  readonly state: 'awaited' | 'left' | 'failed';
  /** In epoch milliseconds; 0 if its file is damaged. */
  readonly sentAt: number;
  /** What its sender has recorded about it; empty if its file is damaged. */
  readonly detail: Raw;
}

export type Outcome = 'answered' | 'left' | 'failed';

/** A request that this process has recorded. Ending it as `answered` deletes the record; other outcomes become its state. */
export interface OwnRequest {
  readonly name: string;
  end(outcome: Outcome): void;
}

export interface RequestFiles {
  /** True if there should be a folder, but it can't be used. */
  readonly lacksFolder: boolean;
  /** The requests to all servers of the product. */
  list(): readonly RecordedRequest[];
  /** Whether it was sent to this server, by whichever token or URL. */
  isOfServer(request: RecordedRequest): boolean;
  add(detail: Raw, sentAt: number): OwnRequest;
  /** Adds to the detail of a request that is no longer awaited. */
  amend(request: RecordedRequest, detail: Raw): void;
  /** Deletes the record. The file of a request to another URL stays, because two servers can share a certificate. */
  remove(request: RecordedRequest): void;
  /** Undefined if the file couldn't be written. */
  fileOf(name: string): string | undefined;
}

/** What a process knows without reading files. It must last as long as the connection. */
export interface RequestMemory {
  /** The requests whose files couldn't be written, by name. */
  readonly unwritten: Map<string, RecordedRequest>;
  /** The requests that this process is waiting for, by name. */
  readonly awaited: Map<string, RecordedRequest>;
}

interface Server {
  readonly stateFolder: string | undefined;
  /** Keeps the files of different products apart. */
  readonly prefix: string;
  readonly urls: readonly string[];
  readonly fingerprints: readonly string[];
}

/**
 * A waiting process rewrites its file this often, as a heartbeat. A process id could be reused, and fails between
 * containers.
 */
const RENEW_MS = 1_000;
const DEAD_AFTER_MS = 5_000;

export function createRequestMemory(): RequestMemory {
  return { unwritten: new Map(), awaited: new Map() };
}

export function openRequestFiles(
  { stateFolder, prefix, urls, fingerprints }: Server,
  { unwritten, awaited }: RequestMemory,
  clock: Clock,
): RequestFiles {
  const folder = stateFolder !== undefined && ifPossible(() => ensurePrivateFolder(stateFolder)) ? stateFolder : undefined;
  const server = { urls: urls.map(hashOf), certificates: fingerprints.map(hashOf) };
  const pathOf = (name: string): string | undefined =>
    folder === undefined || unwritten.has(name) ? undefined : join(folder, name);
  const hasSameUrl = (request: RecordedRequest): boolean => request.urls.some((url) => server.urls.includes(url));

  function list(): readonly RecordedRequest[] {
    const names = folder === undefined ? [] : (ifPossible(() => readdirSync(folder)) ?? []);
    const written = names.flatMap((name) => (name.startsWith(`${prefix}-`) ? (ifPossible(() => read(name)) ?? []) : []));
    return [...unwritten.values(), ...written];
  }

  function read(name: string): RecordedRequest | undefined {
    if (folder === undefined || unwritten.has(name)) return undefined;
    const request = awaited.get(name) ?? readRequestFile(folder, name, clock);
    // A damaged file may be about any server, so assume that it is about this one.
    const isDamaged = request?.sentAt === 0;
    return isDamaged ? { ...request, ...server } : request;
  }

  function add(detail: Raw, sentAt: number): OwnRequest {
    const name = `${prefix}-request-${randomBytes(4).toString('hex')}.json`;
    const request: RecordedRequest = { ...server, name, detail, state: 'awaited', sentAt };
    if (!write(request, 'wx')) unwritten.set(name, request);
    awaited.set(name, request);
    let cancelRenewal = clock.after(RENEW_MS, renew, { inBackground: true });
    function renew(): void {
      update(request);
      cancelRenewal = clock.after(RENEW_MS, renew, { inBackground: true });
    }
    return {
      name,
      end(outcome) {
        cancelRenewal();
        awaited.delete(name);
        if (outcome === 'answered') remove(request);
        else update({ ...request, state: outcome });
      },
    };
  }

  /** Rewrites the record. The flag `r+` doesn't recreate a file that the user has deleted. */
  function update(request: RecordedRequest): void {
    if (unwritten.has(request.name)) unwritten.set(request.name, request);
    else write(request, 'r+');
  }

  /** Creates (`wx`) or overwrites (`r+`) the request's file, and returns whether that worked. */
  function write({ detail, name, urls, certificates, state, sentAt }: RecordedRequest, flag: 'wx' | 'r+'): boolean {
    const file = pathOf(name);
    if (file === undefined) return false;
    const isWritten = ifPossible(() => {
      // The spaces cover the end of an earlier, longer text.
      const length = flag === 'wx' ? 0 : statSync(file).size;
      writeFileSync(file, JSON.stringify({ ...detail, name, urls, certificates, state, sentAt }).padEnd(length), {
        flag,
        mode: 0o600,
      });
      // Set the modification time explicitly, because a network file system would use its server's clock.
      ifPossible(() => utimesSync(file, clock.now() / 1000, clock.now() / 1000));
      return true;
    });
    return isWritten === true;
  }

  function remove(request: RecordedRequest): void {
    unwritten.delete(request.name);
    const file = pathOf(request.name);
    if (file !== undefined && hasSameUrl(request)) ifPossible(() => rmSync(file));
  }

  return {
    lacksFolder: folder !== stateFolder,
    list,
    isOfServer: (request) => hasSameUrl(request) || request.certificates.some((hash) => server.certificates.includes(hash)),
    add,
    amend: (request, detail) => update({ ...request, detail: { ...request.detail, ...detail } }),
    remove,
    fileOf: pathOf,
  };
}

/** Undefined if that is not a request's file. */
export function readRequestFile(folder: string, name: string, clock: Clock): RecordedRequest | undefined {
  if (!/^[a-z]+-request-[0-9a-f]+\.json$/.test(name)) return undefined;
  const file = join(folder, name);
  const stats = lstatSync(file, { throwIfNoEntry: false });
  if (stats === undefined || !stats.isFile()) return undefined;
  const hasHeartbeat = Math.abs(clock.now() - stats.mtimeMs) < DEAD_AFTER_MS;
  const raw = rawOf(ifPossible(() => JSON.parse(readFileSync(file, 'utf8'))));
  const identity = { name, urls: commaList(raw['urls']), certificates: commaList(raw['certificates']) };
  const sentAt = numberOf(raw['sentAt']);
  // The file is being written, or is damaged.
  if (sentAt === undefined) return { ...identity, detail: {}, state: hasHeartbeat ? 'awaited' : 'failed', sentAt: 0 };
  const isAwaited = raw['state'] === 'awaited' && hasHeartbeat;
  const endState = raw['state'] === 'failed' ? 'failed' : 'left';
  return { ...identity, detail: raw, state: isAwaited ? 'awaited' : endState, sentAt };
}

/** Shortens the home folder in a path to `~`, because a caller over HTTP needn't learn the user's name. */
export function shownPath(path: string | undefined): string | undefined {
  return path?.replace(/^.*(?=[/\\]\.local[/\\]state[/\\])/, '~');
}

/**
 * Creates the folder if necessary, and returns whether only this user can write to it. Anyone else who could would be able
 * to block requests to a server, or to lift a block.
 */
function ensurePrivateFolder(folder: string): boolean {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  accessSync(folder, constants.R_OK | constants.W_OK);
  const { uid, mode } = statSync(folder);
  const isWritableByOthers = (mode & 0o022) !== 0;
  return process.getuid === undefined || (uid === process.getuid() && !isWritableByOthers);
}

/**
 * Returns undefined if the action throws. The folder may be read-only or full, and other processes delete files at any time.
 * Each caller has a fallback.
 */
function ifPossible<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
