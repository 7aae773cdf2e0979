/** What the figures of storages and their volumes count. */

import { describe, expect, test } from 'vitest';
import { HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf, openingOf } from '../../support/read-answer.ts';
import { GIB } from '../../support/small-cluster.ts';

const sized = (used: number, free: number) => ({ used: used * GIB, total: (used + free) * GIB });
const dir = (storage: string, path: string, used: number, free: number, content = 'backup') => ({
  ...{ storage, type: 'dir', path, content },
  ...sized(used, free),
});
const zfs = (storage: string, pool: string, used: number, free: number) => ({
  ...{ storage, type: 'zfspool', pool, sparse: 1, content: 'images,rootdir' },
  ...sized(used, free),
});

function labWith(...storages) {
  return Object.assign(new HomeLab(), { storages, jobs: [] });
}

describe('storages that share their space', () => {
  test('have no total in the overview, which names the fullest', async () => {
    const lab = labWith(dir('local', '/var/lib/vz', 14, 199), zfs('local-zfs', 'rpool/data', 680, 199));
    const { cluster } = (await lab.ask('get_cluster_overview', {}, { form: 'structured' })).structured;
    expect(cluster).not.toHaveProperty('storage_bytes');
    expect(cluster.fullest_storage).toBe('local-zfs (pve1)');
    expect(cluster.fullest_used_pct).toBeCloseTo(77.4, 1);
  });

  const withQuotas = () =>
    labWith(dir('daily', '/tank/daily', 50, 100), dir('weekly', '/tank/weekly', 20, 300), zfs('vms', 'tank/vm', 400, 500));

  test("are named in list_storage, as are the roomiest for guests' disks and for backups", async () => {
    const { text } = await withQuotas().ask('list_storage');
    expect(openingOf(text)).toContain("guests' disks is 500 GiB on vms (pve1), and for backups 300 GiB on weekly (pve1).");
    expect(linesOf(text, 'Note').join()).toContain('daily (pve1), vms (pve1), weekly (pve1)');
  });

  test('are named in check_capacity too', async () => {
    expect(linesOf((await withQuotas().ask('check_capacity')).text, 'Note').join()).toContain('daily (pve1), vms (pve1), weekly');
  });

  test('are named even if a filter leaves out the storage that names the pool', async () => {
    const { text } = await withQuotas().ask('list_storage', { content: 'backup' });
    expect(openingOf(text)).toContain('The most free space for backups is 300 GiB on weekly (pve1).');
    expect(linesOf(text, 'Note').join()).toContain('daily (pve1), weekly (pve1)');
  });
});

describe('the sizes of volumes', () => {
  function labListing(storage, volumes) {
    const lab = labWith(storage);
    lab.privileges.push('Datastore.Allocate', 'Datastore.AllocateSpace', 'VM.Backup', 'VM.Config.Disk');
    lab.responses['/nodes/{node}/storage/{storage}/content'] = volumes;
    return lab;
  }

  const backups = (format: string, volidOf) =>
    Array.from({ length: 20 }, (_, at) => {
      const vmid = 100 + (at % 2);
      const ctime = NOW - 3600 * (at + 1);
      return {
        volid: volidOf(vmid, new Date(1000 * ctime).toISOString()),
        content: 'backup',
        format,
        vmid,
        ctime,
        size: 10 * GIB,
      };
    });
  const onServer = () =>
    labListing(
      { storage: 'pbs', type: 'pbs', server: 'pbs', datastore: 'main', content: 'backup', shared: 1, ...sized(30, 70) },
      backups('pbs-vm', (vmid, time) => `pbs:backup/vm/${vmid}/${time.replace('.000', '')}`),
    );
  const inFiles = () =>
    labListing(
      dir('dump', '/dump', 200, 700),
      backups('vma.zst', (vmid, time) => `dump:backup/vzdump-qemu-${vmid}-${time.slice(0, 19).replace(/\D/g, '_')}.vma.zst`),
    );

  test("have no total for a backup server's backups", async () => {
    const totalOf = async (lab) =>
      (await lab.ask('list_storage_content', {}, { form: 'structured' })).structured.kinds[0].size_bytes;
    expect(await totalOf(inFiles())).toBe(200 * GIB);
    expect((await totalOf(onServer())) ?? undefined).toBeUndefined();
  });

  test("aren't added up for each guest either", async () => {
    const files = await inFiles().ask('list_storage_content', { storage: 'dump' });
    const server = await onServer().ask('list_storage_content', { storage: 'pbs' });
    expect([files, server].map(({ text }) => openingOf(text).includes('100 GiB'))).toEqual([true, false]);
    expect([files, server].map(({ text }) => linesOf(text, 'Note').join().includes('share their data'))).toEqual([false, true]);
  });

  const disk = (vmid: number, size: number, used?: number, format = 'qcow2') => ({
    ...{ volid: `disks:${vmid}/vm-${vmid}-disk-0.${format}`, content: 'images', vmid, format },
    ...{ size: size * GIB, used: used === undefined ? undefined : used * GIB },
  });
  const askAbout = async (volumes, args = {}) => {
    const lab = labListing(dir('disks', '/disks', 200, 800, 'images'), volumes);
    return (await lab.ask('list_storage_content', args, { form: 'structured' })).structured;
  };

  test('of disk files are their real ones, in rows, totals, the largest volume and orphans', async () => {
    const files = [disk(100, 500, 11), disk(102, 200, 187)];
    const { volumes, summary, notes = [] } = await askAbout(files, { storage: 'disks' });
    expect(volumes.map(({ used_bytes }) => used_bytes / GIB)).toEqual([11, 187]);
    expect(summary).toMatch(/2 orphaned disks \(700 GiB as configured, 198 GiB used\).*largest volume is disks:102/s);
    expect(notes).toEqual([]);
    expect((await askAbout(files)).kinds).toMatchObject([{ size_bytes: 700 * GIB, used_bytes: 198 * GIB }]);
    const lab = labListing(dir('disks', '/disks', 200, 800, 'images'), files);
    const { findings } = (await lab.ask('check_health', { check: 'S11' }, { form: 'structured' })).structured;
    expect(JSON.stringify(findings)).toMatch(/187 GiB.*11 GiB/);
  });

  test('are named as configured where the storage reports no other, and are never made up', async () => {
    const { volumes, summary } = await askAbout([disk(100, 64)], { storage: 'disks' });
    expect([volumes[0].used_bytes ?? undefined, summary.includes('(64 GiB as configured)')]).toEqual([undefined, true]);
    const [directory] = (await askAbout([disk(100, 0, 0, 'subvol')], { storage: 'disks' })).volumes;
    expect([directory.size_bytes ?? undefined, directory.used_bytes ?? undefined]).toEqual([undefined, undefined]);
  });

  test.each([{}, { by: 'node' }])('list_guests %j calls disk_size configured in the text, and keeps its key', async (args) => {
    const lab = labWith(zfs('tank', 'tank', 1, 9));
    lab.addGuest(100);
    const ask = (form) => lab.ask('list_guests', { fields: ['disk_size'], ...args }, { form });
    expect((await ask('text')).text).toMatch(/\bconfigured_size\n.*\t8 GiB/);
    const { guests, groups } = (await ask('structured')).structured;
    expect(groups ?? guests).toMatchObject([{ disk_size_bytes: 8 * GIB }]);
  });
});

