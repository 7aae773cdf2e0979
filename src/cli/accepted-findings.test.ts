import { expect, test } from 'vitest';
import { withCurrentNames } from './accepted-findings.ts';

test.each([
  ['PROD', 'prod'],
  ['PVE1.example.com', 'prod'],
  ['Lab', 'Lab'],
])('an entry for the cluster %s is one for %s', (cluster, name) => {
  const hosts = new Map([['prod', ['pve1.example.com']]]);
  expect(withCurrentNames({ id: 'PVE-B13', cluster, reason: 'r' }, hosts).cluster).toBe(name);
});
