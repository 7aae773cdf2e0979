import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { linesOf } from '../../../test/support/read-answer.ts';
import { GIB } from '../../../test/support/small-cluster.ts';

/** Returns the GiB that the answer can't explain within the storage, and those outside it. */
async function balanceOf(lab: HomeLab, args) {
  const { text } = await lab.ask('list_storage_content', args);
  const [inside, outside] = [/The unexplained (\d+)\S* GiB/, /About (\d+) GiB/].map(
    (pattern) => Number(pattern.exec(text)?.[1]) || undefined,
  );
  expect(linesOf(text, 'Next').some((step) => step.startsWith('get_metrics'))).toBe((inside ?? outside) !== undefined);
  return { inside, outside };
}

test.each([
  ['mostly unexplained', 80, 5, {}, 75],
  ['mostly explained', 80, 45, {}, undefined],
  ['under half full', 40, 5, {}, undefined],
  ['asked about with a filter', 80, 5, { content: 'iso' }, undefined],
  ['asked about on all nodes', 80, 5, { node: undefined }, 75],
])('a directory that is %s', async (_, used, listed, filter, inside) => {
  const lab = new HomeLab();
  lab.nodes.push('pve2');
  lab.storages[0].used = used * GIB;
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'local:iso/a.iso', content: 'iso', size: listed * GIB }];
  expect(await balanceOf(lab, { storage: 'local', node: 'pve1', ...filter })).toEqual({ inside });
});

test.each([
  ['mirror-0', 100, 90, {}],
  ['mirror-0', 100, 20, { inside: 80 }],
  ['mirror-0', 800, 90, { outside: 700 }],
  ['raidz2-0', 210, 90, {}],
  ['raidz2-0', 800, 90, { outside: 300 }],
  ['draid1:1d:4c:0s-0', 210, 90, {}],
])('100 GiB on a %s of four disks with %i GiB allocated, and %i GiB configured', async (name, allocated, configured, balance) => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { scsi0: `tank:vm-100-disk-0,size=${configured}G` } });
  Object.assign(lab.storages[1], { used: 100 * GIB, total: 120 * GIB });
  lab.pools[0].alloc = allocated * GIB;
  const group = { name, children: [...'abcd'].map((letter) => ({ name: `/dev/sd${letter}` })) };
  lab.responses['/nodes/{node}/disks/zfs/{name}'] = {
    name: 'tank',
    state: 'ONLINE',
    children: [{ name: 'tank', children: [group] }],
  };
  expect(await balanceOf(lab, { storage: 'tank' })).toEqual(balance);
});

test('the step that runs du says what it costs and what it misses', async () => {
  const lab = new HomeLab();
  lab.storages[0].used = 80 * GIB;
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'local:iso/a.iso', content: 'iso', size: GIB }];
  const { text } = await lab.ask('list_storage_content', { storage: 'local' });
  expect(linesOf(text, 'Note').join('\n')).toMatch(/du -xh.*\n.*du walks .* misses files hidden under a mount point/);
});

test.each([
  [1, true],
  [0, false],
])('with %i backups of hidden size, it says that their sizes are hidden: %s', async (count, isSaid) => {
  const lab = new HomeLab();
  lab.addGuest(100);
  Object.assign(lab.storages[0], { used: 80 * GIB, content: 'iso,backup' });
  const backup = {
    volid: 'local:backup/vzdump-qemu-100-2026_01_01-01_00_00.vma.zst',
    vmid: 100,
    ctime: 1767229200,
    type: 'qemu',
  };
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [];
  lab.responses['/nodes/{node}/storage/{storage}/prunebackups'] = Array(count).fill(backup);
  const { text } = await lab.ask('list_storage_content', { storage: 'local' });
  expect(text).toContain('The unexplained 80 GiB or more may be taken by');
  expect(text.includes('The sizes of its backups are hidden')).toBe(isSaid);
});

test("a full pool's finding says how much lies outside its storages", async () => {
  const lab = new HomeLab();
  lab.pools[0].alloc = 900 * GIB;
  const { structured } = await lab.ask('list_storage', {}, { form: 'structured' });
  expect(structured.findings).toContainEqual(expect.objectContaining({ evidence: expect.stringContaining('700 GiB') }));
});

test.each([
  [{ storage: 'local', content: 'iso' }, 'Found no ISO images on local'],
  [{ storage: 'tank', content: 'images' }, "No guest's configuration names a VM disk on tank"],
])('an empty list for %j says what was looked for', async (args, sentence) => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { scsi0: 'other:vm-100-disk-0,size=8G' } });
  expect((await lab.ask('list_storage_content', args)).text).toContain(sentence);
});

test.each([
  [undefined, true],
  [GIB, false],
])('backups of the size %s lead to the sizes in their logs: %s', async (size, leadsThere) => {
  const lab = new HomeLab();
  Object.assign(lab.storages[0], { used: 80 * GIB, content: 'backup' });
  lab.addGuest(100);
  const volid = 'local:backup/vzdump-qemu-100-2026_11_30-02_00_00.vma.zst';
  lab.responses['/nodes/{node}/storage/{storage}/content'] = size ? [{ volid, content: 'backup', vmid: 100, size }] : [];
  lab.responses['/nodes/{node}/storage/{storage}/prunebackups'] = [{ volid, vmid: 100, type: 'qemu', ctime: 1, mark: 'keep' }];
  if (size) lab.privileges.push('Datastore.Allocate', 'VM.Backup');
  const { text } = await lab.ask('list_storage_content', { storage: 'local' });
  expect(linesOf(text, 'Next').some((step) => step.includes('archive_size'))).toBe(leadsThere);
});
