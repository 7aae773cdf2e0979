/** `call --output json` is whole, or says that it isn't. */
import { expect, it } from 'vitest';
import { runCliInProcess } from '../../support/run-cli.ts';

async function callDemo(...words: string[]) {
  const { stdout, stderr } = await runCliInProcess(['call', ...words, '--output', 'json', '--demo'], {
    PROXMOX_MAX_ANSWER_CHARS: '2000',
  });
  return { answer: JSON.parse(stdout), saysOnePage: stderr.includes('only one page') };
}

it.each([
  ['list_storage', 'storages'],
  ['get_firewall_rules', 'rules'],
])('%s has all rows, whatever the limit of an answer', async (tool, table) => {
  const { answer, saysOnePage } = await callDemo(tool);
  expect(JSON.stringify(answer).length).toBeGreaterThan(2_000);
  expect(answer[table].length).toBeGreaterThan(0);
  expect([answer.shown, answer.cursor, saysOnePage]).toEqual([undefined, undefined, false]);
});

it('a list of tasks stays a page, and standard error says so', async () => {
  expect(await callDemo('list_recent_tasks')).toMatchObject({ answer: { cursor: expect.any(String) }, saysOnePage: true });
});
