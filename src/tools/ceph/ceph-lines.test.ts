import { expect, test } from 'vitest';
import { digestOfRows } from '../../../test/support/digest.ts';
import { lastErrorsOf } from './ceph-lines.ts';

test("a dead OSD gets its own last errors, and not another daemon's", () => {
  const digest = digestOfRows([
    [300, 'ceph-osd: osd.3 0 OSD:init: unable to mount object store'],
    [200, 'ceph-osd: bluestore(/var/lib/ceph/osd/ceph-31/block) failed to open: (5) Input/output error'],
    [100, 'ceph-mon: error opening mon data directory'],
  ]);
  const examplesOf = (kind: string, name: string) => lastErrorsOf(digest, { kind, name }).map(({ example }) => example);
  expect(examplesOf('osd', '3')).toEqual([expect.stringContaining('unable to mount')]);
  expect(examplesOf('osd', '31')).toEqual([expect.stringContaining('failed to open')]);
  expect(examplesOf('mon', 'n1')).toEqual([expect.stringContaining('error opening')]);
});
