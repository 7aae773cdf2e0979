import { parseDelivery } from '../../logs/deliveries.ts';
import type { BackupRun } from '../../models/backups/history/history.ts';

/** A notification that a node failed to hand to its target. */
export type Undelivered = Readonly<ReturnType<typeof undeliveredIn>[number]>;

/** Finds the notifications that these backups could not send. */
export function undeliveredIn(runs: readonly BackupRun[]) {
  return runs.flatMap(({ task: { node }, log }) =>
    (log?.errors ?? []).flatMap(({ line }) => {
      const { target, error } = parseDelivery(line.text) ?? {};
      return target === undefined || error === undefined ? [] : [{ node, target, error }];
    }),
  );
}
