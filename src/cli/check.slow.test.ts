import { expect, test } from 'vitest';
import { runCliInProcess } from '../../test/support/run-cli.ts';
import { JOURNAL_NOTICE } from './check/cluster-report.ts';
// The command loads this when it runs, which would count against the test's time.
import './check.ts';

test('--optional shows a grant that allows changes after its risk', async () => {
  const { stdout } = await runCliInProcess(['check', '--demo', '--optional']);
  expect(stdout).toMatch(/Risk: .*\n +pveum role add MCPDiskWrite/);
});

test('a token without Sys.Syslog is shown how to grant it, and one with it is told what that shows', async () => {
  const grant = /pveum acl modify \/ --tokens \S+ --roles LogReader/;
  const without = await runCliInProcess(['check', '--demo', 'auditor']);
  expect(without.stdout).toMatch(grant);
  const { stdout } = await runCliInProcess(['check', '--demo', 'logs']);
  expect(stdout).not.toMatch(grant);
  expect(stdout.replace(/\s+/g, ' ')).toContain(`${JOURNAL_NOTICE} PROXMOX_LOG_EXCERPTS=false`);
});
