/**
 * Compares a backup server's token with the recommended one, which has the roles Audit, RemoteAudit and TapeAudit on `/`. It says
 * what the token lacks, what it shouldn't hold (its *excess*), and which commands fix both (the *remedies*).
 *
 * For example, a token with only Audit on `/` sees `none` of the *area* "tape jobs". Its remedy includes this line, once for the
 * token and once for its user:
 *
 *     proxmox-backup-manager acl update / TapeAudit --auth-id (the user or token)
 *
 * `Rights` is what the server says about the token: `granted` has its privileges by path, each with whether it propagates.
 * `ownAcl` has the ACL entries of the token and its user, or is undefined if the token can't read the ACL.
 */

import { byText } from '../../api/lenient.ts';
import type { Requirement } from '../../api/requirement.ts';
import type { Privilege } from '../../pbs/api/endpoints.ts';
import type { AclEntry, Rights } from '../../pbs/api/rights.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { userOf } from '../../util/words/user-id.ts';
import { type AUDIT_ROLES, createTokenLines, grantLines, LIST_ACL, removeLine, SUGGESTED_TOKEN } from './token-commands.ts';

/** The privilege that the tools need to read one area of a server, and the role that grants it. */
interface AreaNeed {
  readonly area: string;
  readonly privilege: Privilege;
  readonly paths: readonly string[];
  readonly role: (typeof AUDIT_ROLES)[number];
}

const NEEDS: readonly AreaNeed[] = [
  { area: 'datastores', privilege: 'Datastore.Audit', paths: ['/datastore'], role: 'Audit' },
  { area: 'tasks', privilege: 'Sys.Audit', paths: ['/system/tasks'], role: 'Audit' },
  { area: 'host', privilege: 'Sys.Audit', paths: ['/system/status', '/system/services', '/system/disks'], role: 'Audit' },
  { area: 'ACL', privilege: 'Sys.Audit', paths: ['/access/acl'], role: 'Audit' },
  { area: 'remote sync jobs', privilege: 'Remote.Audit', paths: ['/remote'], role: 'RemoteAudit' },
  { area: 'tape jobs', privilege: 'Tape.Audit', paths: ['/tape'], role: 'TapeAudit' },
];

/** What a stolen token could do to the backups. Other privileges are only named. */
const ABUSE_BY_PRIVILEGE: Readonly<Record<string, string>> = {
  'Datastore.Read': 'reading the contents of all backups',
  'Datastore.Backup': 'making backups, and reading the contents of its own',
  'Datastore.Prune': 'deleting its own backups',
  'Datastore.Modify': 'deleting all backups',
  'Datastore.Allocate': 'creating and removing datastores',
  'Datastore.Verify': 'starting verifications',
  'Remote.Read': 'copying backups from other servers',
  'Tape.Read': 'restoring from tapes',
  'Tape.Write': 'overwriting tapes',
  'Permissions.Modify': 'granting itself anything',
};

export interface Area {
  readonly area: string;
  readonly sees: 'all' | 'some' | 'none';
  readonly lacks: readonly Requirement[];
}

/** A privilege that the token holds beyond auditing. */
interface Excess {
  readonly privilege: string;
  /** The topmost paths on which it is held. */
  readonly paths: readonly string[];
  readonly allows: string | undefined;
}

export interface Remedy {
  /** `replace` creates another token, `revoke` takes the excess from this one, and `grant` gives it what it lacks. */
  readonly kind: 'replace' | 'revoke' | 'grant';
  readonly lines: readonly string[];
}

export interface ServerAccess {
  readonly holdsAny: boolean;
  readonly areas: readonly Area[];
  readonly excess: readonly Excess[];
  readonly remedies: readonly Remedy[];
}

/** Matches the roles that a token may keep, such as `RemoteAudit`. */
const HARMLESS_ROLE = /Audit$|^NoAccess$/;

export function judgeAccess(tokenId: string, rights: Rights): ServerAccess {
  const excess = findExcessPrivileges(rights);
  return {
    holdsAny: rights.granted.size > 0,
    areas: NEEDS.map((need) => judgeArea(need, rights)),
    excess,
    remedies: listRemedies(tokenId, rights, excess),
  };
}

/** Returns the remedies, leaving out those without commands. */
function listRemedies(tokenId: string, rights: Rights, excess: readonly Excess[]): readonly Remedy[] {
  // The token's own entries with a role beyond auditing. Undefined if the ACL can't be read.
  const entriesToRevoke = rights.ownAcl?.filter(({ holder, role }) => holder === tokenId && !HARMLESS_ROLE.test(role));
  const remedies: Remedy[] = [];
  if (excess.length > 0) {
    // Offer a new token first, because this one may be the one that a cluster backs up with.
    const isSuggestedUser = userOf(tokenId) === userOf(SUGGESTED_TOKEN);
    if (!isSuggestedUser) remedies.push({ kind: 'replace', lines: createTokenLines(SUGGESTED_TOKEN) });
    remedies.push({ kind: 'revoke', lines: entriesToRevoke?.map(removeLine) ?? revokeUnknownRoles(tokenId, excess) });
  }
  remedies.push({ kind: 'grant', lines: grantCommands(tokenId, rights, entriesToRevoke ?? []) });
  return remedies.filter(({ lines }) => lines.length > 0);
}

