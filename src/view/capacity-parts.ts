/** Draws the answer of check_capacity: each node's usage, and what would happen if it failed. */

import type { Alarms } from './alarms.ts';
import { emptyMessage, number, type Question, type Replies, type Row, rows, text } from './answers.ts';
import { muted } from './elements.ts';
import { byName, count, trueFirst } from './format.ts';
import { bar, link, part, partOrPlaceholder, route, type ViewContext } from './parts.ts';
import { table, usageBarColumns } from './table.ts';
import type { Child } from './tree.ts';

const MAX_ROWS = 8;

export const CAPACITY_QUESTIONS: Readonly<Record<string, Question>> = { Capacity: { tool: 'check_capacity', args: {} } };

/** By the value of the `if_node_fails` column. */
const ROOM_WORDING: Readonly<Record<string, string>> = {
  fits: 'enough memory elsewhere',
  'fits-by-use': 'enough memory elsewhere only at current usage',
  'nothing-runs': 'nothing runs on it',
  'no-other-node': 'no other node',
};

/** What a node's failure can do to the others, worst first: the column, its values, and the words for the heading. */
const RISKS = [
  ['quorum_if_node_fails', ['lost'], 'quorum can be lost'],
  ['ceph_if_node_fails', ['stops', 'may stop'], 'Ceph can stop'],
  ['if_node_fails', ['does-not-fit'], 'not all guests fit'],
] as const;

function describeWorstRisk(nodes: readonly Row[]): string | undefined {
  const [, , words] = RISKS.find(([column, values]) => nodes.some((row) => values.some((value) => row[column] === value))) ?? [];
  return words;
}

function describeNodeFailure(row: Row): string {
  // Room for the guests is of no use without quorum or storage.
  if (text(row, 'quorum_if_node_fails') === 'lost') return 'quorum is lost';
  if (text(row, 'ceph_if_node_fails') !== undefined) return `Ceph ${text(row, 'ceph_if_node_fails')}`;
  const guestsWithoutHa = number(row, 'without_ha');
  return guestsWithoutHa ? `${count(guestsWithoutHa, 'guest')} would stop; ${roomElsewhere(row)}` : roomElsewhere(row);
}

function roomElsewhere(row: Row): string {
  if (text(row, 'if_node_fails') === 'does-not-fit')
    return `no memory elsewhere for ${count(number(row, 'no_room_count') ?? 0, 'guest')}`;
  return ROOM_WORDING[text(row, 'if_node_fails') ?? ''] ?? 'free memory not known';
}

export function nodesPart(context: ViewContext, reply: Replies[string], alarms: Alarms): Child {
  return partOrPlaceholder(context, 'Nodes', reply, (answer) => {
    const isOnline = (row: Row): boolean => text(row, 'status') === 'online';
    const name = (row: Row): string => text(row, 'node') ?? '';
    const nodes = [...rows(answer, 'nodes')].sort((a, b) => trueFirst(!isOnline(a), !isOnline(b)) || byName(name(a), name(b)));
    const online = nodes.filter(isOnline);
    const risk = describeWorstRisk(online);
    const heading = `${online.length} of ${nodes.length} online${risk === undefined ? '' : `; if one fails, ${risk}`}`;
    const memoryLevel = (row: Row) => alarms('memory', name(row));
    const body = table(
      [
        ['Node', (row) => link(context, route('metrics', 'node', name(row)), name(row))],
        ...usageBarColumns('CPU', 'cpu_pct', { level: (row) => alarms('cpu', name(row)) }),
        ...usageBarColumns('Memory', 'mem_pct', { level: memoryLevel }),
        ['If it fails', (row) => (isOnline(row) ? describeNodeFailure(row) : muted(text(row, 'status'), ' now')), 'from-medium'],
      ],
      nodes,
      MAX_ROWS,
    );
    const miniBars = nodes.slice(0, MAX_ROWS).map((row) => bar(number(row, 'mem_pct'), memoryLevel(row)));
    return part(context, 'Nodes', nodes.length === 0 ? emptyMessage(answer) : heading, body, miniBars);
  });
}
