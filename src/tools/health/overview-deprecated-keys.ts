/**
 * Fills the keys that the structured output of `get_cluster_overview` still has for programs written against its first release:
 * counts such as `guests.stopped`, the next free vmid, and the tables `storages` and `tasks`.
 *
 * They are made from the `examination`, which holds what the health checks have read (`facts`). Only the next vmid
 * takes a request of its own.
 */

import { bytes, deprecated, duration, extra, int, list, number, percent, table, text, time } from '../../answer/spec.ts';
import { optional } from '../../api/attempt.ts';
import { byText, vmidOf } from '../../api/lenient.ts';
import { coverageOf, type Reading } from '../../api/reading.ts';
import type { Examination } from '../../health/run/examine.ts';
import type { Call } from '../../pve/api/call.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { deprecatedStorageRows } from './deprecated-storages.ts';

const MAX_TASKS = 10;

/** The deprecated columns of the overview's sections `nodes`, `guests` and `cluster`, and its wholly deprecated `sections`. */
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
  const seesAllGuests = coverageOf(base.guests) === 'complete';
  // The token sees no guests, but there may be some, so zeros would mislead.
  if (guests.length === 0 && !seesAllGuests) return undefined;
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

/** The unreachable and the fullest storages; the running and the failed tasks. */
export function deprecatedSections(examination: Examination) {
  const runningTasks = examination.facts.running.data;
  const endedTasks = examination.facts.ended.data;
  const failedTasks = endedTasks?.filter(({ state }) => state === 'failed') ?? [];
  return {
    storages: deprecatedStorageRows(examination),
    tasks: runningTasks === undefined ? undefined : [...runningTasks, ...failedTasks].slice(0, MAX_TASKS),
  };
}
