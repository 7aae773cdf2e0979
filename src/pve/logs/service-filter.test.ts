import { expect, test } from 'vitest';
import { SealedText } from '../../redact/sealed-text.ts';
import { createServiceFilter } from './service-filter.ts';

const ENTRIES = [
  ['nut-driver@rack'],
  ['nut-driver@desk'],
  ['nut-monitor'],
  ['pmxcfs'],
  ['pvestatd'],
  ['/usr/sbin/ifup'],
  ['ceph-osd'],
  ['systemd', 'ceph-osd@3.service: Failed with result'],
  ['systemd', 'Mounting mnt-pve-nas.mount...'],
].map(([program = '', text = '']) => ({ program, pid: 7, time: 0, priority: 6, boot: 0, message: new SealedText(text, String) }));

test.each<[string, number[]]>([
  ['nut-driver@rack.service', [0]],
  ['nut-driver', [0, 1]],
  ['nut-driver@*', [0, 1]],
  ['nut-monitor', [2]],
  ['nut', [0, 1, 2]],
  ['*@rack', [0]],
  ['pve*', [3, 4]],
  ['pve.*', [3, 4]],
  ['PVE?tatd', [4]],
  ['pvestatd[7]', [4]],
  ['pve-cluster, ifup', [3, 5]],
  ['ceph-osd', [6, 7]],
  ['ceph-osd@[1-3].service', [6, 7]],
  ['ceph-osd@4', [6]],
  ['*.mount', [8]],
  ['pvestat', []],
  ['pve[', []],
])('service=%s', async (service, wanted) => {
  const matches = await createServiceFilter(service, ({ message }) => message.text);
  expect(ENTRIES.flatMap((entry, at) => (matches(entry) ? at : []))).toEqual(wanted);
});
