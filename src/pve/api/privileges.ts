/** The PVEAuditor privileges that the program checks for. Not every supported release has all of them. */
const AUDIT_PRIVILEGES = [
  'Sys.Audit',
  'VM.Audit',
  'Datastore.Audit',
  'Pool.Audit',
  'SDN.Audit',
  'Mapping.Audit',
  'VM.GuestAgent.Audit',
] as const;

/** Privileges beyond PVEAuditor that let the program read more. */
const OPTIONAL_PRIVILEGES = [
  'Sys.Syslog',
  'Datastore.AllocateSpace',
  'VM.Backup',
  'VM.Config.Disk',
  'Sys.Modify',
  'Datastore.Allocate',
  'SDN.Use',
  'VM.Monitor',
  'VM.GuestAgent.Unrestricted',
  'User.Modify',
  'VM.Config.Options',
  'VM.Console',
] as const;

export type Privilege = (typeof AUDIT_PRIVILEGES)[number] | (typeof OPTIONAL_PRIVILEGES)[number];

/** True for privileges that only show configuration and state. */
export function isAudit(privilege: string): boolean {
  return privilege.endsWith('.Audit');
}

const READ_ONLY_PRIVILEGES: ReadonlySet<string> = new Set(['Sys.Syslog', 'VM.GuestAgent.FileRead']);
const DEPENDENT_PRIVILEGES: ReadonlySet<string> = new Set(['SDN.Use', 'Mapping.Use']);

/**
 * What a privilege allows: `read` changes nothing, `use` allows changes only in combination with another privilege, and `write` is
 * everything else. Unknown privileges from later releases count as `write`.
 */
export type Effect = 'read' | 'use' | 'write';

export function effectOf(privilege: string): Effect {
  if (isAudit(privilege) || READ_ONLY_PRIVILEGES.has(privilege)) return 'read';
  return DEPENDENT_PRIVILEGES.has(privilege) ? 'use' : 'write';
}

export function allowsChanges(privilege: string): boolean {
  return effectOf(privilege) !== 'read';
}
