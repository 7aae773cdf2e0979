/**
 * Lists who can do what on an ACL path, and through which entries. For `/vms/100` in the demo, the *holders* include:
 *
 *     principal         level              through                              may
 *     anna@pve          has admin rights   group admins on /                    everything
 *     anna@pve!deploy   has admin rights   same as its owner: group admins…     everything
 *     carla@pve         can make changes   group operators on /pool/prod        fully manage guests
 *
 * A *principal* is a user or a token. A `Resolution` works out a principal's roles and privileges on a path from the ACL. Only
 * the privileges that are *relevant* to the path are shown, such as `VM.*` for a guest.
 */

import { isoDate } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import type { AccessData, AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import type { AclRow } from '../../pve/api/rights.ts';
import { unique } from '../../util/collections/unique.ts';
import { isRelevant, LEVEL_RANK, type Level, levelOf, verbsOf } from './access-verbs.ts';
import { groupEntries, ownEntries } from './acl-entries.ts';
import { createResolution, NO_ACCESS, normalAclPath, type Resolution, ROOT, type RoleGrant } from './permission-resolution.ts';

/** The data for an access review. The ACL and the roles are required. */
export interface AccessFacts extends AccessData {
  readonly acl: readonly AclRow[];
  readonly roles: NonNullable<AccessData['roles']>;
  /** The pools of each object, by its ACL path. */
  readonly poolsOf: ReadonlyMap<string, readonly string[]>;
  /** In seconds since the epoch. */
  readonly now: number;
}

/** Undefined if the ACL or the roles could not be read. */
export function factsOf(data: AccessData, nowMs: number, poolsOf: AccessFacts['poolsOf'] = new Map()): AccessFacts | undefined {
  const { acl, roles } = data;
  return acl === undefined || roles === undefined ? undefined : { ...data, acl, roles, poolsOf, now: Math.floor(nowMs / 1000) };
}

/** A user or token that has privileges on an object or is locked out of it. */
export interface Holder {
  readonly principal: string;
  readonly kind: 'user' | 'token';
  /** ACL path of the object. */
  readonly path: string;
  readonly level: Level | 'locked out';
  readonly roles: readonly string[];
  /** The origin of the privileges: `group admins on /`. */
  readonly through: string;
  /** Plain-language descriptions of what the holder can do. */
  readonly may: readonly string[];
  /** The privileges that are relevant to the object. */
  readonly privileges: readonly string[];
  /** True if a privilege also applies below the path. */
  readonly inherits: boolean;
  /** Why the user or token can't currently log in, e.g. because it has expired. */
  readonly blocked: string | undefined;
}

/** Resolves every user's and token's privileges from the access data. */
export function resolutionOf(facts: Pick<AccessFacts, 'acl' | 'roles' | 'users' | 'poolsOf'>): Resolution {
  return createResolution({
    acl: facts.acl,
    roles: new Map(facts.roles.map((role) => [role.role, role.privileges])),
    groupsOf: new Map((facts.users ?? []).map((user) => [user.user, user.groups])),
    tokens: new Map((facts.users ?? []).flatMap((user) => user.tokens.map((token) => [token.id, token] as const))),
    poolsOf: facts.poolsOf,
  });
}

/** A user or token whose privileges can be listed. */
interface Principal {
  readonly id: string;
  readonly kind: Holder['kind'];
  /**
   * The user or token whose roles apply. This is the same as `id`, except for tokens without privilege separation, which use their
   * owner's roles.
   */
  readonly rolesFrom: string;
  readonly blocked: string | undefined;
}

function principalsOf(user: AccessUser, now: number): readonly Principal[] {
  const blocked = whyUserIsBlocked(user, now);
  return [
    { id: user.user, kind: 'user', rolesFrom: user.user, blocked },
    ...user.tokens.map(
      (token): Principal => ({
        id: token.id,
        kind: 'token',
        rolesFrom: token.privsep ? token.id : user.user,
        blocked: blocked ?? whyTokenIsBlocked(token, now),
      }),
    ),
  ];
}

/** Sorts after every `LEVEL_RANK`. */
const LOCKED_OUT_RANK = 9;

/**
 * Lists the users and tokens with privileges on a path, most privileged first, followed by those locked out by NoAccess. If
 * `privilege` is given, lists only those who hold it.
 */
export function holdersOf(facts: AccessFacts, path: string, privilege?: string): readonly Holder[] {
  const resolution = resolutionOf(facts);
  const everybody = (facts.users ?? []).flatMap((user) => principalsOf(user, facts.now));
  const rank = (holder: Holder): number => (holder.level === 'locked out' ? LOCKED_OUT_RANK : LEVEL_RANK[holder.level]);
  return everybody
    .flatMap((principal) => holderAt(resolution, principal, path, privilege) ?? [])
    .sort((a, b) => rank(a) - rank(b) || b.privileges.length - a.privileges.length || byText(a.principal, b.principal));
}

/** Lists what a user and their tokens can do on each path where they have an ACL entry, either directly or through a group. */
export function rightsOf(facts: AccessFacts, user: AccessUser): readonly Holder[] {
  const resolution = resolutionOf(facts);
  const pathsWithEntries = ({ rolesFrom }: Principal): readonly string[] => {
    // root@pam needs no entries to do everything.
    if (rolesFrom === ROOT) return ['/'];
    // A token with its own roles gets none from its user's groups.
    const groups = rolesFrom === user.user ? user.groups : [];
    const entries = [...ownEntries(facts.acl, rolesFrom), ...groupEntries(facts.acl, groups)];
    return unique(entries.map((row) => normalAclPath(row.path) ?? row.path)).sort(byText);
  };
  return principalsOf(user, facts.now).flatMap((principal) =>
    pathsWithEntries(principal).flatMap((path) => holderAt(resolution, principal, path) ?? []),
  );
}

/**
 * Describes a principal's access to a path. Returns undefined if it has neither a relevant privilege nor NoAccess there.
 *
 * @param askedPrivilege counts as relevant, whatever the path. A principal without it gets undefined.
 */
function holderAt(resolution: Resolution, principal: Principal, path: string, askedPrivilege?: string): Holder | undefined {
  const propagatesByPrivilege = resolution.privileges(principal.id, path);
  if (askedPrivilege !== undefined && !propagatesByPrivilege.has(askedPrivilege)) return undefined;
  const relevant = [...propagatesByPrivilege.keys()]
    .filter((name) => isRelevant(name, path) || name === askedPrivilege)
    .sort(byText);
  const grants = principal.rolesFrom === ROOT ? [] : resolution.roles(principal.rolesFrom, path);
  const isLockedOut = relevant.length === 0 && grants.some((grant) => grant.role === NO_ACCESS);
  if (relevant.length === 0 && !isLockedOut) return undefined;
  // root@pam holds every privilege, so its list shows what could be held here.
  const possible = [...resolution.privileges(ROOT, '/').keys()].filter((name) => isRelevant(name, path));
  const through = describeGrantSource(principal.rolesFrom, grants);
  return {
    principal: principal.id,
    kind: principal.kind,
    path,
    level: isLockedOut ? 'locked out' : (levelOf(relevant) ?? 'read-only'),
    roles: grants.map((grant) => grant.role).sort(byText),
    through: principal.rolesFrom === principal.id ? through : `same as its owner: ${through}`,
    may: describeAbilities(relevant, possible),
    privileges: relevant,
    inherits: relevant.some((name) => propagatesByPrivilege.get(name) === true),
    blocked: principal.blocked,
  };
}

/** Maximum number of missing privileges to list as `everything except: ...`. */
const MAX_EXCEPTIONS = 2;
/** That wording is used only for a holder of at least this many privileges. */
const MIN_HELD_FOR_EXCEPTIONS = 7;

const PRIVILEGE_FAMILIES = [
  { prefix: 'VM.', what: 'guests' },
  { prefix: 'Datastore.', what: 'storages' },
  { prefix: 'Sys.', what: 'nodes' },
] as const;

/** A family with fewer privileges than this is listed action by action. */
const MIN_FAMILY_PRIVILEGES = 3;

/**
 * Puts privileges into words, as briefly as it can: `everything`, `everything except: …`, `fully manage guests`, or single
 * actions such as `open the console`.
 *
 * @param possible all the privileges that are relevant to the path
 */
function describeAbilities(held: readonly string[], possible: readonly string[]): readonly string[] {
  const missing = possible.filter((name) => !held.includes(name));
  // A single privilege is named, even if it is all that there is.
  if (missing.length === 0 && held.length > 1) return ['everything'];
  // If all the privileges in a family (such as `VM.*`) are held, summarise them ("fully manage guests") instead of listing each
  // action.
  const wholeFamilies = PRIVILEGE_FAMILIES.filter(({ prefix }) => {
    const countInFamily = (list: readonly string[]) => list.filter((name) => name.startsWith(prefix)).length;
    return countInFamily(held) === countInFamily(possible) && countInFamily(held) >= MIN_FAMILY_PRIVILEGES;
  });
  const remaining = held.filter((name) => !wholeFamilies.some(({ prefix }) => name.startsWith(prefix)));
  const words = [...wholeFamilies.map(({ what }) => `fully manage ${what}`), ...verbsOf(remaining)];
  const lacksOnlyFew = missing.length <= MAX_EXCEPTIONS && held.length >= MIN_HELD_FOR_EXCEPTIONS;
  // A single phrase, such as `fully manage guests`, is short enough as it is.
  return lacksOnlyFew && words.length > 1 ? [`everything except: ${verbsOf(missing).join(', ')}`] : words;
}

/** Says where roles come from: `permission on /vms`, `group admins on /`, or `permission on /vms, this path only`. */
function describeGrantSource(principal: string, grants: readonly RoleGrant[]): string {
  if (principal === ROOT) return 'root@pam can do everything';
  const words = grants.map((grant) => {
    const source = grant.group === undefined ? 'permission' : `group ${grant.group}`;
    const isForThisPathOnly = !grant.propagates && grant.pool === undefined;
    const pathOnly = isForThisPathOnly ? ', this path only' : '';
    // The role reaches the object through its pool, but was given on another path, such as `/pool`.
    const isViaPool = grant.pool !== undefined && grant.from !== `/pool/${grant.pool}`;
    const viaPool = isViaPool ? `, via pool ${grant.pool}` : '';
    return `${source} on ${grant.from}${pathOnly}${viaPool}`;
  });
  return unique(words).join('; ');
}

export function whyUserIsBlocked(user: AccessUser, now: number): string | undefined {
  if (!user.enabled) return 'user disabled';
  return isPast(user.expires, now) ? 'user expired' : undefined;
}

export function whyTokenIsBlocked(token: AccessToken, now: number): string | undefined {
  return isPast(token.expires, now) ? 'token expired' : undefined;
}

/** Says why a user can't log in, e.g. `disabled` or `expired on 2026-08-30`; undefined if the user can. */
export function blockedText(user: AccessUser, now: number): string | undefined {
  if (!user.enabled) return 'disabled';
  return isPast(user.expires, now) ? `expired on ${isoDate(user.expires)}` : undefined;
}

/** Says who is behind an account, e.g. `Ada Example, "IT until March"`; undefined if it has no name or comment. */
export function personOf({ name, comment }: AccessUser): string | undefined {
  return [name, comment && `"${comment}"`].filter((part) => part !== undefined).join(', ') || undefined;
}

export function isPast(expires: number | 'never' | undefined, now: number): expires is number {
  return typeof expires === 'number' && expires <= now;
}
