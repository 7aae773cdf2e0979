/** What the type of a task means. A VM and a container have different types for the same action. */

interface Meaning {
  readonly types: readonly string[];
  /** What an administrator calls it. */
  readonly name: string;
  /** The guest stops running on this node, for a moment or for good. */
  readonly stopsGuest?: true;
  /** The task copies or changes disks, and leaves a lock or half a disk behind if it dies. */
  readonly movesData?: true;
  /** The locks that the task sets on a guest. */
  readonly locks?: readonly string[];
}

const ACTIONS = {
  start: { types: ['qmstart', 'vzstart'], name: 'start' },
  stop: { types: ['qmstop', 'vzstop'], name: 'stop', stopsGuest: true },
  shutdown: { types: ['qmshutdown', 'vzshutdown'], name: 'shutdown', stopsGuest: true },
  reboot: { types: ['qmreboot', 'vzreboot'], name: 'reboot', stopsGuest: true },
  reset: { types: ['qmreset'], name: 'reset' },
  pause: { types: ['qmpause'], name: 'pause' },
  suspend: { types: ['qmsuspend', 'vzsuspend'], name: 'hibernation', stopsGuest: true, locks: ['suspending'] },
  resume: { types: ['qmresume', 'vzresume'], name: 'resume' },
  migrate: { types: ['qmigrate', 'vzmigrate'], name: 'migration', stopsGuest: true, movesData: true, locks: ['migrate'] },
  // The receiving end of a migration from another cluster.
  'remote-migration': { types: ['qmtunnel', 'vzmtunnel'], name: 'incoming migration' },
  backup: { types: ['vzdump'], name: 'backup', movesData: true, locks: ['backup'] },
  restore: { types: ['qmrestore', 'vzrestore'], name: 'restore', stopsGuest: true, movesData: true, locks: ['create'] },
  clone: { types: ['qmclone', 'vzclone'], name: 'clone', movesData: true, locks: ['clone', 'create'] },
  snapshot: { types: ['qmsnapshot', 'vzsnapshot'], name: 'snapshot', movesData: true, locks: ['snapshot'] },
  'delete-snapshot': {
    types: ['qmdelsnapshot', 'vzdelsnapshot'],
    name: 'snapshot removal',
    movesData: true,
    locks: ['snapshot-delete'],
  },
  rollback: { types: ['qmrollback', 'vzrollback'], name: 'rollback', stopsGuest: true, movesData: true, locks: ['rollback'] },
  'move-disk': { types: ['qmmove', 'move_volume'], name: 'disk move', movesData: true, locks: ['disk'] },
  resize: { types: ['resize', 'qmresize'], name: 'disk resize' },
  configure: { types: ['qmconfig'], name: 'configuration change' },
  create: { types: ['qmcreate', 'vzcreate'], name: 'creation', locks: ['create'] },
  destroy: { types: ['qmdestroy', 'vzdestroy'], name: 'removal', stopsGuest: true, locks: ['destroyed'] },
  template: { types: ['qmtemplate', 'vztemplate'], name: 'conversion to a template', stopsGuest: true },
  // A volume is a backup, a disk or an image.
  'delete-volume': { types: ['imgdel'], name: 'volume deletion' },
  prune: { types: ['prunebackups'], name: 'backup pruning' },
  // The `ha-` tasks only hand a request to HA. The work is a task of its own.
  'ha-start': { types: ['hastart'], name: 'HA start request' },
  'ha-stop': { types: ['hastop'], name: 'HA stop request', stopsGuest: true },
  'ha-migrate': { types: ['hamigrate'], name: 'HA migration request', stopsGuest: true },
  // A node also runs `startall` when it boots, and `stopall` when it shuts down.
  'start-all': { types: ['startall'], name: 'start of all guests' },
  'stop-all': { types: ['stopall'], name: 'shutdown of all guests', stopsGuest: true },
  'suspend-all': { types: ['suspendall'], name: 'hibernation of all guests', stopsGuest: true },
  'migrate-all': { types: ['migrateall'], name: 'migration of all guests' },
  // A console's task runs for as long as the user keeps it open.
  console: { types: ['vncproxy', 'vncshell', 'spiceproxy', 'spiceshell', 'termproxy', 'vztermproxy'], name: 'console' },
  transfer: { types: ['download', 'imgcopy', 'ociregistrypull', 'push_file', 'pull_file'], name: 'file transfer' },
  'update-packages': { types: ['aptupdate'], name: 'package list update' },
  'renew-certificate': { types: ['acmerenew'], name: 'certificate renewal' },
  'order-certificate': { types: ['acmenewcert'], name: 'certificate order' },
  'start-service': { types: ['srvstart'], name: 'service start' },
  'stop-service': { types: ['srvstop'], name: 'service stop' },
  'restart-service': { types: ['srvrestart'], name: 'service restart' },
  'reload-service': { types: ['srvreload'], name: 'service reload' },
  'apply-sdn': { types: ['reloadnetworkall'], name: 'SDN reload' },
  'create-cluster': { types: ['clustercreate'], name: 'cluster creation' },
  'join-cluster': { types: ['clusterjoin'], name: 'cluster join' },
  'sync-realm': { types: ['auth-realm-sync'], name: 'realm sync' },
  'initialise-disk': { types: ['diskinit'], name: 'disk initialisation' },
  'wipe-disk': { types: ['wipedisk'], name: 'disk wipe' },
  'create-storage': { types: ['dircreate', 'lvmcreate', 'lvmthincreate', 'zfscreate'], name: 'storage creation' },
  'remove-storage': { types: ['dirremove', 'lvmremove', 'lvmthinremove', 'zfsremove'], name: 'storage removal' },
  'create-osd': { types: ['cephcreateosd'], name: 'Ceph OSD creation' },
  'remove-osd': { types: ['cephdestroyosd'], name: 'Ceph OSD removal' },
  'create-ceph-service': { types: ['cephcreatemon', 'cephcreatemgr', 'cephcreatemds'], name: 'Ceph service creation' },
  'remove-ceph-service': { types: ['cephdestroymon', 'cephdestroymgr', 'cephdestroymds'], name: 'Ceph service removal' },
  'create-ceph-pool': { types: ['cephcreatepool'], name: 'Ceph pool creation' },
  'change-ceph-pool': { types: ['cephsetpool'], name: 'Ceph pool change' },
  'remove-ceph-pool': { types: ['cephdestroypool'], name: 'Ceph pool removal' },
  'set-ceph-flags': { types: ['cephsetflags'], name: 'Ceph flag change' },
} as const satisfies Record<string, Meaning>;

