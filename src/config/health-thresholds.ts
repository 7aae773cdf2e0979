export interface HealthThreshold {
  readonly default: number;
  /** `%`, `days`, `hours`, `seconds`, or empty for a plain number. */
  readonly unit: string;
  readonly about: string;
}

/** Limits that an administrator can replace, by name (`health.thresholds` in the configuration file). */
export const HEALTH_THRESHOLDS = {
  'storage-warning': { default: 85, unit: '%', about: 'use of a storage' },
  'storage-critical': { default: 95, unit: '%', about: 'use of a storage' },
  'thin-overcommit': { default: 150, unit: '%', about: 'size of all volumes in a thin pool, compared with the pool' },
  'metadata-warning': { default: 80, unit: '%', about: "use of a thin pool's metadata" },
  'metadata-critical': { default: 95, unit: '%', about: "use of a thin pool's metadata" },
  'zfs-warning': { default: 80, unit: '%', about: 'use of a ZFS pool' },
  'zfs-critical': { default: 92, unit: '%', about: 'use of a ZFS pool' },
  'zfs-fragmentation': { default: 60, unit: '%', about: 'fragmentation of a ZFS pool' },
  'wear-warning': { default: 80, unit: '%', about: 'wearout of a disk' },
  'wear-critical': { default: 95, unit: '%', about: 'wearout of a disk' },
  'root-warning': { default: 85, unit: '%', about: "use of a node's root file system" },
  'root-critical': { default: 95, unit: '%', about: "use of a node's root file system" },
  'memory-warning': { default: 90, unit: '%', about: "use of a node's memory" },
  'memory-critical': { default: 97, unit: '%', about: "use of a node's memory" },
  'memory-assigned': { default: 120, unit: '%', about: "memory assigned to running guests, compared with the node's" },
  'swap-warning': { default: 50, unit: '%', about: "use of a node's swap" },
  'cpu-warning': { default: 90, unit: '%', about: "use of a node's CPUs" },
  'load-warning': { default: 150, unit: '%', about: '15-minute load, compared with the number of logical CPUs' },
  'io-wait-warning': { default: 20, unit: '%', about: 'time that a node waits for I/O' },
  'clock-warning': {
    default: 5,
    unit: 'seconds',
    about: "difference between a node's clock and that of the node this server is connected to",
  },
  'clock-critical': {
    default: 30,
    unit: 'seconds',
    about: "difference between a node's clock and that of the node this server is connected to",
  },
  'certificate-warning': { default: 30, unit: 'days', about: 'time until a certificate expires' },
  'certificate-critical': { default: 7, unit: 'days', about: 'time until a certificate expires' },
  'authority-warning': { default: 180, unit: 'days', about: "time until the cluster's own certificate authority expires" },
  'task-hours': { default: 24, unit: 'hours', about: 'how long a task may run' },
  'replication-intervals': { default: 3, unit: '', about: 'intervals that a replication may be late' },
  'snapshot-days': { default: 30, unit: 'days', about: 'age of a snapshot' },
  'guest-memory': { default: 95, unit: '%', about: "use of a guest's memory" },
  'guest-cpu': { default: 95, unit: '%', about: "use of a guest's CPUs" },
  'guest-disk-warning': { default: 90, unit: '%', about: 'use of a file system in a guest' },
  'guest-disk-critical': { default: 97, unit: '%', about: 'use of a file system in a guest' },
  'ceph-warning': { default: 75, unit: '%', about: 'use of the Ceph cluster' },
  'ceph-critical': { default: 85, unit: '%', about: 'use of the Ceph cluster' },
} as const satisfies Readonly<Record<string, HealthThreshold>>;

export type ThresholdName = keyof typeof HEALTH_THRESHOLDS;

// Object.keys returns plain strings, but this constant has only these keys.
const NAMES = Object.keys(HEALTH_THRESHOLDS) as ThresholdName[];

export const THRESHOLD_NAMES: readonly string[] = NAMES;

/** The administrator's limit, or the default. */
export function thresholdOf(set: Readonly<Record<string, number>>, name: ThresholdName): number {
  return Object.hasOwn(set, name) ? (set[name] ?? HEALTH_THRESHOLDS[name].default) : HEALTH_THRESHOLDS[name].default;
}

/** Pairs of limits for the same value: one for a warning, one for critical. */
export function thresholdPairs(): readonly { readonly warning: ThresholdName; readonly critical: ThresholdName }[] {
  const named = (name: string): ThresholdName | undefined => NAMES.find((n) => n === name);
  return NAMES.flatMap((warning) => {
    const critical = named(warning.replace(/-warning$/, '-critical'));
    return critical === undefined || critical === warning ? [] : [{ warning, critical }];
  });
}
