import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordOf, tableOf } from '../../../test/support/read-answer.ts';
import { FIRST_PAGE, stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { listNodeDisks } from './list-node-disks.ts';

describe('list_node_disks', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists disks, thin pools with metadata, ZFS pools with their faults, and directories', async () => {
    const { text, stats } = await h.call('list_node_disks', { node: 'pve1' });
    const disks = worldOf(h.demo)
      .disks('pve1')
      .disks.filter((d) => d.parent === undefined);
    expect(tableOf(text, 'disks').map((d) => d['disk'])).toEqual(disks.map((d) => d.devpath).sort());
    expect(tableOf(text, 'lvmthin')[0]).toMatchObject({ pool: 'pve/data', used: '78%', metadata_used: '96%' });
    expect(tableOf(text, 'zfs')[0]).toMatchObject({ pool: 'tank', health: 'DEGRADED' });
    expect(tableOf(text, 'zfs_faults')[0]).toMatchObject({ pool: 'tank', state: 'FAULTED', checksum_errors: '217' });
    expect(tableOf(text, 'directories')[0]?.['path']).toBe('/mnt/backup');
    expect(text.split('\n').slice(0, 2)).toMatchInlineSnapshot(
      `
      [
        "ZFS pool tank on pve1 is degraded and has faults on /dev/sdb.",
        "Also, thin pool pve/data on pve1 has used 96% of its metadata. SMART wasn't read, because that may wake disks (health=true reads it).",
      ]
    `,
    );
    // The inventory, the node's status, five lists, the ZFS pool's details, the storages and the token's rights, then one for each guest.
    const configs = h.demo.requests.filter((r) => r.path.endsWith('/config'));
    expect(stats.requests - configs.length).toBe(12);
    expect(new Set(configs.map((r) => r.path.split('/')[2]))).toEqual(new Set(['pve1']));
  });

  test('a disk names the pools, storages and guests on it', async () => {
    const { text } = await h.call('list_node_disks', { node: 'pve1', sections: ['disks'] });
    const [system, , mirrored, passedThrough] = tableOf(text);
    expect(system).toMatchObject({ disk: '/dev/nvme0n1', use: 'LVM', pools: 'pve', storages: 'local, local-lvm' });
    expect(mirrored).toMatchObject({ disk: '/dev/sdb', pools: 'tank', storages: 'tank', guests: '101, 109, 112, 202, 203, 205' });
    expect(passedThrough).toMatchObject({ disk: '/dev/sdc', storages: '', guests: '101' });
  });

  test('sleeping disks are not woken unless health=true', async () => {
    const before = h.demo.requests.length;
    const quiet = await h.call('list_node_disks', { node: 'pve2', sections: ['disks'] });
    expect(quiet.text).toContain('health=true');
    expect(tableOf(quiet.text)[0]).not.toHaveProperty('health');
    const health = await h.call('list_node_disks', { node: 'pve2', sections: ['disks'], health: true });
    expect(tableOf(health.text)[0]).toMatchObject({ health: 'PASSED', life_left: '38%' });
    const asked = h.demo.requests.slice(before).filter((r) => r.path === '/nodes/pve2/disks/list');
    expect(asked.map((r) => r.query['skipsmart'])).toEqual(['1', undefined]);
  });

  test('without node=, health=true checks the disks of all nodes, worst first', async () => {
    const { text } = await h.call('list_node_disks', { health: true });
    expect(text.split('\n').slice(0, 2)).toMatchInlineSnapshot(
      `
      [
        "ZFS pool tank on pve1 is degraded and has faults on /dev/sdb. Couldn't check pve3 (offline).",
        "Also, /dev/sdb on pve1 is failing and /dev/sdd on pve1 is 96% worn. The health of 1 disk is unknown.",
      ]
    `,
    );
    const rows = tableOf(text, 'disks');
    expect(rows.slice(0, 3).map((r) => [r['node'], r['disk'], r['life_left']])).toEqual([
      ['pve1', '/dev/sdb', ''],
      ['pve1', '/dev/sdd', '4%'],
      ['pve2', '/dev/sda', '38%'],
    ]);
    expect(rows[0]?.['errors']).toBe('2216 reallocated sectors, 144 pending sectors, 96 uncorrectable errors');
    expect(rows.find((r) => r['disk'] === '/dev/nvme0n1')).toMatchObject({ health: 'PASSED', life_left: '91%' });
    expect(tableOf(text, 'zfs_faults')[0]).toMatchObject({ node: 'pve1', pool: 'tank', disk: '/dev/sdb' });
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    const before = h.demo.requests.length;
    await h.call('list_node_disks', {});
    const talking = h.demo.requests.slice(before).filter((r) => /\/disks\/(?:list|smart)$/.test(r.path));
    expect(talking.filter((r) => r.query['skipsmart'] !== '1')).toEqual([]);
  });

  test('a failing disk is reported in the first line', async () => {
    const { text } = await h.call('list_node_disks', { node: 'pve1', sections: ['disks'], health: true });
    expect(text.split('\n').slice(0, 2)).toEqual([
      '/dev/sdb on pve1 is failing.',
      'Also, /dev/sdd on pve1 is 96% worn. The health of 1 disk is unknown.',
    ]);
  });

  test('smart= shows the SMART values of one disk, as a table or as text', async () => {
    const sata = await h.call('list_node_disks', { node: 'pve1', smart: 'sdb' });
    expect(sata.text.split('\n')[0]).toMatchInlineSnapshot(
      `"/dev/sdb on pve1 is failing: 1 failed attribute, 2216 reallocated sectors, 144 pending sectors, 96 uncorrectable errors."`,
    );
    expect(tableOf(sata.text, 'smart_attributes')[0]).toMatchObject({
      attribute: 'Reallocated_Sector_Ct',
      raw: '2216',
      failed: 'at or below threshold',
    });
    const nvme = await h.call('list_node_disks', { node: 'pve1', smart: '/dev/nvme0n1' });
    expect(nvme.text).toContain('Percentage Used:                    9%');
    expect(recordOf(nvme.text, 'smart')['life_left']).toBe('91%');
  });

  test.each([
    [{ node: 'pve1', smart: 'sdz' }, /Did you mean \/dev\/sda\?/],
    [{ node: 'pve1', smart: '../../etc/shadow' }, /is not a disk/],
    [{ smart: '/dev/sda' }, /Which node has \/dev\/sda\? Give node=\.\nNext: pve1, pve2/],
    [{ node: 'pve9' }, /There is no node "pve9"/],
  ])('rejects %j with a hint', async (args, words) => {
    const { text, isError } = await h.call('list_node_disks', args);
    expect(isError).toBe(true);
    expect(text).toMatch(words);
  });

  test('without privileges, disks are reported as hidden, not absent', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_node_disks', { node: 'pve1' });
    expect(text.split('\n')[0]).toMatchInlineSnapshot(`"This token can't see the disks."`);
    expect(text).toContain('needs Sys.Audit on /');
    expect(text).not.toContain('## disks');
  });

  test('without the disks section, the second line counts the other sections', async () => {
    const { text } = await h.call('list_node_disks', { node: 'pve1', sections: ['lvm', 'directories'] });
    expect(text.split('\n')[1]).toMatch(/^Found \d+ volume groups?, \d+ mounted director(?:y|ies) on pve1\.$/);
  });

  test('a failed request affects only one section', async () => {
    // Responses are cached for a minute, so use a new session.
    const fresh = await openHarness({ demo: h.demo });
    const off = h.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/disks/zfs' });
    const { text } = await fresh.call('list_node_disks', { node: 'pve1' });
    const alone = await fresh.call('list_node_disks', { node: 'pve1', sections: ['zfs'] });
    expect(alone.text.split('\n')[0]).toMatchInlineSnapshot(`"The disks can't be read right now."`);
    off();
    expect(tableOf(text, 'disks')).toHaveLength(6);
    expect(text).toContain('Problem: pve1 (upstream)');
    expect(text).not.toContain('## zfs');
    await fresh.close();
  });
});

test('if a token can see disks but not pools, the pools are reported as hidden', async () => {
  const call = stubCall((path) => {
    if (path === '/cluster/resources') return [{ type: 'node', node: 'n1', status: 'online' }];
    return path.endsWith('/disks/list')
      ? []
      : new ApiError('forbidden', 'Not allowed.', { needs: { privilege: 'Sys.Audit', path: '/' } });
  });
  const { headline, gaps } = await listNodeDisks
    .prepare({ node: 'n1', sections: ['disks', 'zfs', 'lvmthin'] })
    .run(call, FIRST_PAGE);
  expect(gaps.hidden.map(({ what }) => what)).toEqual(['thin pools', 'ZFS pools']);
  expect(headline).toMatchInlineSnapshot(
    `"Proxmox VE lists no physical disks on n1, so their health is unknown. This token can't see thin pools or ZFS pools."`,
  );
});
