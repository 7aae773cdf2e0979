/** The first match counts. */
const NAMES: readonly (readonly [RegExp, string])[] = [
  [/\/ceph\//, "Ceph's state"],
  [/\/firewall\//, 'the firewall'],
  [/\/agent\//, "the guest agent's data"],
  [/\/rrddata$/, 'the usage history'],
  [/\/replication/, 'replication jobs'],
  [/\/tasks\/.*\/log$/, 'task logs'],
  [/\/tasks/, 'tasks'],
  [/\/journal$/, 'the journal'],
  [/\/ha\//, "HA's state"],
  [/\/sdn\//, 'SDN'],
  [/\/backup/, 'backup jobs'],
  [/\/notifications\//, 'notification settings'],
  [/\/access\//, 'users and permissions'],
  [/\/mapping\//, 'mappings'],
  [/\/hardware\//, 'devices'],
  [/\/disks\/zfs/, 'ZFS pools'],
  [/\/disks\/smart/, 'SMART data'],
  [/\/disks\//, 'disks'],
  [/\/storage/, 'storages'],
  [/\/apt\//, 'packages'],
  [/\/certificates\//, 'certificates'],
  [/\/services$/, 'services'],
  [/\/snapshot$/, 'snapshots'],
  [/\/(?:network|interfaces)$/, 'network interfaces'],
  [/\/(?:config|pending)$/, 'the configuration'],
  [/\}\/status/, 'the status'],
];

export function dataAt(path: string): string | undefined {
  return NAMES.find(([pattern]) => pattern.test(path))?.[1];
}
