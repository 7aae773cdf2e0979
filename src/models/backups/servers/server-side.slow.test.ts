/** A failed backup leads to the backup server's side of it. */
import { afterAll, expect, test } from 'vitest';
import { suggestedCalls } from '../../../../test/support/follow-next.ts';
import { type Harness, openHarness } from '../../../../test/support/harness.ts';
import { serverSideStep } from './server-side.ts';

const withServer = await openHarness({ backupServer: {} });
const alone = await openHarness({ demo: withServer.demo });
afterAll(() => withServer.close());

const [failed] = [...withServer.demo.world.tasks.values()]
  .flat()
  .filter(({ type, status }) => type === 'vzdump' && status === 'job errors')
  .toSorted((a, b) => b.starttime - a.starttime);

async function stepsToServer(h: Harness, tool: string, args: Record<string, unknown>) {
  const { text } = await h.call(tool, args, { budgetMs: 600_000 });
  return suggestedCalls(text)
    .map(({ call }) => call)
    .filter(([name]) => name === 'list_backup_server_tasks');
}

test.each([
  ['get_task', { upid: failed?.upid }],
  ['list_recent_tasks', { state: 'problem', type: 'backup' }],
  ['check_backup_coverage', { vmid: 116 }],
  ['get_guest', { vmid: 116 }],
  ['get_incident_timeline', { since: '24h' }],
  ['get_incident_timeline', { since: '24h', vmid: 116 }],
])('%s leads there, if a server is configured', async (tool, args) => {
  const [[name = '', offered = {}] = []] = await stepsToServer(withServer, tool, args);
  expect(Date.parse(String(offered['since'])) / 1000).toBeLessThan(failed?.starttime ?? 0);
  expect((await withServer.call(name, offered)).isError).toBe(false);
  expect(await stepsToServer(alone, tool, args)).toEqual([]);
});

test("a token that can't see the server's tasks is led to the server's state instead", async () => {
  const owner = await openHarness({ demo: withServer.demo, backupServer: { role: 'owner' } });
  const { text } = await owner.call('get_task', { upid: failed?.upid }, { budgetMs: 600_000 });
  await owner.close();
  expect(suggestedCalls(text)[0]?.call).toEqual(['get_backup_server', {}]);
});

test('the finding about its job leads there', async () => {
  const leads = async (h: Harness) =>
    (await h.call('check_health', { check: ['B14'] }, { budgetMs: 600_000 })).text.includes(
      'list_backup_server_tasks state=failed',
    );
  expect([await leads(withServer), await leads(alone)]).toEqual([true, false]);
});

test.each([
  ['was cut off', { why: 'connection reset' }, true],
  ['had begun its snapshot', { why: 'ENOSPC', snapshotTime: 1 }, true],
  ['was locked', { why: 'VM is locked (snapshot)' }, false],
])('a guest that %s', (_, outcome, leads) => {
  expect(serverSideStep({ start: 1_800_000_000 }, [{ vmid: 100, result: 'failed', ...outcome }], true) !== undefined).toBe(leads);
});
