/** What happens to a request when a datastore's file system doesn't respond. */
import type { Manner, ServerDatastore, ServerGroup, ServerWorld } from './types.ts';

/** Where a handler waits: on one of the server's few workers, or on a thread of its own. */
export type Thread = 'worker' | 'own';

/** Thrown by a handler that would wait for ever. */
export class Hang extends Error {
  readonly thread: Thread;
  constructor(thread: Thread) {
    super('the file system does not respond');
    this.thread = thread;
  }
}

export interface Access {
  /** `name` looks a name up, `space` asks for the free space, and the others open something that exists. */
  readonly kind: 'name' | 'space' | 'directory' | 'file';
  /** A namespace, or a group in one. */
  readonly path: string;
}

const BLOCKED: Readonly<Record<NonNullable<Manner['on']>, readonly Access['kind'][]>> = {
  everything: ['name', 'space', 'directory', 'file'],
  open: ['directory', 'file'],
  files: ['file'],
};

export function groupPath(namespace: string, { type, id }: ServerGroup): string {
  return namespace === '' ? `${type}/${id}` : `${namespace}/${type}/${id}`;
}

/** Does one request's work on the file system. */
export function touch(store: ServerDatastore, thread: Thread, accesses: readonly Access[]): void {
  if (store.trouble !== 'hangs') return;
  const { manner = {} } = store;
  const { on = 'everything', only, after = 0 } = manner;
  if (after > 0) {
    manner.after = after - 1;
    return;
  }
  const isInPart = (path: string): boolean => only === undefined || `${path}/`.startsWith(`${only}/`);
  if (!accesses.some(({ kind, path }) => BLOCKED[on].includes(kind) && isInPart(path))) return;
  store.stuck = (store.stuck ?? 0) + 1;
  throw new Hang(thread);
}

/** Every handler that opens a datastore begins with this. Returns why the server can't open it, if it can't. */
export function load(world: ServerWorld, store: ServerDatastore, thread: Thread): string | undefined {
  const { name, trouble, maintenance } = store;
  if (world.isLocked === true) return 'Unable to acquire lock "/etc/proxmox-backup/.datastore.lck" - Interrupted system call';
  if (maintenance?.startsWith('offline')) return `datastore '${name}' is unavailable: offline maintenance mode`;
  if (trouble === 'unplugged') return `datastore '${name}' is not mounted`;
  if (trouble === 'gone')
    return `unable to open chunk store at "/mnt/datastore/${name}/.chunks" - No such file or directory (os error 2)`;
  if (trouble === 'hangs' && store.isUnloaded === true) {
    world.isLocked = true;
    throw new Hang(thread);
  }
  store.isUnloaded = false;
  return undefined;
}

/** The requests that hang come to an end when their file system returns. */
export function releaseThreads(world: ServerWorld): void {
  for (const store of world.datastores) if (store.trouble !== 'hangs') store.stuck = 0;
  if (world.datastores.some(({ trouble }) => trouble === 'hangs')) return;
  world.blockedWorkers = 0;
  world.isLocked = false;
}
