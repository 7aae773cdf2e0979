/** What the briefing claims about jobs when the server refuses a request. */
import { expect, test } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { dataOf, WHOLE } from './answers.ts';
import { openRecordedServer } from './replay.ts';

async function briefingWithout(refused: RegExp) {
  const { session } = openRecordedServer('auditplus', {
    change: (path, usual, query) =>
      refused.test(`${path} ${query.get('ns')}`) ? { status: 403, error: 'permission check failed' } : usual,
  });
  return dataOf(await runTool(toolNamed('get_backup_server'), {}, [session], { maxChars: 200_000, ...WHOLE }));
}

test.each([/main\/namespace/, /main\/groups/, /main\/snapshots/, /main\/groups customers\/acme$/])(
  "a verify job's OK is unconfirmed without %s",
  async (refused) => {
    const { jobs } = await briefingWithout(refused);
    const states = Object.fromEntries(jobs.map(({ job, state }) => [job, state]));
    expect(states).toMatchObject({ 'verify-customers': 'unconfirmed-ok', 'verify-archive': 'ok', 'verify-office': 'failed' });
  },
);

test("garbage collection is unknown on a datastore that refuses the token, and can't start on a broken one", async () => {
  const { datastores } = await briefingWithout(/main\/namespace/);
  const states = Object.fromEntries(datastores.map(({ datastore, gc }) => [datastore, gc]));
  expect(states).toMatchObject({ main: undefined, oldnas: 'cannot-start' });
});
