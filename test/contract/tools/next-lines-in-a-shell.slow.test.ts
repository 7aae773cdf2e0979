/** The call in a `Next:` line can be pasted into a shell, whatever the cluster's users are called and whatever the caller typed. */
import { spawnSync } from 'node:child_process';
import { expect, it, vi } from 'vitest';
import { parseCallArgs } from '../../../src/cli/shell/tool-words.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { representatives } from '../../support/combinations.ts';
import { examplesFor, examplesOf } from '../../support/examples.ts';
import { followNext, suggestedCalls, type ToolCall } from '../../support/follow-next.ts';
import { openWithTasksOf } from '../../support/odd-names.ts';
import { toolNamed } from '../../support/tool-named.ts';

vi.setConfig({ testTimeout: 300_000 });

const USER = String.raw`o'b!x#$(true)${'`true`'}"<node>|~*?;&%2F\x3a{a,b}ü@example.com@entra`;
const QUERY = `it's $HOME "and" !more*`;
const SINCE = '3 days ago';

const OWN_CALLS: readonly ToolCall[] = [
  ['list_recent_tasks', { user: USER }],
  ['search_inventory', { query: QUERY }],
  ['get_incident_timeline', { grep: QUERY, node: 'pve1' }],
  ['get_incident_timeline', { grep: 'error|fail', since: SINCE }],
  ['get_incident_timeline', { vmid: 120, since: SINCE }],
  ['check_health', { deep: true, fields: ['id', 'next'] }],
  ['list_backup_server_tasks', { state: 'failed' }],
  ['get_backup_server', {}],
];

const hasBash = process.platform !== 'win32' && spawnSync('bash', ['-c', 'true']).status === 0;

/** Returns the words that bash makes of each line. It expands `!` as at a prompt, and a pattern that matches no file is an error. */
function wordsInBash(lines: readonly string[]): readonly (readonly string[])[] {
  const script = ['set -o history -o histexpand', 'shopt -s failglob', ...lines.map((line) => `printf '%s\\t' ${line}; echo`)];
  const env = { PATH: process.env['PATH'], HISTFILE: '' };
  const { stdout, stderr } = spawnSync('bash', ['--norc'], { input: script.join('\n'), encoding: 'utf8', env });
  expect(stderr).toBe('');
  return stdout
    .split('\t\n')
    .slice(0, -1)
    .map((line) => line.split('\t'));
}

it.skipIf(!hasBash)('bash hands every suggested call the very values that a model would copy', async () => {
  const { harness, upids } = await openWithTasksOf(USER, { role: 'full' });
  const examples = examplesFor(harness.demo.world);
  const exampleCalls = clusterTools.flatMap((tool) =>
    representatives(examplesOf(tool, examples), 3).map((args): ToolCall => [tool.name, args]),
  );
  const suggested = new Map<string, ToolCall>();
  const { faults } = await followNext(
    async (tool, args) => {
      const outcome = await harness.call(tool, args);
      for (const { written, call } of suggestedCalls(outcome.text)) if (written !== call[0]) suggested.set(written, call);
      return outcome;
    },
    [...exampleCalls, ...OWN_CALLS],
  );
  await harness.close();
  expect(faults).toEqual([]);

  const pasted = wordsInBash([...suggested.keys()]).map((words) => {
    const { tool = '', params } = parseCallArgs(words, toolNamed);
    return toolNamed(tool).prepare(params).args;
  });
  expect(pasted).toEqual([...suggested.values()].map(([tool, args]) => toolNamed(tool).prepare(args).args));

  const valuesOf = (name: string): readonly unknown[] => pasted.flatMap((args) => args[name] ?? []);
  expect(valuesOf('upid').length).toBeGreaterThan(5);
  expect([...upids]).toEqual(expect.arrayContaining([...valuesOf('upid')]));
  expect(valuesOf('grep')).toEqual(expect.arrayContaining([USER, '*']));
  expect(valuesOf('query')).toContain(QUERY);
  expect(valuesOf('since')).toContain(SINCE);
});
