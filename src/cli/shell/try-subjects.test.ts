import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { parseCallArgs } from './tool-words.ts';
import { tryEachSubject } from './try-subjects.ts';

function callWithWord(tool: string, word: string) {
  const lab = new HomeLab();
  for (const [index, name] of ['web.lan', 'twin', 'twin'].entries()) lab.addGuest(100 + index, { row: { name } });
  const { params, subjectNames } = parseCallArgs([tool, word], toolNamed);
  const read = (args: object) => lab.ask(tool, args, { tables: true, form: 'structured' });
  return tryEachSubject(params, subjectNames, { readAnswer: read, readTables: read });
}

test.each([
  ['list_guests', 'pve1', [100, 101, 102]],
  ['list_guests', 'web', [100]],
  ['list_guests', '.lan', [100]],
  ['check_backup_coverage', 'web.lan', [100]],
])('%s %s finds %j', async (tool, word, vmids) => {
  expect(await callWithWord(tool, word)).toMatchObject({ structured: { guests: vmids.map((vmid) => ({ vmid })) } });
});

test.each(['list_guests', 'list_hardware', 'list_recent_tasks', 'get_guest'])('%s rejects a mistyped word', async (tool) => {
  expect(await callWithWord(tool, 'pve9')).toMatchObject({ isError: true, errorKind: 'not-found' });
});

test('the name of two guests is not reported as an unknown node', async () => {
  expect(await callWithWord('list_recent_tasks', 'twin')).toMatchObject({ isError: true, text: expect.stringContaining('102') });
});
