import { expect, test } from 'vitest';
import { z } from 'zod';
import { GIB, responsesOf } from '../../../test/support/small-cluster.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { sealJournal } from '../../redact/text/journal-lines.ts';
import { runTool } from '../../toolkit/run-tool.ts';

const PRIVILEGES = { 'Sys.Audit': 1, 'VM.Audit': 1, 'Datastore.Audit': 1, 'Sys.Syslog': 1 };
const CURSOR = { ty: 'cursor', c: 's=1;i=1;b=1;m=1;t=1;x=1' };
const DATA = { storage: 'data', type: 'dir', path: '/mnt/data', content: 'images', is_mountpoint: '1', nodes: 'n1' };
const READ_ONLY = 'EXT4-fs (sdb1): Remounting filesystem read-only';
const Shown = z.object({
  storages: z.array(z.object({ storage: z.string(), state: z.string() })).default([]),
  candidates: z.array(z.object({ fits: z.string() })).default([]),
  findings: z.array(z.object({ id: z.string() })).default([]),
});

/** Every node has logged the line, and has its volume group on `device`. Guest 100 is on `data`, and 101 on `tank`. */
async function ask(tool: string, args: object, line: string, { nodes = ['n1'], device = '/dev/sda3' } = {}) {
  const now = Math.floor(Date.now() / 1000);
  const guests = { 100: { config: { scsi0: 'data:100/vm-100-disk-0.raw' } }, 101: { config: { scsi0: 'tank:vm-101-disk-0' } } };
  const responses = responsesOf({ nodes: Object.fromEntries(nodes.map((node) => [node, {}])), guests, storages: [DATA] }, now);
  const entry = (ago: number, msg: string) => ({ t: (now - ago) * 1e6, id: 'kernel', p: 6, msg });
  const ofNode = {
    'disks/list': ['sda', 'sdb'].map((name) => ({ devpath: `/dev/${name}`, type: 'hdd', used: 'ext4' })),
    'disks/zfs': [{ name: 'tank', health: 'ONLINE' }],
    'disks/lvm': { children: [{ name: 'pve', children: [{ name: device }] }] },
    'disks/lvmthin': [{ vg: 'pve', lv: 'data', lv_size: 1000 * GIB, used: GIB, metadata_size: 1000, metadata_used: 10 }],
    journal: sealJournal([CURSOR, entry(200_000, 'eno1: renamed'), entry(600, line), CURSOR], (text) => text),
  };
  const journals = new Set<string>();
  const { session } = stubCall((path, params, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    if (path.endsWith('/journal')) journals.add(params['node']);
    if (query['endcursor'] !== undefined) return [];
    return ofNode[path.replace('/nodes/{node}/', '')] ?? responses[path.replace(/\{(\w+)\}/g, (_, name) => params[name])] ?? [];
  });
  const run = (form) => runTool(toolNamed(tool), args, session, { form, maxChars: 100_000 });
  const { storages, findings, candidates } = Shown.parse((await run('structured')).structured);
  return {
    isShown: findings.some(({ id }) => id === 'PVE-N18'),
    stopped: storages.filter(({ state }) => state !== 'available').map(({ storage }) => storage),
    isAllClear: (await run('text')).text.includes('storages are available'),
    fits: candidates[0]?.fits,
    journals: [...journals],
  };
}

test.each([
  [READ_ONLY, true, []],
  ['md/raid1:md0: active with 1 out of 2 mirrors', true, []],
  ['device-mapper: thin: 252:4: switching pool to fail mode', true, ['lvm']],
  ['EXT4-fs (sdc1): shut down requested (2)', true, []],
  ['md: check of RAID array md0', false, []],
])('list_storage after "%s"', async (line, isShown, stopped) => {
  expect(await ask('list_storage', {}, line)).toMatchObject({ isShown, stopped, isAllClear: !isShown });
});

test('the storages of a volume group on a failed array take no writes', async () => {
  const line = 'md/raid:md0: Cannot continue operation (2/3 failed).';
  const { stopped } = await ask('list_storage', {}, line, { device: '/dev/md0' });
  expect(stopped.sort()).toEqual(['local', 'lvm']);
});

test('a list of several nodes reads only the journals that its storages need', async () => {
  expect(await ask('list_storage', {}, READ_ONLY, { nodes: ['n1', 'n2'] })).toMatchObject({ isShown: true, journals: ['n1'] });
});

test('a disk may not fit on a directory whose file system may be read-only', async () => {
  const fits = async (line: string) => (await ask('check_capacity', { disk: '1M', storage: 'data' }, line)).fits;
  expect(await fits(READ_ONLY)).toBe('unknown');
  expect(await fits('md/raid1:md0: active with 1 out of 2 mirrors')).toBe('yes');
});

test('get_guest shows a read-only file system only for a guest that may be on it', async () => {
  expect((await ask('get_guest', { vmid: 100 }, READ_ONLY)).isShown).toBe(true);
  expect((await ask('get_guest', { vmid: 101 }, READ_ONLY)).isShown).toBe(false);
});
