/** A change is shown only to someone who asked for it, whole and behind its risk. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../support/harness.ts';
import { tableOf } from '../../support/read-answer.ts';
import { changesIn } from './looking-commands.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'full' });
});
afterAll(() => h.close());

const CHANGE =
  /Run: `|\b(?:qm|pct|pvesh|pvesm|ha-manager) (?:set|unlock|resize|resume)\b|\bpveum [a-z ]*(?:delete|modify)|dist-upgrade/;

test('the pattern finds the changes of a finding that was asked for', async () => {
  expect((await h.call('check_health', { check: ['G01'] })).text).toMatch(CHANGE);
});

test.each([
  ['check_health', {}],
  ['get_cluster_overview', {}],
  ['get_guest', { vmid: 110 }],
  ['review_access', {}],
])('%s %j shows no change', async (tool, args) => {
  for (const form of ['text', 'structured'] as const) {
    const { text, structured } = await h.call(tool, args, { form });
    expect(`${text} ${JSON.stringify(structured)}`).not.toMatch(CHANGE);
  }
});

test('review_access gives a change behind its risk, and its other commands only look', async () => {
  const rows = tableOf((await h.call('review_access', { fields: ['code', 'command', 'change'] })).text, 'findings');
  expect(rows.find((row) => row['code'] === 'token-expired')?.['change']).toMatch(
    /^This deletes .+\. Run: `pveum user token remove .+`$/,
  );
  expect(rows.flatMap((row) => changesIn(row['command'] || 'none'))).toEqual([]);
  const { structured } = await h.call('review_access', { fields: ['command'] }, { form: 'structured' });
  expect(structured?.['findings']).toContainEqual(expect.objectContaining({ command: 'pveum acl list' }));
});
