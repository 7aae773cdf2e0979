export interface HealthThreshold {
  readonly default: number;
  /** `%`, `days`, `hours`, `seconds`, or empty for a plain number. */
  readonly unit: string;
  /** The quantity that is measured, such as `storage usage`. */
  readonly about: string;
}

/** Named thresholds that an administrator can override (`health.thresholds` in the configuration file). */
export const HEALTH_THRESHOLDS = {
  'storage-warning': { default: 85, unit: '%', about: 'storage usage' },
  'storage-critical': { default: 95, unit: '%', about: 'storage usage' },
  'forecast-warning': { default: 21, unit: 'days', about: 'time until a storage is forecast to be full' },
  'forecast-critical': { default: 7, unit: 'days', about: 'time until a nearly full storage is forecast to be full' },
  'thin-overcommit': { default: 150, unit: '%', about: 'size of all volumes in a thin pool, relative to the pool size' },
  'metadata-warning': { default: 80, unit: '%', about: 'thin pool metadata usage' },
  'metadata-critical': { default: 95, unit: '%', about: 'thin pool metadata usage' },
  'zfs-warning': { default: 80, unit: '%', about: 'ZFS pool usage' },
  'zfs-critical': { default: 92, unit: '%', about: 'ZFS pool usage' },
  'zfs-fragmentation': { default: 60, unit: '%', about: 'ZFS pool fragmentation' },
  'scrub-days': { default: 70, unit: 'days', about: 'time since a ZFS pool was last scrubbed' },
  'wear-warning': { default: 80, unit: '%', about: 'disk wearout' },
  'wear-critical': { default: 95, unit: '%', about: 'disk wearout' },
  'root-warning': { default: 85, unit: '%', about: 'root file system usage on a node' },
  'root-critical': { default: 95, unit: '%', about: 'root file system usage on a node' },
  'memory-warning': { default: 90, unit: '%', about: 'node memory usage' },
  'memory-critical': { default: 97, unit: '%', about: 'node memory usage' },
  'memory-assigned': { default: 120, unit: '%', about: "memory assigned to running guests, relative to the node's memory" },
  'swap-warning': { default: 50, unit: '%', about: 'node swap usage' },
  'cpu-warning': { default: 90, unit: '%', about: 'node CPU usage' },
  'load-warning': { default: 150, unit: '%', about: '15-minute load, as a percentage of the number of logical CPUs' },
  'io-wait-warning': { default: 20, unit: '%', about: 'share of time a node spends waiting for I/O' },
  'clock-warning': {
    default: 5,
    unit: 'seconds',
    about: "how far a node's clock differs from the other nodes'",
  },
  'clock-critical': {
    default: 30,
    unit: 'seconds',
    about: "how far a node's clock differs from the other nodes'",
  },
  'certificate-warning': { default: 30, unit: 'days', about: 'time until a certificate expires' },
  'certificate-critical': { default: 7, unit: 'days', about: 'time until a certificate expires' },
  'authority-warning': { default: 180, unit: 'days', about: "time until the cluster's own certificate authority expires" },
  'task-hours': { default: 24, unit: 'hours', about: 'how long a task has been running' },
  'replication-intervals': { default: 3, unit: '', about: 'age of the last replication, in schedule intervals' },
  'snapshot-days': { default: 30, unit: 'days', about: 'age of a snapshot' },
  'guest-memory': { default: 95, unit: '%', about: 'guest memory usage' },
  'guest-cpu': { default: 95, unit: '%', about: 'guest CPU usage' },
  'guest-disk-warning': { default: 90, unit: '%', about: 'file system usage inside a guest' },
  'guest-disk-critical': { default: 97, unit: '%', about: 'file system usage inside a guest' },
  'ceph-warning': { default: 75, unit: '%', about: 'Ceph cluster usage' },
  'ceph-critical': { default: 85, unit: '%', about: 'Ceph cluster usage' },
} as const satisfies Readonly<Record<string, HealthThreshold>>;

export type ThresholdName = keyof typeof HEALTH_THRESHOLDS;

// Object.keys is typed as string[]. The cast is safe because the constant has no extra keys.
const NAMES = Object.keys(HEALTH_THRESHOLDS) as ThresholdName[];

export const THRESHOLD_NAMES: readonly string[] = NAMES;

/** Returns the configured threshold, or the default. */
export function thresholdOf(overrides: Readonly<Record<string, number>>, name: ThresholdName): number {
  const override = Object.hasOwn(overrides, name) ? overrides[name] : undefined;
  return override ?? HEALTH_THRESHOLDS[name].default;
}

/** Returns the matching pairs of warning and critical thresholds. */
export function thresholdPairs(): readonly { readonly warning: ThresholdName; readonly critical: ThresholdName }[] {
  return NAMES.flatMap((warning) => {
    const criticalName = warning.replace(/-warning$/, '-critical');
    const critical = NAMES.find((name) => name === criticalName);
    return critical === undefined || critical === warning ? [] : [{ warning, critical }];
  });
}
