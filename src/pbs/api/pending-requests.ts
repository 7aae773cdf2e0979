/**
 * Records the requests that may hold one of a server's workers, so that other processes know of them. Each has a small file from
 * before it is sent until it is answered. Without a usable folder, only this process knows.
 */
import { createHash, randomBytes } from 'node:crypto';
import { accessSync, constants, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commaList, numberOf, rawOf } from '../../api/lenient.ts';
import { perServer, type UnguardedCall } from './server-call.ts';

export interface PendingRequest {
  readonly name: string;
  /** The datastores that it opens; none if its file is damaged. */
  readonly stores: readonly string[];
  /** Hashes of the server's URLs and certificates. */
  readonly urls: readonly string[];
  readonly certificates: readonly string[];
  /** `left`: its process has ended or was killed. `failed`: it timed out, or its connection broke. */
  readonly state: 'awaited' | 'left' | 'failed';
  /** In epoch milliseconds. */
  readonly sentAt: number;
}

export type Outcome = 'answered' | 'left' | 'failed';

export interface OwnRequest {
  readonly name: string;
  end(outcome: Outcome): void;
}

export interface PendingRequests {
  /** True if there should be a folder, but it can't be used. */
  readonly lacksFolder: boolean;
  /** Those to this server, by whichever token or URL. */
  list(): readonly PendingRequest[];
  add(stores: readonly string[]): OwnRequest;
  /** Leaves those to another URL, because two servers can share a certificate. */
  remove(request: PendingRequest): void;
  /** Undefined if it couldn't be written. */
  fileOf(name: string): string | undefined;
}

/** A waiting process renews its file. Unlike a process id, that can't be reused, and works between containers. */
const RENEW_MS = 1_000;
const DEAD_AFTER_MS = 5_000;
const FILE_NAME = /^pbs-request-[0-9a-f]+\.json$/;

const unwrittenOn = perServer(() => new Map<string, PendingRequest>());

export function openPendingRequests(call: UnguardedCall, fingerprints: readonly string[]): PendingRequests {
  const { address, stateFolder } = call.session;
  const folder = stateFolder !== undefined && ifPossible(() => isPrivateFolder(stateFolder)) ? stateFolder : undefined;
  const server = { urls: address.urls.map(hashOf), certificates: fingerprints.map(hashOf) };
  const unwritten = unwrittenOn(call);
  const fileOf = (name: string): string | undefined =>
    folder === undefined || unwritten.has(name) ? undefined : join(folder, name);
  const hasSameUrl = ({ urls }: PendingRequest): boolean => urls.some((url) => server.urls.includes(url));

  function list(): readonly PendingRequest[] {
    const names = folder === undefined ? [] : (ifPossible(() => readdirSync(folder)) ?? []);
    const written = names.flatMap((name) => (FILE_NAME.test(name) ? (ifPossible(() => read(name)) ?? []) : []));
    const own = written.filter((one) => hasSameUrl(one) || one.certificates.some((hash) => server.certificates.includes(hash)));
    return [...unwritten.values(), ...own];
  }

  function read(name: string): PendingRequest | undefined {
    const file = fileOf(name);
    if (file === undefined) return undefined;
    const stats = lstatSync(file);
    if (!stats.isFile()) return undefined;
    const isRenewed = Math.abs(Date.now() - stats.mtimeMs) < DEAD_AFTER_MS;
    const raw = rawOf(ifPossible(() => JSON.parse(readFileSync(file, 'utf8'))));
    const sentAt = numberOf(raw['sentAt']);
    // It is being written, or is damaged and may be about any server.
    if (sentAt === undefined) return { ...server, name, stores: [], state: isRenewed ? 'awaited' : 'failed', sentAt: 0 };
    const isAwaited = raw['state'] === 'awaited' && isRenewed;
    const ended = raw['state'] === 'failed' ? 'failed' : 'left';
    return {
      name,
      urls: commaList(raw['urls']),
      certificates: commaList(raw['certificates']),
      stores: commaList(raw['stores']),
      state: isAwaited ? 'awaited' : ended,
      sentAt,
    };
  }

  function add(stores: readonly string[]): OwnRequest {
    const [name, sentAt] = [`pbs-request-${randomBytes(4).toString('hex')}.json`, call.now()];
    const record = (state: PendingRequest['state']): PendingRequest => ({ ...server, name, stores, state, sentAt });
    if (!write(record('awaited'), 'wx')) unwritten.set(name, record('awaited'));
    // The flag `r+` doesn't bring back a file that the owner has deleted.
    const update = (state: PendingRequest['state']): unknown =>
      unwritten.has(name) ? unwritten.set(name, record(state)) : write(record(state), 'r+');
    const renewal = setInterval(update, RENEW_MS, 'awaited').unref();
    return {
      name,
      end(outcome) {
        clearInterval(renewal);
        if (outcome === 'answered') remove(record('awaited'));
        else update(outcome);
      },
    };
  }

  function write(request: PendingRequest, flag: 'wx' | 'r+'): boolean {
    const file = fileOf(request.name);
    if (file === undefined) return false;
    const isWritten = ifPossible(() => {
      // The spaces cover the end of an earlier, longer state.
      writeFileSync(file, `${JSON.stringify(request)}    `, { flag, mode: 0o600 });
      return true;
    });
    return isWritten === true;
  }

  function remove(request: PendingRequest): void {
    unwritten.delete(request.name);
    const file = fileOf(request.name);
    if (file !== undefined && hasSameUrl(request)) ifPossible(() => rmSync(file));
  }

  return { lacksFolder: folder !== stateFolder, list, add, remove, fileOf };
}

/** Creates it if need be. Someone else who can write there could shut servers out, or clear a block. */
function isPrivateFolder(folder: string): boolean {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  accessSync(folder, constants.R_OK | constants.W_OK);
  const { uid, mode } = statSync(folder);
  return process.getuid === undefined || (uid === process.getuid() && (mode & 0o022) === 0);
}

/** The folder may be read-only or full, and other processes delete files at any time. Each caller has a fallback. */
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
