/**
 * The rules of an access review about unused custom roles and groups. In the demo, `retired` is reported as a "group with no
 * members and no permissions". A finding's `change` has the command that fixes it, with its risk.
 */

import { counted } from '../../answer/units.ts';
import type { Change } from '../../findings/finding.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { AccessFinding } from './access-finding.ts';
import type { AccessFacts } from './holders.ts';

/**
 * Returns the command that deletes a group, unless somebody has a permission on it. That lets them manage its members, so
 * the group has a use.
 */
function groupDeletion(group: string, aclPaths: ReadonlySet<string>): Change | undefined {
  if (aclPaths.has(`/access/groups/${group}`)) return undefined;
  return { steps: [`pveum group delete ${shellWord(group)}`], risk: 'This deletes the group and its list of members' };
}

/** Reports the custom roles and the groups that no ACL entry uses. */
export function unusedFindings(facts: AccessFacts): readonly AccessFinding[] {
  const aclPaths = new Set(facts.acl.map((row) => row.path));
  const usedRoles = new Set(facts.acl.map((row) => row.role));
  const usedGroups = new Set(facts.acl.filter((row) => row.type === 'group').map((row) => row.ugid));
  const roles = facts.roles.filter((role) => !role.builtIn && !usedRoles.has(role.role));
  const groups = (facts.groups ?? []).filter((group) => !usedGroups.has(group.group));
  return [
    ...roles.map(
      (role): AccessFinding => ({
        severity: 'info',
        code: 'unused-role',
        subject: role.role,
        what: 'custom role that is not assigned to anyone',
        evidence: 'no permission uses it',
        change: {
          steps: [`pveum role delete ${shellWord(role.role)}`],
          risk: 'This deletes the role and its list of privileges',
        },
      }),
    ),
    ...groups.map(
      (group): AccessFinding => ({
        severity: 'info',
        code: 'unused-group',
        subject: group.group,
        what:
          group.members.length === 0
            ? 'group with no members and no permissions'
            : `group without permissions (${counted(group.members.length, 'member')})`,
        evidence: counted(group.members.length, 'member'),
        change: groupDeletion(group.group, aclPaths),
      }),
    ),
  ];
}
