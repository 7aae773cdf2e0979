import { describe, expect, test } from 'vitest';
import { recorded, simulated } from './scenes.ts';
import { prepareReports } from './sweeps.ts';

/** Other tokens and releases read backups and HA in other ways, so only those sources fail again. */
const only = (pattern: RegExp) => (all) =>
  all.filter(({ endpoint = '', storage }) => pattern.test(storage ? 'storage' : endpoint));

describe.each([
  ['the simulator', () => simulated({ role: 'full', release: '9.3' })],
  ['an auditor with the prune preview', () => simulated({ role: 'logs', release: '9.2.11' }), only(/backup|storage|tasks/)],
  ['an auditor without it', () => simulated({ release: '9.3' }), only(/backup|storage|tasks/)],
  ['a release with HA groups', () => simulated({ role: 'full', release: '7.4' }), only(/\/ha\/|pools/)],
  ['an auditor in the office', () => recorded('office-audit', { hasBackupServer: true })],
  ['the barn', () => recorded('barn')],
  ['the garage', () => recorded('garage')],
])('the report for %s', async (name, open, choose) => {
  const { illnesses, falseNewsOf } = await prepareReports(await open(), name, choose);
  test.each(illnesses)('has no news but %s', async (_, illness) => expect(await falseNewsOf(illness)).toEqual([]));
});
