import { effectOf } from '../../pve/api/privileges.ts';

/** A plain-language description of each privilege. */
const VERBS: Readonly<Record<string, string>> = {
  'Datastore.Allocate': 'remove storages and volumes',
  'Datastore.AllocateSpace': 'allocate storage space',
  'Datastore.AllocateTemplate': 'upload images',
  'Group.Allocate': 'manage groups',
  'Mapping.Modify': 'change mappings',
  'Mapping.Use': 'use mappings',
  'Permissions.Modify': 'grant permissions',
  'Pool.Allocate': 'change pools',
  'Realm.Allocate': 'manage realms',
  'Realm.AllocateUser': 'add users to realms',
  'SDN.Allocate': 'change SDN',
  'SDN.Use': 'use networks',
  'Sys.AccessNetwork': 'download from URLs',
  'Sys.Console': 'open a shell on nodes',
  'Sys.Incoming': 'receive migrations',
  'Sys.Modify': 'change nodes and cluster',
  'Sys.PowerMgmt': 'reboot nodes',
  'Sys.Syslog': 'read logs',
  'User.Modify': 'manage users',
  'VM.Allocate': 'create and remove',
  'VM.Backup': 'back up and restore',
  'VM.Clone': 'clone',
  'VM.Console': 'open the console',
  'VM.GuestAgent.FileRead': 'read guest files',
  'VM.GuestAgent.FileSystemMgmt': 'freeze file systems',
  'VM.GuestAgent.FileWrite': 'write guest files',
  'VM.GuestAgent.Unrestricted': 'run commands in guests',
  'VM.Migrate': 'migrate',
  'VM.Monitor': 'use the QEMU monitor',
  'VM.PowerMgmt': 'start and stop',
  'VM.Replicate': 'replicate',
  'VM.Snapshot': 'take snapshots',
  'VM.Snapshot.Rollback': 'roll back',
};

/** Which privileges matter for an object, by ACL path prefix; the first match wins. */
const RELEVANT_BY_PATH: readonly (readonly [start: string, kinds: readonly string[]])[] = [
  ['/vms', ['VM.']],
  ['/storage', ['Datastore.']],
  ['/nodes', ['Sys.']],
  ['/pool', ['Pool.', 'VM.', 'Datastore.']],
  ['/sdn', ['SDN.']],
  ['/mapping', ['Mapping.']],
  ['/access', ['User.', 'Group.', 'Realm.', 'Sys.']],
  ['/', ['VM.', 'Datastore.', 'Sys.', 'Pool.', 'SDN.', 'Mapping.', 'User.', 'Group.', 'Realm.']],
];

/** Whether a privilege matters for the object at an ACL path. Permissions.Modify matters everywhere. */
export function isRelevant(privilege: string, path: string): boolean {
  if (privilege === 'Permissions.Modify') return true;
  const row = RELEVANT_BY_PATH.find(([start]) => path === start || path.startsWith(`${start}/`));
  // An unlisted path is treated like `/`, the last row.
  const prefixes = (row ?? RELEVANT_BY_PATH.at(-1))?.[1] ?? [];
  return prefixes.some((prefix) => privilege.startsWith(prefix));
}

/** Describes privileges as verbs, without duplicates: `view` for all audit privileges, then `configure`, `start and stop`, ... */
export function verbsOf(privileges: Iterable<string>): readonly string[] {
  const viewVerbs = new Set<string>();
  const otherVerbs = new Set<string>();
  for (const privilege of privileges) {
    if (privilege.endsWith('.Audit')) viewVerbs.add('view');
    else if (privilege.startsWith('VM.Config.')) otherVerbs.add('configure');
    else otherVerbs.add(VERBS[privilege] ?? privilege);
  }
  return [...viewVerbs, ...[...otherVerbs].sort()];
}

/** Privileges that would let someone take over the cluster or lock others out. */
const ADMIN_PRIVILEGES: ReadonlySet<string> = new Set([
  'Permissions.Modify',
  'Realm.Allocate',
  'Sys.Console',
  'Sys.Modify',
  'Sys.PowerMgmt',
  'User.Modify',
]);

export type Level = 'has admin rights' | 'can make changes' | 'can use' | 'read-only';

/** Returns the highest access level that these privileges grant. */
export function levelOf(privileges: Iterable<string>): Level | undefined {
  let level: Level | undefined;
  for (const privilege of privileges) {
    if (ADMIN_PRIVILEGES.has(privilege)) return 'has admin rights';
    const effect = effectOf(privilege);
    if (effect === 'write') level = 'can make changes';
    else if (effect === 'use' && level !== 'can make changes') level = 'can use';
    else level ??= 'read-only';
  }
  return level;
}

export const LEVEL_RANK: Readonly<Record<Level, number>> = {
  'has admin rights': 0,
  'can make changes': 1,
  'can use': 2,
  'read-only': 3,
};

/** Describes what these privileges allow, e.g. `can use networks`. Only for the `can use` access level. */
export function describeUseLevel(privileges: Iterable<string>): string {
  return `can ${verbsOf([...privileges].filter((privilege) => effectOf(privilege) === 'use')).join(' and ')}`;
}
