/** Declares the sections and columns of `get_cluster_overview`. */

import type { Answer } from '../../answer/answer.ts';
import { extra, int, list, number, percent, record, shownAs, table, text } from '../../answer/spec.ts';
import { corosyncTable } from '../../health/run/read-corosync-addresses.ts';
import { alarmCountsColumns } from './counts-record.ts';
import { findingColumns } from './finding-rows.ts';
import { verdictSpec } from './verdict-record.ts';
import { viewTables } from './view-tables.ts';

/** The answer's sections. An `extra` column is hidden unless the caller asks for it. */
export const overviewOutput = {
  counts: record(alarmCountsColumns),
  findings: table({ ...findingColumns, id: extra(text()) }),
  nodes: table({
    node: text(),
    status: text(),
    cpu: percent(),
    mem: percent(),
    root: percent('root file system usage'),
    running: int('guests'),
    if_node_fails: text('effect of a failure or reboot, based on votes, HA and memory; includes paused guests'),
  }),
  guests: record({
    off: list(),
    locked: list(),
    suspended: list(),
    busy: list('running tasks'),
  }),
  cluster: record({
    quorum: text(),
    qdevice: text('external tie-breaker'),
    cpu: percent('usage across all CPUs'),
    mem: percent(),
    mem_allocated: shownAs('mem_assigned_to_running', percent('share of memory assigned to running or paused guests')),
    fullest_storage: text(),
    fullest_used: percent(),
    cpus: extra(int('total for online nodes')),
    vcpus: extra(number('assigned to running or paused guests')),
    guests: extra(int()),
    running: extra(int()),
    templates: extra(int()),
    nodes: extra(int()),
    online: extra(int()),
  }),
  corosync: corosyncTable,
  verdict: verdictSpec,
  ...viewTables,
};

export type Overview = Answer<typeof overviewOutput>;
