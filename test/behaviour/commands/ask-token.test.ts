import { expect, test } from 'vitest';
import { askToken } from '../../../src/cli/setup/connect.ts';
import { CLUSTER, SERVER } from '../../../src/cli/setup/setup-targets.ts';
import { reportSystemLogMismatch } from '../../../src/cli/setup/system-log.ts';

function dialog(answer?: boolean) {
  const said: string[] = [];
  const ui = {
    text: async ({ initial }) => initial,
    secret: async () => 'secret',
    confirm: async (_, byDefault = true) => answer ?? byDefault,
    info: () => undefined,
    warn: (text) => said.push(text),
    show: (_, lines) => said.push(...lines),
  };
  return { ui, names: (word: string) => said.some((line) => line.includes(word)) };
}

test.each([
  ['a cluster, by default', CLUSTER, undefined, true],
  ['a cluster, after a no', CLUSTER, false, false],
  ['a backup server', SERVER, true, false],
])('whether the steps grant the system log: %s', async (_, subject, answer, grants) => {
  const { ui, names } = dialog(answer);
  expect(await askToken(ui, subject)).toMatchObject({ wantsSystemLog: grants });
  expect(names('Sys.Syslog')).toBe(grants);
});

test.each([
  [true, false, ['pveum']],
  [false, true, ['PROXMOX_LOG_EXCERPTS']],
  [true, true, []],
  [false, false, []],
])('the system log, wanted: %s, held: %s', (wanted, held, cures) => {
  const { ui, names } = dialog();
  reportSystemLogMismatch(ui, { id: 'mcp@pve!assistant', wantsSystemLog: wanted }, held);
  expect(['pveum', 'PROXMOX_LOG_EXCERPTS'].filter(names)).toEqual(cures);
});
