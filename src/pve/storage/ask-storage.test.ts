import { expect, test } from 'vitest';
import { openWorkers } from '../../../test/support/node-workers.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { createCall } from '../api/call.ts';
import { readContent } from './ask-storage.ts';

const NAS = { storage: 'nas-backup' };
const listThrough = (lab, node: string) => lab.run(readContent(createCall(lab.start().session), { ...NAS, node }, {}));
const nodesAsked = (lab) => lab.sent.filter(({ path }) => path.endsWith('/content')).map(({ node }) => node);

test.each([
  [['pve1'], 'pve2'],
  [['pve1', 'pve2', 'pve3'], 'pve1'],
])('while the disks of %j take 12 s, a shared storage is listed once, through %s', async (busy, node) => {
  const lab = await openWorkers();
  lab.takes = ({ path }) => (path.endsWith('disks/list') ? 12_000 : 0);
  for (const one of busy) void lab.start().send('disks/list', { node: one });
  await lab.pass(1);
  await listThrough(lab, 'pve1');
  await lab.pass(15);
  expect(nodesAsked(lab)).toEqual([node]);
});

test.each([
  ['overdue', 8],
  ['lost', 35],
])('while a request for a shared storage is %s, no other node is asked for it', async (_, seconds) => {
  const lab = await openWorkers();
  lab.hang(/content/);
  void lab.start().send('storage/{storage}/content', NAS);
  await lab.pass(seconds);
  await expect(listThrough(lab, 'pve2')).rejects.toMatchObject({ isUnsent: true });
  expect(nodesAsked(lab)).toEqual(['pve1']);
});

test.each([
  ['has its disk too', 900, ['n1', 'n2']],
  ['has only a folder of its root file system', 100, ['n1']],
])("if a node doesn't respond for a shared directory, and the other %s", async (_, maxdisk, expected) => {
  const usb = { type: 'storage', storage: 'usb', plugintype: 'dir', status: 'available', shared: 1, disk: 50 };
  const resources = [
    ...['n1', 'n2'].map((node) => ({ type: 'node', node, status: 'online', maxdisk: 100, disk: 50 })),
    { ...usb, node: 'n1', maxdisk: 900 },
    { ...usb, node: 'n2', maxdisk },
  ];
  const asked = [];
  const call = stubCall((path, { node }) => {
    if (!path.endsWith('/content')) return path === '/cluster/resources' ? resources : [];
    asked.push(node);
    const outage = { node, what: `${node} is not responding`, next: '' };
    return node === 'n1' ? new ApiError('node-unreachable', 'Connection refused', { outage }) : [];
  });
  await Promise.allSettled([readContent(call, { storage: 'usb', node: 'n1' }, {})]);
  expect(asked).toEqual(expected);
});
