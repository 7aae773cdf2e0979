import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { pveumLines } from '../../../src/cli/setup/token-steps.ts';
import { answerForTerminal } from '../../../src/cli/terminal-answer.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { openHarness } from '../../support/harness.ts';
import { keepPart } from './keep.ts';

it("the README's answer is real", async () => {
  const demo = await openHarness({ frozenClock: true, coarseHistory: false, backupServer: {}, crash: true, systemLog: true });
  const { text, isError } = await demo.call('check_health', { limit: 4 });
  await demo.close();
  expect(isError, text).toBe(false);
  const lines = answerForTerminal(text, 100, { sections: ['findings'], columns: ['severity', 'what', 'on'] });
  const part = ['```text', '> What is broken?', ...lines, '```'].join('\n');
  expect(part).not.toContain('…');
  keepPart('README.md', 'broken', part);
});

it('the README counts the tools and checks', () => {
  const tools = `[${catalog.length} tools](docs/tools/README.md)`;
  const checks = `[${healthChecks.length} health checks](docs/health-checks.md)`;
  keepPart('README.md', 'scope', `It has ${tools} and ${checks}, for Proxmox VE 7.4 to 9.3 and Backup Server 3 and 4.`);
});

it('SETUP.md creates the token with the same commands as setup', () => {
  const page = readFileSync('SETUP.md', 'utf8').replaceAll("'", '');
  for (const line of pveumLines('mcp@pve!assistant')) expect(page).toContain(line.replaceAll("'", ''));
});
