/** The page on several clusters opens with a real answer, which `npm run docs` renews. */
import { expect, it } from 'vitest';
import { answerForTerminal, callText } from '../../../src/cli/terminal-answer.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';
import { keepPart } from './keep.ts';

it('docs/clusters.md opens with a real answer', async () => {
  const [prod, lab] = [labWith(100, 101), labWith(100)];
  for (const each of [prod, lab]) each.responses['/cluster/backup/{id}/included_volumes'] = { children: [] };
  prod.storages[1].used = 0.87 * prod.storages[1].total;
  lab.disks[0].health = 'FAILED';
  const args = { severity: 'warning' };
  const { text, isError } = await askLabs({ prod, lab }, 'check_health', args);
  expect(isError, text).toBe(false);
  const lines = answerForTerminal(text, 100, { sections: ['findings'], columns: ['cluster', 'severity', 'id', 'what', 'on'] });
  const sample = ['```text', `$ mcp-proxmox call ${callText('check_health', args)}`, ...lines.filter(Boolean), '```'].join('\n');
  // The page explains these two rows.
  expect(sample).toMatch(/^lab +critical .*Disk failing +pve1.*\nprod +warning .*Storage nearly full +pve1.*\n```$/m);
  keepPart('docs/clusters.md', 'sample', sample);
});
