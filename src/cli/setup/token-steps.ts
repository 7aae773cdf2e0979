import { AUDIT_ROLES } from '../../models/backup-server/token-commands.ts';
import { shellQuoted } from '../../util/words/shell-word.ts';
import { tokenNameOf, userOf } from '../../util/words/user-id.ts';

/** The parts of `user@realm!name`. */
function splitTokenId(tokenId: string) {
  const user = userOf(tokenId);
  return { user, realm: user.slice(user.lastIndexOf('@') + 1), name: tokenNameOf(tokenId) };
}

/** Returns the commands that create a read-only token, to be run as root on any node. */
export function pveumLines(tokenId: string): readonly string[] {
  const { user, name } = splitTokenId(tokenId);
  return [
    `pveum user add ${shellQuoted(user)} --comment 'read-only assistant'`,
    `pveum acl modify / --users ${shellQuoted(user)} --roles PVEAuditor`,
    `pveum user token add ${shellQuoted(user)} ${shellQuoted(name)} --privsep 1 --comment 'mcp-proxmox'`,
    `pveum acl modify / --tokens ${shellQuoted(tokenId)} --roles PVEAuditor`,
  ];
}

/** Returns the steps for creating the same token in the web interface. */
export function webSteps(tokenId: string): readonly string[] {
  const { user, realm, name } = splitTokenId(tokenId);
  const login = user.slice(0, user.lastIndexOf('@'));
  return [
    `1. Datacenter > Permissions > Users > Add: user name ${login}, realm ${realm}${realm === 'pve' ? ' (Proxmox VE authentication server)' : ''}`,
    `2. Datacenter > Permissions > Add > User Permission: path /, user ${user}, role PVEAuditor, Propagate`,
    `3. Datacenter > Permissions > API Tokens > Add: user ${user}, token ID ${name}, Privilege Separation; copy the secret`,
    `4. Datacenter > Permissions > Add > API Token Permission: path /, token ${tokenId}, role PVEAuditor, Propagate`,
  ];
}

export const SYSTEM_LOG_WEB_STEPS = [
  '5. Datacenter > Permissions > Roles > Create: name MCPLogView, privilege Sys.Syslog',
  '6. Repeat steps 2 and 4 with the role MCPLogView',
];

/** The steps in the web interface of a backup server. */
export function serverWebSteps(tokenId: string): readonly string[] {
  const { user, realm, name } = splitTokenId(tokenId);
  const roles = `once for each of the roles ${AUDIT_ROLES.join(', ')}`;
  return [
    `1. Configuration > Access Control > User Management > Add: user name ${user.slice(0, user.lastIndexOf('@'))}, realm ${realm}`,
    `2. Access Control > API Token > Add: user ${user}, token name ${name}; copy the secret`,
    `3. Access Control > Permissions > Add > User Permission: path /, user ${user}, ${roles}`,
    `4. Access Control > Permissions > Add > API Token Permission: path /, token ${tokenId}, ${roles}`,
  ];
}
