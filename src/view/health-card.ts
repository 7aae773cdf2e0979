/** The cards of check_health and get_cluster_overview. */

import { thousands } from '../answer/units.ts';
import { createAlarmLookup } from './alarms.ts';
import { type Answer, number, record, rows, text } from './answers.ts';
import { footnote } from './elements.ts';
import { severityCounts, urgentProblemsPart } from './findings.ts';
import { drawHeader } from './header.ts';
import { bar, filterLabels, link, links, part, route, type ViewContext } from './parts.ts';
import { labelledValues, plainParts } from './plain-parts.ts';
import { andMore, percent, table, usageBarColumns } from './table.ts';
import { type Child, h } from './tree.ts';

export function healthCard(context: ViewContext, answer: Answer): Child {
  return [
    headerAndFindings(context, answer),
    plainParts(context, answer, ['findings', 'ignored']),
    links(context, ['', 'The whole cluster'], ['incidents', 'What happened'], ['backups', 'Backups']),
  ];
}

export function overviewCard(context: ViewContext, answer: Answer): Child {
  return [
    headerAndFindings(context, answer),
    nodesPart(context, answer),
    guestsPart(context, answer),
    clusterPart(context, answer),
    links(context, ['', 'The whole cluster'], ['backups', 'Backups'], ['guests', 'Guests'], ['metrics', 'Storage and metrics']),
  ];
}

function headerAndFindings(context: ViewContext, answer: Answer): Child {
  const args = record(answer['asked']);
  const verdict = record(answer['verdict']);
  // A later page holds only some of the findings.
  const isLaterPage = args['cursor'] !== undefined;
  const title = text(verdict, 'says') ?? '';
  return [
    drawHeader(
      context,
      { Answer: { answer } },
      isLaterPage ? (text(answer, 'summary') ?? title) : title,
      filterLabels(args),
      !isLaterPage && severityCounts(answer),
    ),
    urgentProblemsPart(context, answer),
  ];
}

function nodesPart(context: ViewContext, answer: Answer): Child {
  const shown = rows(answer, 'nodes');
  if (shown.length === 0) return undefined;
  const cluster = record(answer['cluster']);
  const [total, online] = [number(cluster, 'nodes'), number(cluster, 'online')];
  const alarms = createAlarmLookup(answer);
  const memoryLevel = (row: Answer) => alarms('memory', row['node']);
  const body = [
    table(
      [
        ['Node', (row) => link(context, route('metrics', 'node', text(row, 'node')), text(row, 'node'))],
        ['State', (row) => text(row, 'status')],
        ...usageBarColumns('CPU', 'cpu_pct', { level: (row) => alarms('cpu', row['node']) }),
        ...usageBarColumns('Memory', 'mem_pct', { level: memoryLevel }),
      ],
      shown,
    ),
    andMore((total ?? 0) - shown.length),
    shown.map((row) => {
      const failureEffect = text(row, 'if_node_fails');
      return failureEffect !== undefined && footnote(h('b', `If ${text(row, 'node')} fails:`), ` ${failureEffect}`);
    }),
  ];
  const miniBars = shown.map((row) => bar(number(row, 'mem_pct'), memoryLevel(row)));
  return part(context, 'Nodes', total === undefined ? "usage can't be seen" : `${online} of ${total} online`, body, miniBars);
}

function guestsPart(context: ViewContext, answer: Answer): Child {
  const cluster = record(answer['cluster']);
  const [total = 0, running = 0] = [number(cluster, 'guests'), number(cluster, 'running')];
  if (total === 0) return undefined;
  const guestLists = Object.entries(record(answer['guests'])).map(([key, names]) => labelledValues({ [key]: names }));
  return part(context, 'Guests', `${thousands(running)} of ${thousands(total)} running`, guestLists);
}

function clusterPart(context: ViewContext, answer: Answer): Child {
  // Leave out the counts that the other sections show.
  const { nodes, online, guests, running, ...cluster } = record(answer['cluster']);
  const memory = number(cluster, 'mem_pct');
  const heading = `CPU ${percent(number(cluster, 'cpu_pct'))}, memory ${percent(memory)}`;
  return answer['cluster'] !== undefined && part(context, 'Cluster', heading, labelledValues(cluster), bar(memory));
}
