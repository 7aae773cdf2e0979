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

test.each([
  ['a host that is also the name of another cluster', 'pve', { ca: 'AA' }, 'old'],
  ['a shared host, where the identity will decide', 'proxy', { ca: 'AA' }, 'proxy'],
  ['a shared host, and nothing to decide by', 'proxy', {}, 'pve'],
])('an entry from variables with %s', (_, cluster, clusterIdentity, name) => {
  const hosts = new Map([
    ['pve', ['proxy']],
    ['old', ['pve', 'proxy']],
  ]);
  expect(withCurrentNames({ id: 'PVE-B13', cluster, clusterIdentity, reason: 'r' }, hosts).cluster).toBe(name);
});
