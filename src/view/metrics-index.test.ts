import { expect, test } from 'vitest';
import { columns, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import type { Answer, Question, Replies } from './answers.ts';
import { toText } from './tree.ts';
import { viewAt } from './views.ts';

/** Opens Metrics on a cluster with these nodes, and returns whose metrics it asks for, its charts and its links. */
function openMetrics(...nodes: readonly { node: string; status: string }[]) {
  const answers: Readonly<Record<string, Answer>> = {
    check_capacity: { nodes: columns(...nodes), storages: columns({ storage: 'tank', node: 'pve', used_pct: 40 }) },
    get_metrics: {
      subject: { kind: 'node', id: 'pve' },
      percentages: columns({ series: 'cpu' }),
      points: columns({ time: '2026-12-25T08:00:00Z', cpu_pct: 5 }, { time: '2026-12-25T09:00:00Z', cpu_pct: 9 }),
    },
  };
  const repliesTo = (questions: Readonly<Record<string, Question>>): Replies =>
    Object.fromEntries(Object.entries(questions).map(([name, { tool }]) => [name, { answer: answers[tool] ?? {} }]));
  const { questions, draw } = viewAt('metrics', 'cluster', repliesTo);
  const drawn = draw(LIVE_PAGE, repliesTo(questions));
  return {
    asked: Object.values(questions).flatMap(({ tool, args }) => (tool === 'get_metrics' ? [args['node']] : [])),
    charts: visible(drawn, 'div').filter(({ attributes }) => attributes['class'] === 'plot').length,
    links: visible(drawn, 'a').map(({ attributes }) => attributes['href']),
  };
}

const PVE = { node: 'pve', status: 'online' };
const STORAGE_LINK = '#metrics/storage/tank/month/pve';

test('with one node, Metrics opens on its charts, and still leads to the storages', () => {
  expect(openMetrics(PVE)).toEqual({
    asked: ['pve'],
    charts: 1,
    links: expect.arrayContaining(['#metrics/node/pve/week', STORAGE_LINK]),
  });
});

test.each(['online', 'offline'])('with a second node that is %s, it offers the choice', (status) => {
  expect(openMetrics(PVE, { node: 'pve2', status })).toEqual({
    asked: [],
    charts: 0,
    links: expect.arrayContaining(['#metrics/node/pve', '#metrics/node/pve2', STORAGE_LINK]),
  });
});

test("until the nodes are known, it doesn't ask the user to choose one", () => {
  const drawn = viewAt('metrics').draw(LIVE_PAGE, { Capacity: undefined, Health: undefined });
  expect(visible(drawn, 'h1').map(toText)).toEqual(['Reading the nodes …']);
});

test("the only node's charts name their own gaps, but not the health check's", () => {
  const lacking = (why: string) => ({ answer: { coverage: 'partial', coverage_why: why } });
  const drawn = viewAt('metrics').draw(LIVE_PAGE, { Metrics: lacking('no history'), Health: lacking('no journal') });
  expect(toText(visible(drawn, 'summary')).match(/no (?:history|journal)/g)).toEqual(['no history']);
});
