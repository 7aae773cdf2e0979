/**
 * Works out what a token can see on a backup server. The server filters its lists silently, so an empty list proves nothing
 * without this.
 */

import { attempt } from '../../api/attempt.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError } from '../../api/errors.ts';
import { boolOf, listOf, rawOf, textOf } from '../../api/lenient.ts';
import { hiddenGaps, omissionGaps } from '../../api/make-gaps.ts';
import { type Gaps, NO_GAPS } from '../../api/reading.ts';
import { userOf } from '../../util/words/user-id.ts';
import type { Privilege } from './endpoints.ts';
import type { ServerCall } from './server-call.ts';

/** Maps each privilege held on a path to whether it propagates. */
type HeldPrivileges = ReadonlyMap<string, boolean>;

export type AclEntry = Readonly<Awaited<ReturnType<typeof readOwnAcl>>[number]>;

export interface Rights {
  /** The paths on which the token has any privilege. */
  readonly granted: ReadonlyMap<string, HeldPrivileges>;
  /** The ACL's entries for the token and its user; undefined if the token can't read the ACL. */
  readonly ownAcl: readonly AclEntry[] | undefined;
  has(privilege: Privilege, path: string): boolean;
  /**
   * Says what is missing from a list of the objects at and below `path`. It is complete only if that is certain.
   *
   * @param what names the objects in the answer, such as `tape jobs`
   */
  canSeeAll(what: string, privilege: Privilege, path: string): Gaps;
}

export const readRights = oncePerCall(async (call: ServerCall): Promise<Rights> => {
  const { data } = await call.get('/access/permissions', {});
  const granted = new Map(
    Object.entries(rawOf(data)).map(([path, held]): [string, HeldPrivileges] => [
      path,
      new Map(Object.entries(rawOf(held)).map(([privilege, propagates]) => [privilege, boolOf(propagates) === true])),
    ]),
  );
  const seesAcl = rightsFrom(granted, []).has('Sys.Audit', '/access/acl');
  return rightsFrom(granted, seesAcl ? (await attempt({}, () => readOwnAcl(call))).data : undefined);
});

async function readOwnAcl(call: ServerCall) {
  const { identity } = call.session;
  const tokenAndUser = [identity, userOf(identity)];
  const entries = listOf((await call.get('/access/acl', {})).data, 'the ACL');
  return entries.flatMap((entry) => {
    const [path, role = '', holder = ''] = ['path', 'roleid', 'ugid'].map((key) => textOf(entry[key]));
    if (path === undefined || !tokenAndUser.includes(holder)) return [];
    return {
      path,
      role,
      /** A user or a token. */
      holder,
    };
  });
}

/**
 * Combines the token's effective permissions with its ACL entries. The permissions omit a path on which the token has
 * nothing, so by them alone, it would seem to inherit from its parent. Such a path is denied if the ACL has an entry for it,
 * such as NoAccess.
 */
export function rightsFrom(granted: ReadonlyMap<string, HeldPrivileges>, ownAcl: Rights['ownAcl']): Rights {
  const deniedPaths = new Set(ownAcl?.map(({ path }) => path).filter((path) => !granted.has(path)));

  /** Whether the privilege propagates from this path or from one above it. */
  function inherits(privilege: Privilege, path: string): boolean {
    for (const ancestor of pathAndAncestors(path)) {
      if (deniedPaths.has(ancestor)) return false;
      const held = granted.get(ancestor);
      // The nearest path on which anything propagates decides, and replaces all above it.
      const propagatesAnything = held !== undefined && [...held.values()].includes(true);
      if (propagatesAnything) return held.get(privilege) === true;
    }
    return false;
  }
  const has = (privilege: Privilege, path: string): boolean => granted.get(path)?.has(privilege) ?? inherits(privilege, path);

  /** Returns the highest paths, at or below `path`, where the token lacks the privilege or it doesn't propagate. */
  function findLackingPaths(privilege: Privilege, path: string): readonly string[] {
    if (!inherits(privilege, path)) return [path];
    const isFullyGranted = (subpath: string): boolean => has(privilege, subpath) && inherits(privilege, subpath);
    const lacking = [...granted.keys(), ...deniedPaths].filter((subpath) => isBelow(subpath, path) && !isFullyGranted(subpath));
    return lacking.filter((subpath) => !lacking.some((ancestor) => isBelow(subpath, ancestor)));
  }

  function canSeeAll(what: string, privilege: Privilege, path: string): Gaps {
    const lacking = findLackingPaths(privilege, path);
    if (lacking.length > 0) return hiddenGaps(lacking.map((lackingPath) => ({ what, privilege, path: lackingPath })));
    return ownAcl === undefined ? ACL_UNKNOWN : NO_GAPS;
  }
  return { granted, ownAcl, has, canSeeAll };
}

const ACL_UNKNOWN = omissionGaps({
  cause: 'unsure',
  why: 'its ACL could not be read, so a NoAccess entry may hide more from this token',
});

/** The error for a request that isn't sent, because the token can't open the datastores at `path`. */
export function needsAudit(path: string): ApiError {
  return new ApiError('forbidden', 'This token is not permitted to read that.', {
    needs: { privilege: 'Datastore.Audit', path },
  });
}

function isBelow(path: string, ancestor: string): boolean {
  return path.startsWith(`${ancestor}/`);
}

/** A path and those above it, nearest first. */
function pathAndAncestors(path: string): readonly string[] {
  const parts = path.split('/').filter((part) => part !== '');
  return [...parts.map((_, index) => `/${parts.slice(0, parts.length - index).join('/')}`), '/'];
}

/** Returns a namespace whose snapshots the token can list, preferring the root (`''`). Throws if there is none. */
export function listableNamespace(rights: Rights, store: string): string {
  const storePath = `/datastore/${store}`;
  const namespacePaths = [...rights.granted.keys()].filter((path) => isBelow(path, storePath));
  const canList = (path: string): boolean => rights.has('Datastore.Audit', path) || rights.has('Datastore.Backup', path);
  const listablePath = [storePath, ...namespacePaths].find(canList);
  if (listablePath === undefined) throw needsAudit(storePath);
  return listablePath.slice(storePath.length + 1);
}
