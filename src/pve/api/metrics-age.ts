/** One sample of a node's uptime. All values are in seconds, and timestamps use the local clock. */
export interface UptimeSample {
  /** The node's boot time, inferred from fresh metrics. */
  readonly started: number;
  readonly uptime: number;
  readonly at: number;
}

/** Metrics up to this age count as fresh, because nodes send them every 10 s and they take a few seconds to propagate. */
const NORMAL_AGE_S = 30;
/** The API never returns metrics older than this. */
const OLDEST_S = 300 + NORMAL_AGE_S;

/** Whether metrics that seem this many seconds old are stale. A greater age than the API allows has another explanation. */
export function isOverdue(age: number): boolean {
  return age > NORMAL_AGE_S && age <= OLDEST_S;
}

/**
 * Works out the age of a node's metrics if they are stale. When a node stops reporting, the API keeps returning the same uptime,
 * which can only be detected by comparing it with an earlier sample.
 *
 * @returns `age` in seconds, or undefined if the metrics are fresh; and `seen`, the sample to pass as `previous` next time
 */
export function metricsAge(
  previous: UptimeSample | undefined,
  uptime: number,
  at: number,
): { readonly age: number | undefined; readonly seen: UptimeSample } {
  const impliedBoot = at - uptime;
  const fresh = { age: undefined, seen: { started: impliedBoot, uptime, at } };
  if (previous === undefined) return fresh;
  const elapsed = at - previous.at;
  // If the uptime has dropped, either the node rebooted or we got an older copy of its metrics from another node. It was a reboot
  // only if the new uptime is shorter than the time since the last sample.
  if (uptime < previous.uptime && uptime <= elapsed + NORMAL_AGE_S) return fresh;
  // While the reported uptime stands still, the boot time that it implies moves forward by the age of the metrics.
  const age = impliedBoot - previous.started;
  // The metrics are fresh. Keep the earlier boot time, which came from the less delayed sample.
  if (age <= NORMAL_AGE_S) return { age: undefined, seen: { started: Math.min(impliedBoot, previous.started), uptime, at } };
  // The API never returns metrics this old, so the node must have restarted since the previous sample.
  if (age > OLDEST_S) return fresh;
  // Too little time has passed to see whether the uptime still grows, so keep comparing with the same sample.
  if (elapsed <= NORMAL_AGE_S) return { age, seen: previous };
  // The uptime is still increasing, so the metrics are current. The boot time only appears to have moved, for example because a
  // clock was adjusted.
  if (uptime - previous.uptime >= elapsed - NORMAL_AGE_S) return fresh;
  // The uptime has fallen behind the clock: the node has stopped reporting.
  return { age, seen: { started: previous.started, uptime, at } };
}
