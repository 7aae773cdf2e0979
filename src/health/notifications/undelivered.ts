import { deliveryIn } from '../../logs/deliveries.ts';
import type { BackupLog } from '../../pve/backups/read-backup-log.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** A notification that a node failed to hand to its target. */
export type Undelivered = Readonly<ReturnType<typeof undeliveredIn>[number]>;

/**
 * Finds the notifications that each node's latest backup could not send.
 *
 * @param logs newest first
 */
export function undeliveredIn(logs: readonly BackupLog[]) {
  return [...groupBy(logs, ({ task }) => task.node)].flatMap(([node, [latest]]) =>
    latest.errors.flatMap(({ line }) => {
      const { target, error } = deliveryIn(line.text) ?? {};
      return target === undefined || error === undefined ? [] : [{ node, target, error }];
    }),
  );
}