/** Returns the paths in an area on which the token lacks the privilege that the area needs. */
function missingPrivileges({ area, privilege, paths }: AreaNeed, rights: Rights): readonly Requirement[] {
  return paths.flatMap((areaPath) => rights.canSeeAll(area, privilege, areaPath).hidden.map(({ path }) => ({ privilege, path })));
}

function judgeArea(need: AreaNeed, rights: Rights): Area {
  const lacks = missingPrivileges(need, rights);
  if (lacks.length === 0) return { area: need.area, sees: 'all', lacks };
  const pathsInArea = [...need.paths, ...rights.granted.keys()].filter((path) =>
    need.paths.some((areaPath) => isWithin(path, areaPath)),
  );
  // A token with only Datastore.Backup still sees some backups: those that it owns.
  const viewingPrivileges: readonly Privilege[] =
    need.privilege === 'Datastore.Audit' ? [need.privilege, 'Datastore.Backup'] : [need.privilege];
  const seesSome = pathsInArea.some((path) => viewingPrivileges.some((privilege) => rights.has(privilege, path)));
  return { area: need.area, sees: seesSome ? 'some' : 'none', lacks };
}

function findExcessPrivileges({ granted }: Rights): readonly Excess[] {
  const held = [...granted].flatMap(([path, privileges]) => [...privileges.keys()].map((privilege) => ({ privilege, path })));
  const beyondAudit = held.filter(({ privilege }) => !privilege.endsWith('.Audit'));
  return [...groupBy(beyondAudit, ({ privilege }) => privilege)]
    .map(([privilege, rows]) => ({
      privilege,
      paths: topmost(rows.map(({ path }) => path)),
      allows: ABUSE_BY_PRIVILEGE[privilege],
    }))
    .sort((a, b) => byText(a.privilege, b.privilege));
}

/**
 * Returns commands with a placeholder for the role. Without the ACL, the privileges show where a role is granted but not
 * which.
 */
function revokeUnknownRoles(tokenId: string, excess: readonly Excess[]): readonly string[] {
  const paths = new Set(excess.flatMap((entry) => entry.paths));
  return [`${LIST_ACL}  # shows the ROLE`, ...[...paths].map((path) => removeLine({ path, role: 'ROLE', holder: tokenId }))];
}

/**
 * Returns the commands that give the token all that the tools need.
 *
 * @param revoked entries whose removal also takes the audit privileges that they included
 */
function grantCommands(tokenId: string, rights: Rights, revoked: readonly AclEntry[]): readonly string[] {
  const noAccessEntries = rights.ownAcl?.filter(({ role }) => role === 'NoAccess') ?? [];
  const grantingEntries = rights.ownAcl?.filter(({ role }) => role !== 'NoAccess');
  // An entry replaces the roles from above. So a role on / doesn't reach a path with its own entries, which needs a grant too.
  const pathsWithEntries = grantingEntries?.map(({ path }) => path) ?? inferPathsWithEntries(rights);
  const candidatePaths = ['/', ...pathsWithEntries].sort(byText);

  const lacksAccess = (need: AreaNeed): boolean => missingPrivileges(need, rights).length > 0;
  const mayLoseAccess = (need: AreaNeed): boolean => revoked.some(({ path }) => overlapsArea(path, need));
  const areasToFix = NEEDS.filter((need) => lacksAccess(need) || mayLoseAccess(need));
  const lines = areasToFix.flatMap((need) => {
    const blockingEntries = noAccessEntries.filter(({ path }) => overlapsArea(path, need));
    const pathsToGrant = candidatePaths.filter(
      (path) => overlapsArea(path, need) && !keepsPrivilege(path, need.privilege, rights, revoked),
    );
    return [...blockingEntries.map(removeLine), ...pathsToGrant.flatMap((path) => grantLines(tokenId, path, need.role))];
  });
  return unique(lines);
}

/** Whether a path is inside an area, or above it. */
function overlapsArea(path: string, { paths }: AreaNeed): boolean {
  return paths.some((areaPath) => isWithin(path, areaPath) || isWithin(areaPath, path));
}

/** Whether the token has a privilege on a path and below it, and still will once these entries are revoked. */
function keepsPrivilege(path: string, privilege: Privilege, { granted }: Rights, revoked: readonly AclEntry[]): boolean {
  const propagates = granted.get(path)?.get(privilege) === true;
  return propagates && !revoked.some((entry) => entry.path === path);
}

/** If the ACL can't be read, finds the paths that must have entries: their privileges aren't those of the nearest path above. */
function inferPathsWithEntries({ granted }: Rights): readonly string[] {
  const longestFirst = [...granted.keys()].sort((a, b) => b.length - a.length);
  const privilegesAt = (path: string | undefined): string => [...(granted.get(path ?? '')?.keys() ?? [])].sort(byText).join();
  const nearestAbove = (path: string): string | undefined =>
    longestFirst.find((ancestor) => ancestor !== path && isWithin(path, ancestor));
  return longestFirst.filter((path) => privilegesAt(path) !== privilegesAt(nearestAbove(path)));
}

/** Drops the paths that lie below another: `/datastore/main` goes if `/datastore` is there. */
function topmost(paths: readonly string[]): readonly string[] {
  return paths.filter((path) => !paths.some((ancestor) => ancestor !== path && isWithin(path, ancestor))).sort(byText);
}

function isWithin(path: string, ancestor: string): boolean {
  return ancestor === '/' || path === ancestor || path.startsWith(`${ancestor}/`);
}