export type Action = keyof typeof ACTIONS;

/** A task, or the parts of its UPID. */
interface Typed {
  readonly type: string;
}

const BY_TYPE: ReadonlyMap<string, Meaning & { readonly action: string }> = new Map(
  Object.entries(ACTIONS).flatMap(([action, meaning]) => meaning.types.map((type) => [type, { ...meaning, action }])),
);

/** Whether a task performs one of the actions. */
export function isTaskType(task: Typed | undefined, ...actions: readonly Action[]): boolean {
  const taskAction = task && BY_TYPE.get(task.type)?.action;
  return actions.some((action) => action === taskAction);
}

/** Returns an action's task types, for the API's filter, which takes one type at a time. */
export function typesOf(action: Action): readonly string[] {
  return ACTIONS[action].types;
}

/** Returns the types that a word stands for, which can be a type, an action or its name: `qmigrate`, `migrate` or `migration`. */
export function typesCalled(word: string): readonly string[] {
  return [...BY_TYPE]
    .filter(([type, { action, name }]) => [type, action, name.toLowerCase()].includes(word))
    .map(([type]) => type);
}

/** Returns a name such as `migration`, or `task newtype` for a type that isn't in the table. */
export function actionName({ type }: Typed): string {
  return BY_TYPE.get(type)?.name ?? `task ${type}`;
}

export function stopsGuest({ type }: Typed): boolean {
  return BY_TYPE.get(type)?.stopsGuest === true;
}

export function movesData({ type }: Typed): boolean {
  return BY_TYPE.get(type)?.movesData === true;
}

export function locksOf({ type }: Typed): readonly string[] {
  return BY_TYPE.get(type)?.locks ?? [];
}

export function isHaRequest(task: Typed): boolean {
  return isTaskType(task, 'ha-start', 'ha-stop', 'ha-migrate');
}

/** Whether a task backs up several guests. Such a task has no vmid as its id. */
export function isMultiGuestBackup(task: Typed & { readonly id: string | undefined }): boolean {
  return isTaskType(task, 'backup') && task.id === undefined;
}
