import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../util/time/clock.ts';
import { createNodeLedger } from './node-ledger.ts';

test.each([
  ['that is bounded, and has no boot time', true, undefined, 1],
  ['that is bounded, and has the same boot time', true, 1_000_000, 1],
  ["that is bounded, and has a namesake's boot time", true, 9_000_000, 0],
  ['that can hang for ever, and has no boot time', false, undefined, 0],
])('a request through another URL %s', (_, isBounded, bootedAt, count) => {
  const stateFolder = mkdtempSync(join(tmpdir(), 'ledger-'));
  onTestFinished(() => rmSync(stateFolder, { recursive: true }));
  const [theirs, ours] = ['https://a:8006', 'https://b:8006'].map((url) =>
    createNodeLedger({ stateFolder, urls: [url], tls: { fingerprints: [] } }, systemClock),
  );
  if (bootedAt !== undefined) theirs.noteBoot('pve2', bootedAt);
  const request = theirs.add('pve2', { isBounded });
  ours.noteBoot('pve2', 1_000_000);
  expect(ours.list('pve2')).toHaveLength(count);
  request.end('answered');
});