describe('the roomiest and the fullest storage', () => {
  const roomIn = async (lab, args = {}) => openingOf((await lab.ask('list_storage', args)).text).match(/most free space.*/)?.[0];

  test('may hold only containers', async () => {
    expect(await roomIn(labWith(zfs('vms', 'a', 1, 50), dir('cts', '/b', 1, 70, 'rootdir')))).toContain('70 GiB on cts');
  });

  test.each([
    ['unwritable', { pools: [{ name: 'big', health: 'SUSPENDED', size: 501 * GIB, alloc: GIB }] }, zfs('big', 'big', 1, 500)],
    [
      'impaired',
      {
        responses: {
          '/nodes/{node}/disks/lvm': { children: [{ name: 'big', children: [{ name: '/dev/sda' }, { name: '[unknown]' }] }] },
        },
      },
      { storage: 'big', type: 'lvm', vgname: 'big', content: 'images', ...sized(1, 500) },
    ],
  ])('is never one that is %s', async (state, fault, big) => {
    const lab = labWith(big, dir('small', '/a', 1, 50, 'images'));
    expect(await roomIn(lab)).toContain('500 GiB on big');
    Object.assign(lab, fault);
    expect((await lab.ask('list_storage', {}, { form: 'structured' })).structured.storages).toContainEqual(
      expect.objectContaining({ storage: 'big', state }),
    );
    expect(await roomIn(lab)).toContain('50 GiB on small');
  });

  test("isn't one on a degraded pool, whose state is said once", async () => {
    const lab = labWith(zfs('tank', 'tank', 1, 500), dir('small', '/a', 1, 50, 'images'));
    lab.pools[0].health = 'DEGRADED';
    expect(await roomIn(lab)).toContain('50 GiB on small');
    expect(openingOf((await lab.ask('list_storage')).text).match(/degraded/gi)).toHaveLength(1);
  });

  test("isn't named for a content that the filter may have left out", async () => {
    const lab = labWith(dir('both', '/a', 1, 50, 'images,backup'), zfs('vms', 'b', 1, 500));
    expect(await roomIn(lab, { content: 'backup' })).toBe('most free space for backups is 50 GiB on both (pve1).');
  });

  test("isn't named for certain while another reports no size", async () => {
    const { text } = await labWith(dir('a', '/a', 1, 50), dir('b', '/b', 0, 0)).ask('list_storage');
    expect(openingOf(text)).toMatch(/as far as is known, the most free space/i);
  });

  test('is none while all are empty', async () => {
    const { structured } = await labWith(dir('a', '/a', 0, 50)).ask('get_cluster_overview', {}, { form: 'structured' });
    expect(structured.cluster.fullest_storage ?? undefined).toBeUndefined();
    expect(structured.cluster).toHaveProperty('cpu_pct');
  });
});
