import { readFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { logGrantLines } from '../../models/access/token-grants.ts';
import { createTokenLines } from '../../models/backup-server/token-commands.ts';
import { askToken } from './connect.ts';
import { CLUSTER } from './setup-targets.ts';
import { pveumLines, webSteps } from './token-steps.ts';

it('prints the same commands as SETUP.md', () => {
  const guide = readFileSync('SETUP.md', 'utf8').replaceAll("'", '');
  for (const line of [pveumLines, logGrantLines].flatMap((lines) => lines('mcp@pve!assistant')))
    expect(guide).toContain(line.replaceAll("'", ''));
});

it('handles quotation marks and @ in user names', () => {
  expect(pveumLines("o'neil@corp.ad!t1")).toContain("pveum acl modify / --tokens 'o'\\''neil@corp.ad!t1' --roles PVEAuditor");
  expect(webSteps('a@b@corp!t1')[0]).toContain('user name a@b, realm corp');
});

it('prints the same commands for a backup server as its guide', () => {
  expect(readFileSync('docs/backup-server.md', 'utf8')).toContain(createTokenLines('mcp@pbs!assistant').join('\n'));
});

it('suggests the same expiry as SETUP.md', () => {
  const [flag] = /--expire \$\(.*?\)/.exec(readFileSync('SETUP.md', 'utf8')) ?? [];
  expect(CLUSTER.tokenNote).toContain(flag);
});

it("shows the web interface's steps right after the commands, and the expiry before both", async () => {
  const id = 'mcp@pve!assistant';
  const print = vi.fn();
  const ui = {
    info: print,
    show: (_, lines) => print(lines),
    text: async () => id,
    confirm: async () => false,
    secret: async () => 'x',
  };
  await askToken(ui, CLUSTER);
  expect(print.mock.calls.slice(-3)).toEqual([[CLUSTER.tokenNote], [pveumLines(id)], [webSteps(id)]]);
});
