/** The cards of check_health and get_cluster_overview. */

import { thousands } from '../answer/units.ts';
import { alarmsOf } from './alarms.ts';
import { type Answer, number, record, rows, text } from './answers.ts';
import { counts, doFirst } from './findings.ts';
import { headerOf } from './header.ts';
import { bar, filtersOf, link, links, part, route, type ViewContext } from './parts.ts';
import { pairs, plainParts } from './plain-parts.ts';
import { andMore, percent, table, used } from './table.ts';
import { type Child, h } from './tree.ts';

export function healthCard(place: ViewContext, answer: Answer): Child {
  return [
    findingsOf(place, answer),
    plainParts(place, answer, ['findings', 'ignored']),
    links(place, ['', 'The whole cluster'], ['incidents', 'What happened'], ['backups', 'Backups']),
  ];
}

export function overviewCard(place: ViewContext, answer: Answer): Child {
  return [
    findingsOf(place, answer),
    nodes(place, answer),
    guests(place, answer),
    capacity(place, answer),
    links(place, ['', 'The whole cluster'], ['backups', 'Backups'], ['guests', 'Guests'], ['metrics', 'Storage and metrics']),
  ];
}

function findingsOf(place: ViewContext, answer: Answer): Child {
  const asked = record(answer['asked']);
  const verdict = record(answer['verdict']);
  // A later page holds only some of the findings.
  const isLater = asked['cursor'] !== undefined;
  const title = text(verdict, 'says') ?? '';
  return [
    headerOf(
      place,
      { Answer: { answer } },
      isLater ? (text(answer, 'summary') ?? title) : title,
      filtersOf(asked),
      !isLater && counts(answer),
    ),
    doFirst(place, answer),
  ];
}

function nodes(place: ViewContext, answer: Answer): Child {
  const shown = rows(answer, 'nodes');
  if (shown.length === 0) return undefined;
  const cluster = record(answer['cluster']);
  const [all, online] = [number(cluster, 'nodes'), number(cluster, 'online')];
  const alarms = alarmsOf(answer);
  const level = (row: Answer) => alarms('memory', row['node']);
  const body = [
    table(
      [
        ['Node', (row) => link(place, route('metrics', 'node', text(row, 'node')), text(row, 'node'))],
        ['State', (row) => text(row, 'status')],
        ...used('CPU', 'cpu_pct', { level: (row) => alarms('cpu', row['node']) }),
        ...used('Memory', 'mem_pct', { level }),
      ],
      shown,
    ),
    andMore((all ?? 0) - shown.length),
    shown.map((row) => {
      const loss = text(row, 'if_node_fails');
      return loss !== undefined && h('p.m.nt', h('b', `If ${text(row, 'node')} fails:`), ` ${loss}`);
    }),
  ];
  const small = shown.map((row) => bar(number(row, 'mem_pct'), level(row)));
  return part(place, 'Nodes', all === undefined ? "usage can't be seen" : `${online} of ${all} online`, body, small);
}

function guests(place: ViewContext, answer: Answer): Child {
  const cluster = record(answer['cluster']);
  const [all = 0, running = 0] = [number(cluster, 'guests'), number(cluster, 'running')];
  if (all === 0) return undefined;
  const idle = Object.entries(record(answer['guests'])).map(([key, names]) => pairs({ [key]: names }));
  return part(place, 'Guests', `${thousands(running)} of ${thousands(all)} running`, idle);
}

function capacity(place: ViewContext, answer: Answer): Child {
  const { nodes, online, guests, running, ...cluster } = record(answer['cluster']);
  const memory = number(cluster, 'mem_pct');
  const heading = `CPU ${percent(number(cluster, 'cpu_pct'))}, memory ${percent(memory)}, storage ${percent(number(cluster, 'storage_used_pct'))}`;
  return answer['cluster'] !== undefined && part(place, 'Cluster', heading, pairs(cluster), bar(memory));
}
