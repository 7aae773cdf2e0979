import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { headlineOf, recordOf, sublineOf, tableOf } from '../../../test/support/read-answer.ts';
import { withoutHardDisks } from '../../../test/support/without-hard-disks.ts';

describe('get_cluster_overview', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ coarseHistory: true });
  });
  afterAll(() => h.close());

  test('describes a broken cluster in under 3,500 characters', async () => {
    const { text } = await h.call('get_cluster_overview');
    expect(text.length).toBeLessThan(3_500);
    expect(text).not.toMatch(/undefined|NaN|\[object/);
    expect(sublineOf(text)).toMatch(
      /\. Cluster demo \(Proxmox VE 9\.3\.1\) is quorate, with 2 of 3 nodes online; it has 32 guests \(17 running\) and 3 templates\.$/,
    );
    const findings = tableOf(text, 'findings').map((row) => `${row['what']}: ${row['on']} ${row['evidence']}`);
    const says = (words: RegExp) => expect(findings.filter((finding) => words.test(finding))).toHaveLength(1);
    expect(findings.length).toBeGreaterThanOrEqual(8);
    expect(text).toMatch(/^Note: check_health lists \d+ more findings/m);
    // Failures, and when they started.
    says(/^Node offline: pve3 .*HA last heard from it .*1\.1 d ago/);
    // The failing disk is a hard disk, which the overview doesn't wake.
    says(/^ZFS pool [a-z ]+: pve1 tank/);
    expect(text).toMatch(/^Not checked: SMART of hard disks/m);
    const guests = recordOf(text, 'guests');
    expect(guests['off']).toContain('205 samba');
    expect(guests['suspended']).toMatch(/^125 sleepy[,;] 107 hibernated \(suspended to disk, locked\)$/);
    expect(guests['locked']).toMatch(/^109 .*, 110 .*, 116 mail-gw \(backup\), 202 /);
    expect(guests['busy']).toContain('vzdump 116 mail-gw (started');
    // Each online node's row predicts what would happen if that node failed too.
    const nodes = tableOf(text, 'nodes');
    expect(nodes.map((n) => [n['node'], n['if_node_fails']])).toEqual([
      ['pve3', ''],
      [
        'pve2',
        '6 guests would stop; 1 paused or waiting guest would be down; quorum would be lost, so HA would also fence pve1; the clone of 123 would be aborted',
      ],
      // Losing quorum wouldn't fence pve2, because its HA manager is dead and so its watchdog isn't active.
      [
        'pve1',
        '11 guests would stop; 2 paused or waiting guests would be down; quorum would be lost; the backup of 116 would be aborted',
      ],
    ]);
  });

  test('shows the top of the findings of check_health with the same counts, at the first call as at the second', async () => {
    const rows = (text: string) => tableOf(text, 'findings').map((row) => `${row['severity']} ${row['what']}`);
    const counts = (text: string) => /(\d+) critical problems(?:,| and) (\d+) warnings/.exec(text)?.slice(1).join();
    h.session.clearCache();
    // Only hard disks are read differently.
    onTestFinished(withoutHardDisks(h.demo));
    const first = await h.call('get_cluster_overview');
    const second = await h.call('get_cluster_overview');
    const health = await h.call('check_health', { ignored: true }, { maxChars: 40_000 });
    expect(counts(health.text)).toBeDefined();
    for (const { text } of [first, second]) {
      expect(rows(text)).toEqual(rows(health.text).slice(0, rows(text).length));
      expect(counts(text)).toBe(counts(health.text));
    }
  });

  test('its data has the warnings too, however many findings are critical', async () => {
    const { structured } = await h.call('get_cluster_overview', {}, { form: 'structured', maxChars: 40_000 });
    expect(structured?.['findings']).toContainEqual(expect.objectContaining({ severity: 'warning' }));
  });

  test('at 3,000 characters it still has the top findings and the nodes', async () => {
    // A note on reused data would take a row's room, depending on how long the earlier tests took.
    h.session.clearCache();
    const { text } = await h.call('get_cluster_overview', {}, { maxChars: 3_000 });
    expect(tableOf(text, 'findings').length).toBeGreaterThanOrEqual(6);
    expect(tableOf(text, 'nodes')).toHaveLength(3);
  });

  test('reports the same number of failed tasks as list_recent_tasks', async () => {
    const overview = await h.call('get_cluster_overview');
    const { text } = await h.call('list_recent_tasks', { state: 'failed', since: '24h' });
    expect(/(\d+) tasks failed/.exec(overview.text)?.[1]).toBe(/^(\d+) tasks failed/.exec(text)?.[1]);
  });

  test('T7 reports no quorum problem on a standalone node', async () => {
    const alone = await openHarness({ standalone: true, coarseHistory: true });
    const { text } = await alone.call('get_cluster_overview');
    expect(sublineOf(text)).toMatch(/Node pve1( \(Proxmox VE 9\.3\.1\))? is standalone/);
    expect(recordOf(text, 'cluster')['quorum']).toBe('not needed: standalone node');
    expect(text).not.toMatch(/quorate/i);
    expect(alone.demo.requests.some((r) => r.path.startsWith('/cluster/config'))).toBe(false);
    await alone.close();
  });

  test('without privileges, shows what is known, and reports the rest as hidden', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'get_cluster_overview');
    expect(text).toMatch(/^.*This token can't see any guests\.\n.*has 2 of 3 nodes online\./);
    for (const what of ['Sys.Audit on /', 'VM.Audit on /vms', 'Datastore.Audit on /storage'])
      expect(text).toMatch(new RegExp(`^Hidden: .*: needs ${what}`, 'm'));
    expect(text).not.toMatch(/## guests|if_node_fails/);
    expect(headlineOf(text)).toMatchInlineSnapshot(
      `"This token has no privileges, so almost nothing can be seen. pve3 is offline. Only 32 of 224 checks could be run. This token can't see any guests."`,
    );
  });

  test('shows a scoped token its guests, but not the impact of a node failure', async () => {
    const { text, isError } = await callAs(h.demo, 'scoped', 'get_cluster_overview');
    expect(isError).toBe(false);
    expect(text).toMatch(/\d+ visible guests/);
    // Predicting which guests HA would restart requires the quorum votes, which this token can't see.
    expect(text).not.toContain('if_node_fails');
  });

  test('a lost quorum is reported first, and the guests are left alone', async () => {
    const lost = await openHarness();
    const { nodes } = worldOf(lost.demo);
    nodes.splice(0, nodes.length, ...nodes.map((node) => ({ ...node, online: node.local === true })));
    const { text } = await lost.call('get_cluster_overview');
    expect(text).toMatch(
      /^No quorum, so nothing can be changed or started\. pve2 and pve3 are offline, so the state of their 10 guests is unknown/,
    );
    expect(recordOf(text, 'cluster')['quorum']).toMatchInlineSnapshot(
      `"NO: the configuration is read-only, 1 of 3 votes present, 2 needed"`,
    );
    expect(lost.demo.requests.filter(({ path }) => /\/(?:snapshot|agent)\b/.test(path))).toEqual([]);
    await lost.close();
  });

  test("if the votes can't be read, the quorum is still shown", async () => {
    const off = h.demo.faults.add({ kind: 'status-500', match: '/cluster/config' });
    h.session.clearCache();
    const { text } = await h.call('get_cluster_overview');
    off();
    expect(recordOf(text, 'cluster')['quorum']).toBe('yes');
    expect(text).toContain('Problem (upstream)');
  });

  test('a large cluster gets a short answer too', async () => {
    const big = await openHarness({ nodes: 8, guests: 150, coarseHistory: true });
    const { text } = await big.call('get_cluster_overview');
    expect(text.length).toBeLessThan(3_500);
    expect(text).toContain('5 of 8 nodes shown');
    await big.close();
  });
});

test("a QDevice that couldn't be read isn't taken for none", async () => {
  const harness = await openHarness();
  try {
    harness.demo.faults.add({ kind: 'status-500', match: /\/cluster\/config\/qdevice/ });
    const { structured } = await harness.call('get_cluster_overview', {}, { form: 'structured', maxChars: 100_000 });
    expect(structured).toMatchObject({ cluster: { qdevice: 'could not be read' } });
  } finally {
    await harness.close();
  }
});
