/** The section `migration` of get_guest. */

import { bytes, record, table, text, whole } from '../../answer/spec.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { modelWithTargetWriteStops } from '../../health/subject/judge-targets.ts';
import { describeRecovery } from '../../models/placement/loss-text.ts';
import { effectOf, isStopped, judgeMigration, type Migration, type TargetNode } from '../../models/placement/migration.ts';
import { memoryNote } from '../../models/placement/model.ts';
import { type PlacementQuery, readPlacement } from '../../models/placement/read-placement.ts';
import { detailsOf } from '../../models/placement/verdict.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/inventory.ts';
import { offlineGaps } from '../../pve/inventory/inventory-gaps.ts';

export const migrationOutput = {
  migration: record({
    live_migration: text('best result across all targets: yes, risky, unknown, no; only while it runs'),
    offline_migration: text('for containers: with a restart'),
    ha_recovery: text("whether HA would recover it if its node failed or, if HA doesn't manage it, whether HA could"),
    if_node_fails: text(),
    data_to_copy: bytes('on local storages'),
  }),
  obstacles: table({ effect: text(), what: text(), detail: whole(text()) }, 'for any target node'),
  targets: table({
    node: text(),
    live_migration: text(),
    offline_migration: text(),
    ha_recovery: text(),
    free_memory: bytes(),
    remarks: whole(text()),
  }),
};

/** Works out where a guest can move: first from the configuration, and then by checking the possible targets' local storages. */
export async function readMigration(call: Call, guest: Guest, inventory: Inventory): Promise<Reading<Migration>> {
  // For a template, all VMs of its node are read: only their own configurations show which are its linked clones.
  const isVmTemplate = guest.template && guest.type === 'qemu';
  const guests = isVmTemplate ? inventory.guests.filter(({ node, type }) => node === guest.node && type === 'qemu') : [guest];
  const imagesOn = guest.template ? undefined : 'shared storages';
  const query: PlacementQuery = isOnline(inventory.nodes, guest.node) ? { guests, moving: [guest], imagesOn } : {};
  const { data: model, ...gaps } = await readPlacement(call, inventory, query);
  const possibleTargets = judgeMigration(model, guest).targets.filter(
    (target) => target.live !== 'no' || target.offline !== 'no' || target.recovery !== 'no',
  );
  const nodes = possibleTargets.map(({ host }) => host.node);
  const checkedModel = await modelWithTargetWriteStops(call, model, [guest], nodes);
  return withGaps(judgeMigration(checkedModel.data, guest), gaps, checkedModel, offlineGaps(inventory, new Set([guest.node])));
}

/** @param targets the targets to show */
export function migrationSections(
  { live, offline, recovery, copies: bytesToCopy, obstacles, ifNodeFails }: Migration,
  targets: readonly TargetNode[] | undefined,
) {
  const isOff = isStopped(ifNodeFails.guest);
  return {
    migration: {
      live_migration: isOff ? undefined : live,
      offline_migration: offline,
      ha_recovery: recovery,
      if_node_fails: describeRecovery(ifNodeFails),
      data_to_copy: bytesToCopy === 0 ? undefined : bytesToCopy,
    },
    obstacles: obstacles.length === 0 ? undefined : obstacles.map((obstacle) => ({ ...obstacle, effect: effectOf(obstacle) })),
    targets: targets?.map((target) => ({
      node: target.host.node,
      live_migration: isOff ? undefined : target.live,
      offline_migration: target.offline,
      ha_recovery: target.recovery,
      free_memory: target.host.freeMemory,
      remarks: detailsOf(target.obstacles) || undefined,
    })),
  };
}

export function migrationNotes({ obstacles, model }: Migration): readonly string[] {
  if (model.hosts.size === 1 || obstacles.some(({ what }) => what === 'configuration')) return [];
  return [`Based on the configuration, not on a test migration. ${memoryNote(model)}`];
}
