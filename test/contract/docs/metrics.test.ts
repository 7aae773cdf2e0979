import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createMetrics } from '../../../src/server/metrics.ts';

function namesIn(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, name = '']) => name);
}

it('docs/http.md lists every metric, with its type and labels', () => {
  const metrics = createMetrics();
  metrics.call({ caller: { name: 'alice' }, tool: 'list_nodes', args: {}, outcome: undefined, started: 0, finished: 1 });
  metrics.answered(200);
  metrics.refused('rate');
  const text = metrics.render();
  const served = [...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(([, name, type]) => {
    const [labels = ''] = namesIn(text, new RegExp(`^${name}(?:_count)?\\{(.*)\\}`, 'gm'));
    return [name, type, ...namesIn(labels, /(\w+)=/g)].join(' ');
  });
  const rows = readFileSync('docs/http.md', 'utf8').matchAll(/^\| `(\w+)` \| (counter|gauge|histogram) \|([^|]*)\|/gm);
  const listed = [...rows].map(([, name, type, labels = '']) => [name, type, ...namesIn(labels, /`(\w+)`/g)].join(' '));
  expect(served).toContain('mcp_proxmox_calls_total counter tool outcome');
  const advice = 'give each metric a row in the table in docs/http.md, with its type and labels';
  expect(listed.sort(), advice).toEqual(served.sort());
});
