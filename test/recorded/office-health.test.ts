/** The recorded office has 16 known faults. The first answer must name them, with the recommended token. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { tableOf } from '../support/read-answer.ts';
import { openOffice } from './office.ts';

/** Each fault's object and cause, as they must stand together in a row. */
const FAULTS: readonly (readonly [number, ...RegExp[]])[] = [
  [1, /QDevice/, /Connect failed/],
  [2, /502-0/, /No common base snapshot/, /HA .*stale/],
  [3, /502/, /scsi1/, /510/, /mp0/, /mp1/, /excluded/],
  [4, /512 dms/, /not in any backup job/],
  [5, /552 nextcloud/, /stale lock/],
  [6, /usb-offsite/, /not .*mounted/, /root file system/],
  [7, /hv01/, /metadata/, /94%/],
  [8, /501 dc02/, /hv01/, /failback/],
  [9, /551 proxy/, /only hv02/],
  [10, /511 pbx/, /VLAN 40/],
  [11, /550 web/, /firewall=0/],
  [12, /520/, /564/, /MAC/],
  [13, /hv02 \/dev\/sda/, /37 reallocated/],
  [14, /nobody/, /replication/],
  [15, /mbrandt@pve/, /second factor/],
  [16, /hv01/, /Enterprise repository/, /subscription/],
];

let office: Awaited<ReturnType<typeof openOffice>>;
beforeAll(async () => {
  office = await openOffice('audit');
});
afterAll(() => office.close());

function faultsIn(rows: ReturnType<typeof tableOf>): readonly number[] {
  const lines = rows.filter((row) => row['severity'] !== 'info').map((row) => Object.values(row).join(' '));
  return FAULTS.filter(([, ...words]) => lines.some((line) => words.every((word) => word.test(line)))).map(([fault]) => fault);
}

test('check_health names all 16 faults in 6,500 characters', async () => {
  const { text } = await office.call('check_health');
  expect(faultsIn(tableOf(text))).toEqual(FAULTS.map(([fault]) => fault));
  expect(text.length).toBeLessThanOrEqual(6_500);
});

test.each([10_000, 3_000])(
  'with room for %i characters, the overview starts with the faults that risk the most',
  async (maxChars) => {
    const { text } = await office.call('get_cluster_overview', {}, { maxChars });
    expect(faultsIn(tableOf(text, 'findings').slice(0, 8))).toEqual(expect.arrayContaining([1, 2, 3, 6]));
    expect(text.length).toBeLessThanOrEqual(3_500);
  },
);

test('a token for two guests learns of their failing replication, and of how little it sees', async () => {
  const narrow = await openOffice('two');
  const { structured } = await narrow.call('check_health', {}, { form: 'structured' });
  expect(structured).toMatchObject({
    coverage: 'partial',
    summary: expect.stringContaining('This token sees only guests 502, 503.'),
    verdict: { all_clear: false },
    unexpected_gaps: expect.arrayContaining(['the rest of the cluster']),
  });
  expect(structured?.['findings']).toContainEqual(expect.objectContaining({ id: 'PVE-R01', severity: 'critical' }));
  await narrow.close();
});

test('the stale lock is dated by the backup that died twelve days ago, and only its node is asked', async () => {
  const { structured } = await office.call('check_health', { check: 'G01' }, { form: 'structured' });
  expect(structured?.['findings']).toMatchObject([{ evidence: expect.stringContaining('2026-12-13') }]);
  const asked = office.server.requests.filter(({ query }) => query['statusfilter'] === 'unknown');
  expect(new Set(asked.map(({ path }) => path))).toEqual(new Set(['/nodes/hv02/tasks']));
});
