/** What the cluster knows about a node. */
export interface NodeState {
  /** Whether the entry node is in contact with this node. */
  readonly status: 'online' | 'offline';
  /** Whether the node is sending metrics. An online node that has been silent for five minutes must be queried directly. */
  readonly reports: boolean;
}

/**
 * Interprets a node's status in the resource list:
 *
 * | status | in contact with the entry node | guest and storage metrics and states |
 * | --- | --- | --- |
 * | `online` | yes | up to 5 minutes old |
 * | `offline` | no | last reported values, kept for 5 minutes but unreliable |
 * | `unknown` | yes | none for 5 minutes (pvestatd is hung) or none yet (pve-cluster just started) |
 */
export function nodeState(status: string | undefined): NodeState {
  return status === 'offline' ? { status, reports: false } : { status: 'online', reports: status === 'online' };
}

/**
 * Interprets a storage's status in the resource list. If the node is reporting, any status other than `available` means that the
 * node can't reach the storage.
 */
export function storageStatus(status: string | undefined, { reports }: NodeState): 'available' | 'inactive' | 'unknown' {
  if (!reports) return 'unknown';
  return status === 'available' ? 'available' : 'inactive';
}
