import type { DemoRelease } from '../types.ts';

/** Guest privileges common to all supported releases. */
const VM_COMMON = [
  'VM.Allocate',
  'VM.Audit',
  'VM.Backup',
  'VM.Clone',
  'VM.Config.CDROM',
  'VM.Config.CPU',
  'VM.Config.Cloudinit',
  'VM.Config.Disk',
  'VM.Config.HWType',
  'VM.Config.Memory',
  'VM.Config.Network',
  'VM.Config.Options',
  'VM.Console',
  'VM.Migrate',
  'VM.PowerMgmt',
  'VM.Snapshot',
  'VM.Snapshot.Rollback',
];

const AGENT_ALL = [
  'VM.GuestAgent.Audit',
  'VM.GuestAgent.FileRead',
  'VM.GuestAgent.FileSystemMgmt',
  'VM.GuestAgent.FileWrite',
  'VM.GuestAgent.Unrestricted',
];

export function builtinRoles(release: DemoRelease): Record<string, readonly string[]> {
  const nine = release !== '7.4' && release !== '8.4';
  const eight = release !== '7.4';
  const vmAll = [...VM_COMMON, ...(nine ? [...AGENT_ALL, 'VM.Replicate'] : ['VM.Monitor'])];
  const storeAll = ['Datastore.Allocate', 'Datastore.AllocateSpace', 'Datastore.AllocateTemplate', 'Datastore.Audit'];
  const sdnAll = ['SDN.Allocate', 'SDN.Audit', ...(eight ? ['SDN.Use'] : [])];
  const poolAll = ['Pool.Allocate', 'Pool.Audit'];
  const userAll = ['Group.Allocate', 'Realm.AllocateUser', 'User.Modify'];
  const sysAdmin = ['Sys.Audit', 'Sys.Console', 'Sys.Syslog', ...(eight ? [] : ['Permissions.Modify'])];
  const mappingUse = eight ? ['Mapping.Audit', 'Mapping.Use'] : [];
  const admin = [...vmAll, ...storeAll, ...sdnAll, ...poolAll, ...userAll, ...sysAdmin, ...mappingUse];
  const everything = [
    ...admin,
    ...(eight ? ['Mapping.Modify', 'Permissions.Modify', 'Sys.AccessNetwork'] : []),
    'Realm.Allocate',
    'Sys.Incoming',
    'Sys.Modify',
    'Sys.PowerMgmt',
  ];
  const roles: Record<string, readonly string[]> = {
    Administrator: everything,
    NoAccess: [],
    PVEAdmin: admin,
    PVEAuditor: [
      'Datastore.Audit',
      ...(eight ? ['Mapping.Audit'] : []),
      'Pool.Audit',
      'SDN.Audit',
      'Sys.Audit',
      'VM.Audit',
      ...(nine ? ['VM.GuestAgent.Audit'] : []),
    ],
    PVEDatastoreAdmin: storeAll,
    PVEDatastoreUser: ['Datastore.AllocateSpace', 'Datastore.Audit'],
    PVEPoolAdmin: poolAll,
    PVEPoolUser: ['Pool.Audit'],
    PVESDNAdmin: sdnAll,
    PVESysAdmin: sysAdmin,
    PVETemplateUser: ['VM.Audit', 'VM.Clone'],
    PVEUserAdmin: userAll,
    PVEVMAdmin: vmAll,
    PVEVMUser: [
      'VM.Audit',
      'VM.Backup',
      'VM.Config.CDROM',
      'VM.Config.Cloudinit',
      'VM.Console',
      'VM.PowerMgmt',
      ...(nine ? AGENT_ALL.filter((privilege) => privilege !== 'VM.GuestAgent.Unrestricted') : []),
    ],
  };
  if (eight) {
    roles.PVEMappingAdmin = ['Mapping.Audit', 'Mapping.Modify', 'Mapping.Use'];
    roles.PVEMappingUser = mappingUse;
    roles.PVESDNUser = ['SDN.Audit', 'SDN.Use'];
  }
  for (const [role, privileges] of Object.entries(roles)) roles[role] = [...privileges].sort();
  return roles;
}

export const CUSTOM_ROLES: Record<string, readonly string[]> = {
  BackupReader: ['Datastore.AllocateSpace', 'VM.Backup'],
  LogReader: ['Sys.Syslog'],
  Watcher: ['Sys.Audit', 'VM.Audit'],
};
