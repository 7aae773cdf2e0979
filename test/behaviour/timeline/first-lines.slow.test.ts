import { expect, test } from 'vitest';
import { linesOfRecorded } from '../../support/recorded-lines.ts';

test.each([
  [
    'barn',
    'Node hv3 was fenced at 09:11Z, after it lost corosync links and quorum, and its watchdog expired. HA moved 101, 102, 105 to hv2. The journal has nothing before 08:57Z.',
  ],
  [
    'barn-healthy',
    'Node hv3 booted at 08:41Z (2 other nodes booted too). Nothing else stands out since 08:57Z (the journal has nothing before that).',
  ],
  [
    'mill-healthy',
    'No errors found since 05:12Z (the journal has nothing before that). mill2 logged a warning about ceph-crash at 05:17Z.',
  ],
  [
    'office-admin',
    expect.stringMatching(/^Replication failed for guest 502 \(erp-db\) at 18:47Z: No common base snapshot.*\)\.$/),
  ],
  ['office-audit', expect.stringMatching(/^Replication failed .*: No common base snapshot.* Couldn't read the journal\.$/)],
] as const)('the timeline of the %s', async (role, expected) => {
  expect((await linesOfRecorded(role, 'get_incident_timeline'))[0]).toEqual(expected);
});

test("a daemon's crash leads, and an error has one row however often it is summed up", async () => {
  const [headline, subline, ...rows] = await linesOfRecorded('mill', 'get_incident_timeline');
  expect(headline).toBe('Service ceph-osd@4 crashed on mill3 at 05:26Z. The journal has nothing before 05:12Z.');
  expect(subline).toMatch(/LRM on mill3 stopped/);
  const count = (words: string) => rows.filter((row) => row.includes(words)).length;
  expect(['Caught signal', 'had a read error', 'scrub errors', 'job errors'].map(count)).toEqual([1, 1, 1, 0]);
});

test("HA's second line is short, and the rest is kept", async () => {
  const [headline, subline = '', ...rest] = await linesOfRecorded('barn', 'get_ha_status');
  expect(headline).toBe(
    'HA manages 8 guests, with 7 started. HA has given up on vm:105 (error state). Node hv3 was fenced 21 min ago, after it lost corosync links and quorum, and its watchdog expired.',
  );
  expect(subline.length).toBeLessThan(240);
  expect(rest.join('\n')).toContain('If hv1 or hv3 fails, Ceph stops');
});

test("a journal's first line says whether its lines report trouble", async () => {
  const headlineOf = async (service: string) =>
    (await linesOfRecorded('mill', 'get_node_log', { node: 'mill2', service, lines: 3 }))[0];
  expect(await headlineOf('pvestatd')).toMatch(/ 3 of those shown look like errors or warnings\.$/);
  expect(await headlineOf('pmxcfs')).toMatch(/ None of those shown looks like an error or a warning\.$/);
});

test('a gap in the history leaves room for the verdict', async () => {
  const [headline] = await linesOfRecorded('barn', 'get_metrics', { vmid: 101, timeframe: 'hour' });
  expect(headline).toMatch(/\. No unusual change stands out\. .* have a gap of 2 min\.$/);
});
