/** ACL entries that name a user, role or object that doesn't exist. */

import type { Change } from '../../findings/finding.ts';
import type { AclRow } from '../../pve/api/rights.ts';
import { shellQuoted, shellWord } from '../../util/words/shell-word.ts';
import { tokenNameOf, userOf } from '../../util/words/user-id.ts';
import type { AccessFinding } from './access-finding.ts';
import { levelOf } from './access-verbs.ts';
import type { AccessFacts } from './holders.ts';

/** The objects that exist, used to detect permissions on deleted objects. A set is undefined if it might be incomplete. */
export interface KnownObjects {
  readonly vmids: ReadonlySet<number> | undefined;
  readonly storages: ReadonlySet<string> | undefined;
  readonly nodes: ReadonlySet<string> | undefined;
  readonly pools: ReadonlySet<string> | undefined;
}

/**
 * Builds the commands to remove an ACL entry left behind by a deleted user, group or token. `pveum acl delete` rejects such
 * entries, so a workaround is needed. A user is deleted again, which clears their entries. A group or token is temporarily
 * recreated. If that fails, it exists after all, and `&&` keeps it from being deleted.
 */
function deleteEntry(row: AclRow): Change {
  const { type, ugid } = row;
  const risk = `This deletes the permissions that are waiting for it; keep them if the ${type} is about to come back, for example with a realm's sync`;
  if (type === 'user')
    return {
      steps: [`pveum user delete ${shellQuoted(ugid)}`],
      risk: `${risk}. If the user is back already, it deletes the user`,
    };
  if (type === 'group')
    return { steps: [`pveum group add ${shellQuoted(ugid)} && pveum group delete ${shellQuoted(ugid)}`], risk };
  const token = [userOf(ugid), tokenNameOf(ugid)].map(shellQuoted).join(' ');
  return {
    steps: [`pveum user token add ${token} && pveum acl delete ${aclArguments(row)} && pveum user token remove ${token}`],
    risk,
  };
}

/** Formats an ACL entry as `pveum acl` arguments. */
export function aclArguments({ path, type, ugid, role }: AclRow): string {
  return `${shellWord(path)} --${type}s ${shellQuoted(ugid)} --roles ${shellWord(role)}`;
}

export function danglingEntries(facts: AccessFacts, known: KnownObjects): readonly AccessFinding[] {
  const { users, groups } = facts;
  const roles = new Map(facts.roles.map((role) => [role.role, role.privileges]));
  const userAndTokenIds =
    users === undefined ? undefined : new Set(users.flatMap((user) => [user.user, ...user.tokens.map((token) => token.id)]));
  const groupIds = groups === undefined ? undefined : new Set(groups.map((group) => group.group));
  return facts.acl.flatMap((row): AccessFinding[] => {
    // Undefined if the list couldn't be read.
    const existingIds = row.type === 'group' ? groupIds : userAndTokenIds;
    if (existingIds !== undefined && !existingIds.has(row.ugid)) return [missingPrincipalFinding(row, roles.get(row.role) ?? [])];
    if (!roles.has(row.role)) return [missingRoleFinding(row)];
    return isObjectMissing(row.path, known) ? [missingObjectFinding(row)] : [];
  });
}

function entryText({ role, path }: AclRow): string {
  return `${role} on ${path}`;
}

function missingPrincipalFinding(row: AclRow, privileges: Iterable<string>): AccessFinding {
  const entry = entryText(row);
  return {
    // The entry does nothing until somebody gets that name, and then the harm depends on the role.
    severity: levelOf(privileges) === 'has admin rights' ? 'warning' : 'info',
    code: 'dangling-entry',
    subject: row.ugid,
    fault: entry,
    what: `entry for a ${row.type} that does not exist: ${entry}. A new ${row.type} with that name would get these permissions`,
    happened: `Permission for a ${row.type} that doesn't exist`,
    evidence: entry,
    change: deleteEntry(row),
  };
}

function missingRoleFinding(row: AclRow): AccessFinding {
  const entry = entryText(row);
  return {
    severity: 'info',
    code: 'dangling-entry',
    subject: row.ugid,
    fault: entry,
    happened: "Permission with a role that doesn't exist",
    what: `entry with a role that does not exist: ${entry}`,
    evidence: `${entry}, a role that does not exist`,
  };
}

function missingObjectFinding(row: AclRow): AccessFinding {
  const entry = entryText(row);
  const what = `entry for an object that does not exist: ${entry}. It would apply to a new object with that name`;
  const change: Change = {
    steps: [`pveum acl delete ${aclArguments(row)}`],
    risk: 'This deletes the permission; keep it if the object is about to be created or restored',
  };
  return { severity: 'info', code: 'dangling-path', subject: row.ugid, what, evidence: entry, change };
}

function isObjectMissing(path: string, known: KnownObjects): boolean {
  const [kind, ...nameParts] = path.split('/').slice(1);
  const name = nameParts.join('/');
  if (name === '') return false;
  if (kind === 'vms') return known.vmids !== undefined && /^\d+$/.test(name) && !known.vmids.has(Number(name));
  const isMissingFrom = (names: ReadonlySet<string> | undefined): boolean => names !== undefined && !names.has(name);
  if (kind === 'storage') return isMissingFrom(known.storages);
  if (kind === 'nodes') return isMissingFrom(known.nodes);
  return kind === 'pool' && isMissingFrom(known.pools);
}
