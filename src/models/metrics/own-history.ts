import type { Point } from '../../pve/metrics/read-metrics.ts';

/**
 * Returns the points of a guest's history from its creation on. Proxmox VE keeps a history by VMID, so earlier points are
 * another guest's.
 *
 * @param createdAt in seconds since the epoch; undefined if unknown, and the whole history then counts
 */
export function pointsSince(points: readonly Point[], createdAt = 0): readonly Point[] {
  return points.filter(({ time }) => time >= createdAt);
}
