import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { DAY } from '../../util/time/durations.ts';

const names = (count: number) => Array.from({ length: count }, (_, at) => `lib${at}`);

test.each([
  [30, 'upgrade', undefined, 'info'],
  [30, 'upgrade', 'dpkg failed', 'warning'],
  [30, 'install', undefined, 'warning'],
  [1, 'upgrade', undefined, 'warning'],
])('a backlog after a recent run with %i times %s (error: %s) is graded %s', async (count, action, error, severity) => {
  const packages = names(count).map((name) => ({ action, package: name }));
  const { session } = stubCall((path, _, query) => {
    const responses: Record<string, unknown> = {
      '/access/permissions': { [String(query['path'] ?? '/')]: { 'Sys.Audit': 1 } },
      '/cluster/resources': [{ type: 'node', node: 'n1', status: 'online', maxmem: 1, uptime: 90 * DAY }],
      '/nodes/{node}/version': { version: '9.3.1' },
      '/nodes/{node}/apt/update': names(60).map((name) => ({ Package: name, Origin: 'Debian' })),
      '/nodes/{node}/apt/history': [{ 'start-time': query['since'], 'end-time': query['until'], error, packages }],
    };
    return responses[path] ?? [];
  });
  const { structured } = await runTool(toolNamed('check_health'), { check: 'U01' }, session, {
    form: 'structured',
    maxChars: 10_000,
  });
  expect(structured?.['findings']).toMatchObject([{ severity }]);
});
