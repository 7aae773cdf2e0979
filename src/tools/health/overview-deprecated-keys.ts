/**
 * Fills the keys that the structured output of `get_cluster_overview` still has for programs written against its first release:
 * counts such as `guests.stopped`, the next free vmid, and the tables `storages` and `tasks`.
 *
 * They are made from the `examination`, which holds what the health checks have read (`facts`) and found (`verdict`). Only the
 * next vmid takes a request of its own.
 */

import { bytes, deprecated, duration, extra, int, list, number, percent, table, text, time } from '../../answer/spec.ts';
import { shareOf } from '../../answer/units.ts';
import { optional } from '../../api/attempt.ts';
import { byText, vmidOf } from '../../api/lenient.ts';
import type { Reading } from '../../api/reading.ts';
import type { Examination } from '../../health/run/examine.ts';
import { outlookOf } from '../../health/storage/storage-fullness.ts';
import { writeStopsOf } from '../../health/subject/write-stops.ts';
import { traceDependencies } from '../../models/dependencies/dependencies.ts';
import { stateAndRoom, type WriteStop } from '../../models/storage/write-stop.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

const MAX_UNREACHABLE = 7;
const MAX_FULLEST = 5;
const MAX_TASKS = 10;

export const DEPRECATED_OVERVIEW = {
  nodes: { uptime: deprecated(duration()), ha: deprecated(text()) },
  guests: {
    total: deprecated(int()),
    running: deprecated(int()),
    stopped: deprecated(int()),
    other: deprecated(list('paused, suspended, ...')),
    unknown: deprecated(int('their node is offline')),
    templates: deprecated(int()),
    ha: deprecated(list('guests by HA state')),
  },
  cluster: {
    name: deprecated(text()),
    release: deprecated(text()),
    nodes: extra(deprecated(int())),
    online: extra(deprecated(int())),
    cores: deprecated(int('total for online nodes')),
    cpus_assigned: deprecated(number('assigned to running or paused guests')),
    memory: deprecated(bytes('total for online nodes')),
    storage: deprecated(bytes()),
    next_vmid: deprecated(int('the first that is free')),
  },
  sections: {
    storages: deprecated(
      table({
        storage: text(),
        nodes: list(),
        state: text(),
        used: percent(),
        free: bytes('at most; list_storage shows what can be written'),
        total: bytes(),
      }),
    ),
    tasks: deprecated(
      table({ state: text(), type: text(), id: text(), node: text(), user: text(), start: time(), status: text() }),
    ),
  },
};

/** Source: GET /cluster/nextid (any user). */
export function readNextVmid(call: Call): Promise<Reading<number | undefined>> {
  return optional(async () => vmidOf((await call.get('/cluster/nextid', {})).data));
}

export function guestTotals({ inventory: { guests }, base }: Examination) {
  // The token sees no guests, but there may be some, so zeros would mislead.
  if (guests.length === 0 && base.guests.coverage !== 'complete') return undefined;
  const states = guests.filter((g) => !g.template).map(({ status }) => status);
  const count = (status: string): number => states.filter((state) => state === status).length;
  return {
    total: states.length,
    running: count('running'),
    stopped: count('stopped'),
    other: tally(states.filter((state) => !['running', 'stopped', 'unknown'].includes(state))),
    unknown: count('unknown') || undefined,
    templates: guests.length - states.length,
    ha: tally(guests.flatMap(({ haState }) => haState ?? [])),
  };
}

/** Counts equal words: `1 error`, `4 started`. */
function tally(words: readonly string[]): readonly string[] | undefined {
  const counts = [...groupBy([...words].sort(byText), (word) => word)].map(([word, { length }]) => `${length} ${word}`);
  return nonEmpty(counts);
}

/** Finds the storages on which a finding stops writes, or may stop them, using only what the checks have read already. */
function findWriteStops({ inventory, facts, verdict }: Examination): readonly WriteStop[] {
  return inventory.nodes.flatMap(({ node }) => {
    const pools = {
      zfs: facts.zfsPools.data?.get(node),
      thin: facts.thinPools.data?.get(node),
      groups: facts.volumeGroups.data?.get(node),
    };
    const nodeLayout = { inventory, definitions: facts.definitions.data ?? [], ...pools };
    const dependencies = traceDependencies({ node, storages: 'all' }, nodeLayout);
    return writeStopsOf({ dependencies, nodeLayout }, [...verdict.findings, ...verdict.accepted]);
  });
}

/** The unreachable and the fullest storages; the running and the failed tasks. */
export function deprecatedSections(examination: Examination) {
  const { storages, running, ended } = examination.facts;
  const allStorages = storages.data ?? [];
  const storageRows = [...unreachableRows(allStorages), ...fullestRows(allStorages, examination)];
  const failedTasks = ended.data?.filter(({ state }) => state === 'failed') ?? [];
  return {
    storages: allStorages.length === 0 ? undefined : storageRows,
    tasks: running.data && [...running.data, ...failedTasks].slice(0, MAX_TASKS),
  };
}

function unreachableRows(storages: readonly Storage[]) {
  const inactive = storages.filter(({ state }) => state === 'inactive');
  return [...groupBy(inactive, ({ storage }) => storage)]
    .map(([storage, instances]) => ({ storage, nodes: instances.flatMap(nodesCell), state: 'inactive' }))
    .slice(0, MAX_UNREACHABLE);
}

/** Returns the available storages that have the largest share in use. A stop of writes can change a row's `state` and `free`. */
function fullestRows(storages: readonly Storage[], examination: Examination) {
  const writeStops = findWriteStops(examination);
  const rows = storages.flatMap((storage) => {
    const { used, total } = storage;
    if (storage.state !== 'available' || total === undefined || used === undefined) return [];
    const { state, free } = stateAndRoom(storage, writeStops, outlookOf(storage, examination.facts.fillings.data)?.free);
    return [
      { ...storage, nodes: nodesCell(storage), used: shareOf(used, total), state, free: free ?? Math.max(0, total - used) },
    ];
  });
  return rows.sort((a, b) => (b.used ?? 0) - (a.used ?? 0)).slice(0, MAX_FULLEST);
}

function nodesCell({ shared, nodes }: Storage): readonly string[] {
  return shared ? ['shared'] : nodes;
}
