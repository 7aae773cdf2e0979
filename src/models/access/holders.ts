import { isoTime } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import type { AccessData, AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import type { AclRow } from '../../pve/api/rights.ts';
import { isRelevant, LEVEL_RANK, type Level, levelOf, verbsOf } from './access-verbs.ts';
import { createResolution, NO_ACCESS, normalAclPath, type Resolution, ROOT, type RoleGrant } from './permission-resolution.ts';

/** The data for an access review. The ACL and the roles are required. */
export interface AccessFacts extends AccessData {
  readonly acl: readonly AclRow[];
  readonly roles: NonNullable<AccessData['roles']>;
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
    roles: new Map(facts.roles.map((r) => [r.role, r.privileges])),
    groupsOf: new Map((facts.users ?? []).map((u) => [u.user, u.groups])),
    tokens: new Map((facts.users ?? []).flatMap((u) => u.tokens.map((t) => [t.id, t] as const))),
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
  readonly asUser: string;
  readonly blocked: string | undefined;
}

function principalsOf(user: AccessUser, now: number): readonly Principal[] {
  const blocked = blockedUser(user, now);
  return [
    { id: user.user, kind: 'user', asUser: user.user, blocked },
    ...user.tokens.map(
      (token): Principal => ({
        id: token.id,
        kind: 'token',
        asUser: token.privsep ? token.id : user.user,
        blocked: blocked ?? blockedToken(token, now),
      }),
    ),
  ];
}

/**
 * Lists the users and tokens with privileges on a path, most privileged first, followed by those locked out by NoAccess. If
 * `privilege` is given, lists only those who hold it.
 */
export function holdersOf(facts: AccessFacts, path: string, privilege?: string): readonly Holder[] {
  const resolution = resolutionOf(facts);
  const everybody = (facts.users ?? []).flatMap((user) => principalsOf(user, facts.now));
  const rank = (h: Holder): number => (h.level === 'locked out' ? 9 : LEVEL_RANK[h.level]);
  return everybody
    .flatMap((who) => holderAt(resolution, who, path, privilege) ?? [])
    .sort((a, b) => rank(a) - rank(b) || b.privileges.length - a.privileges.length || byText(a.principal, b.principal));
}

/** Lists what a user and their tokens can do on each path where they have an ACL entry, either directly or through a group. */
export function rightsOf(facts: AccessFacts, user: AccessUser): readonly Holder[] {
  const resolution = resolutionOf(facts);
  const places = ({ asUser }: Principal): readonly string[] => {
    if (asUser === ROOT) return ['/'];
    const own = facts.acl.filter((row) =>
      row.type === 'group' ? asUser === user.user && user.groups.includes(row.ugid) : row.ugid === asUser,
    );
    return [...new Set(own.map((row) => normalAclPath(row.path) ?? row.path))].sort(byText);
  };
  return principalsOf(user, facts.now).flatMap((who) => places(who).flatMap((path) => holderAt(resolution, who, path) ?? []));
}

function holderAt(resolution: Resolution, who: Principal, path: string, privilege?: string): Holder | undefined {
  const held = resolution.privileges(who.id, path);
  const grants = who.asUser === ROOT ? [] : resolution.roles(who.asUser, path);
  if (privilege !== undefined && !held.has(privilege)) return undefined;
  const relevant = [...held.keys()].filter((p) => isRelevant(p, path) || p === privilege).sort(byText);
  const closed = grants.some((g) => g.role === NO_ACCESS);
  if (relevant.length === 0 && !closed) return undefined;
  const all = [...resolution.privileges(ROOT, '/').keys()].filter((p) => isRelevant(p, path));
  const through = describeGrantSource(who.asUser, grants);
  return {
    principal: who.id,
    kind: who.kind,
    path,
    level: relevant.length === 0 ? 'locked out' : (levelOf(relevant) ?? 'read-only'),
    roles: grants.map((g) => g.role).sort(byText),
    through: who.asUser === who.id ? through : `same as its owner: ${through}`,
    may: describeAbilities(relevant, all),
    privileges: relevant,
    inherits: relevant.some((p) => held.get(p) === true),
    blocked: who.blocked,
  };
}

/** Maximum number of missing privileges to list as `everything except: ...`. */
const MAX_EXCEPTIONS = 2;

function describeAbilities(held: readonly string[], all: readonly string[]): readonly string[] {
  const missing = all.filter((p) => !held.includes(p));
  if (missing.length === 0 && held.length > 1) return ['everything'];
  // If all the privileges in a family (such as `VM.*`) are held, summarise them ("fully manage guests") instead of listing each
  // action.
  const whole = PRIVILEGE_FAMILIES.filter(({ kind }) => {
    const ofKind = (list: readonly string[]) => list.filter((p) => p.startsWith(kind)).length;
    return ofKind(held) === ofKind(all) && ofKind(held) > MAX_EXCEPTIONS;
  });
  const rest = held.filter((p) => !whole.some(({ kind }) => p.startsWith(kind)));
  const words = [...whole.map(({ what }) => `fully manage ${what}`), ...verbsOf(rest)];
  const few = missing.length <= MAX_EXCEPTIONS && held.length > MAX_EXCEPTIONS * 3;
  return few && words.length > 1 ? [`everything except: ${verbsOf(missing).join(', ')}`] : words;
}

const PRIVILEGE_FAMILIES = [
  { kind: 'VM.', what: 'guests' },
  { kind: 'Datastore.', what: 'storages' },
  { kind: 'Sys.', what: 'nodes' },
] as const;

function describeGrantSource(principal: string, grants: readonly RoleGrant[]): string {
  if (principal === ROOT) return 'root@pam can do everything';
  const words = grants.map((g) => {
    const source = g.group === undefined ? 'permission' : `group ${g.group}`;
    const only = g.propagates || g.pool !== undefined ? '' : ', this path only';
    return `${source} on ${g.from}${only}${g.pool === undefined || g.from === `/pool/${g.pool}` ? '' : `, via pool ${g.pool}`}`;
  });
  return [...new Set(words)].join('; ');
}

export function blockedUser(user: AccessUser, now: number): string | undefined {
  if (!user.enabled) return 'user disabled';
  return isPast(user.expires, now) ? 'user expired' : undefined;
}

export function blockedToken(token: AccessToken, now: number): string | undefined {
  return isPast(token.expires, now) ? 'token expired' : undefined;
}

/** Says why a user can't log in, e.g. `disabled` or `expired on 2026-08-30`; undefined if the user can. */
export function blockedText(user: AccessUser, now: number): string | undefined {
  if (!user.enabled) return 'disabled';
  return isPast(user.expires, now) ? `expired on ${dayOf(user.expires)}` : undefined;
}

/** The UTC date of an expiry. */
export function dayOf(expires: number): string | undefined {
  return isoTime(expires)?.slice(0, 10);
}

/** Says who is behind an account, e.g. `Ada Example, "IT until March"`; undefined if it has no name or comment. */
export function personOf({ name, comment }: AccessUser): string | undefined {
  return [name, comment && `"${comment}"`].filter((part) => part !== undefined).join(', ') || undefined;
}

export function isPast(expires: number | 'never' | undefined, now: number): expires is number {
  return typeof expires === 'number' && expires <= now;
}
