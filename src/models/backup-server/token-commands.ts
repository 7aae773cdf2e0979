/** Builds the commands that set up a token, for the user to run in a root shell on the backup server. */

import type { AclEntry } from '../../pbs/api/rights.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import { tokenNameOf, userOf } from '../../util/words/user-id.ts';

/** Together these roles show all that the tools read, and allow nothing else. */
export const AUDIT_ROLES = ['Audit', 'RemoteAudit', 'TapeAudit'] as const;
export const SUGGESTED_TOKEN = 'mcp@pbs!assistant';

const MANAGER = 'proxmox-backup-manager';
export const SHOW_FINGERPRINT = `${MANAGER} cert info | grep Fingerprint`;
export const LIST_ACL = `${MANAGER} acl list`;

/** Returns the commands that create a user and its token, with the audit roles. The second line prints the secret. */
export function createTokenLines(tokenId: string): readonly string[] {
  const user = userOf(tokenId);
  return [
    `${MANAGER} user create ${shellWord(user)}`,
    `${MANAGER} user generate-token ${shellWord(user)} ${shellWord(tokenNameOf(tokenId))}`,
    ...AUDIT_ROLES.flatMap((role) => grantLines(tokenId, '/', role)),
  ];
}

/** Grants a role to the token and to its user, because a token has only what both are granted. */
export function grantLines(tokenId: string, path: string, role: string): readonly string[] {
  return [userOf(tokenId), tokenId].map((holder) => updateLine({ path, role, holder }));
}

export function removeLine(entry: AclEntry): string {
  return `${updateLine(entry)} --delete true`;
}

function updateLine({ path, role, holder }: AclEntry): string {
  return `${MANAGER} acl update ${shellWord(path)} ${shellWord(role)} --auth-id ${shellWord(holder)}`;
}
