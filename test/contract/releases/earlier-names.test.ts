import { afterAll, expect, it } from 'vitest';
import { describeTool } from '../../../src/server/list-tools.ts';
import { openHarness } from '../../support/harness.ts';
import { toolNamed } from '../../support/tool-named.ts';

const harness = await openHarness();
afterAll(() => harness.close());
const data = async (tool: string, args: Record<string, unknown>) =>
  JSON.parse((await harness.call(tool, args, { form: 'structured' })).text);

it("structured output has an old key beside today's, and the schema marks it", async () => {
  const [node] = (await data('list_nodes', {})).nodes;
  expect(node.cores).toBeGreaterThan(0);
  expect(node.cores).toBe(node.cpus);
  expect(describeTool(toolNamed('list_nodes'), true).outputSchema).toMatchObject({
    properties: { nodes: { items: { properties: { cores: { deprecated: true, description: 'Use cpus' } } } } },
  });
});

it('an old section has the same rows', async () => {
  const answer = await data('get_metrics', { node: 'pve1' });
  expect(answer.shares.length).toBeGreaterThan(0);
  expect(answer.shares).toEqual(answer.percentages);
});

it('text has old columns only on request', async () => {
  const header = async (fields?: string[]) =>
    (await harness.call('list_guests', { fields })).text
      .split('\n')
      .find((line) => line.startsWith('vmid'))
      ?.split('\t');
  expect(await header()).toContain('cpus');
  expect((await header())?.filter((name) => ['cores', 'disk', 'template'].includes(name))).toEqual([]);
  expect(await header(['vmid', 'cores', 'template'])).toEqual(['vmid', 'cores', 'template']);
});

it('old values and check ids select what they did', async () => {
  expect(toolNamed('check_health').prepare({ check: ['PVE-C05', 'c06'] }).args).toEqual({ check: ['PVE-N11', 'PVE-N12'] });
  expect(toolNamed('check_backup_coverage').prepare({ state: 'job-but-no-backup' }).args).toEqual({
    state: 'no-usable-backup-found',
  });
  expect((await data('list_storage', { content: 'none' })).storages).toMatchObject([{ type: 'iscsi' }]);
});

it("a failed task still has critical findings, although the demo's newest one has none at some hours", async () => {
  const { tasks } = await data('list_recent_tasks', { state: 'failed', node: 'pve2', fields: ['upid'] });
  const { findings } = await data('get_task', { upid: tasks[0].upid });
  expect(findings.map(({ severity }) => severity)).toContain('critical');
});

it("a task's findings can still be critical, although the demo's clocks no longer are", async () => {
  const { tasks } = await data('list_recent_tasks', { state: 'problem' });
  const answers = await Promise.all(tasks.map(({ upid }) => harness.call('get_task', { upid }, { form: 'structured' })));
  // The demo has deleted the logs of its older tasks.
  const findings = answers.flatMap(({ structured }) => structured?.findings ?? []);
  expect(findings.map(({ severity }) => severity)).toContain('critical');
});
