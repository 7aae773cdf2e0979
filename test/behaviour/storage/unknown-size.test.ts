import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

/** Asks about a storage that reports nothing free. */
function askWithSize(tool: string, size: number) {
  const storage = { storage: 'vault', type: 'pbs', shared: 1, content: 'backup' };
  return askSmall(
    { nodes: { n1: {} } },
    tool,
    {},
    {
      '/storage': [storage],
      '/nodes/n1/storage': [{ ...storage, active: 1, total: size, used: size, avail: 0 }],
      '/cluster/resources': [
        { type: 'node', node: 'n1', status: 'online', maxcpu: 1, maxmem: GIB, mem: 1 },
        { ...storage, type: 'storage', plugintype: 'pbs', node: 'n1', status: 'available', disk: size, maxdisk: size },
      ],
    },
  );
}

test.each(['list_storage', 'check_capacity'])('%s tells a storage without a size from a full one', async (tool) => {
  const { structured } = await askWithSize(tool, 0);
  expect(structured).toMatchObject({ storages: [{ storage: 'vault' }], summary: expect.stringContaining('unknown') });
  expect(structured).not.toMatchObject({ storages: [{ free_bytes: 0 }] });
  expect((await askWithSize(tool, GIB)).structured).toMatchObject({ storages: [{ free_bytes: 0 }] });
});

test.each([
  ['backup', 'for backups'],
  ['none', 'reports no size'],
])('with a storage for %s that has no size, the summary omits "%s"', async (content, words) => {
  const lab = new HomeLab();
  Object.assign(lab.storages[2], { content, total: 0, used: 0 });
  const { text } = await lab.ask('list_storage');
  expect(text).toContain('ost free space for');
  expect(text).not.toContain(words);
});
