import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../test/support/digest.ts';

const levels = (...rows) => digestOfRows([...ordinaryDays(), ...rows]).unusual.map(({ level }) => level);

test.each([
  ['kernel: fwpr140p0 (unregistering): left promiscuous mode', 6, []],
  ['kernel: eno1 (unregistering): left promiscuous mode', 6, ['info']],
  ['iscsid[7]: iSCSI logger with pid=8 started!', 4, ['info']],
  ['iscsid[8]: iSCSI daemon with pid=9 started!', 3, ['info']],
  ['iscsid[8]: iSCSI daemon could not be started', 3, ['error']],
  ['pmxcfs[7]: [database] crit: two entries share one inode', undefined, ['error']],
  ['pmxcfs[7]: [database] notice: two entries share one inode', undefined, ['info']],
  ['QEMU[7]: kvm: terminating on signal 15 from pid 8 (/usr/bin/pkill)', 6, ['warning']],
  ['QEMU[7]: kvm: terminating on signal 15 from pid 8 (-bash)', 6, ['warning']],
  ['QEMU[7]: kvm: terminating on signal 15 from pid 8 (/usr/sbin/qmeventd)', 6, ['info']],
  ['QEMU[7]: kvm: terminating on signal 15 from pid 8 (/usr/bin/pvesh)', 6, ['info']],
  ["zed[7]: eid=3 class=widget_check pool='tank' err=5", 5, ['warning']],
  ["zed[7]: eid=3 class=widget_check pool='tank' err=0", 5, ['info']],
  ['kernel: Disabling IRQ #16', undefined, ['warning']],
  ['kernel: widget: skipping the check, as /etc/widget does not exist', 6, ['info']],
  ['kernel: widget: skipping the check, as /etc/widget does not exist', 3, ['error']],
  ['kernel: widget: read failed, as /etc/widget does not exist', 6, ['error']],
  ['zpool[7]: /etc/widget does not exist', 6, ['error']],
  ['rpc.gssd[7]: Version 2.8 starting', 3, ['info']],
  ['rpc.gssd[7]: version 2 is incompatible', 3, ['error']],
  ['kernel: overlayfs: upper layer is gone', 4, []],
  ['kernel: overlayfs: upper layer is gone', 3, ['info']],
])('%s, at priority %s, is %j', (line, priority, expected) => {
  expect(levels([500, line, priority])).toEqual(expected);
});

test("corosync's retransmissions are trouble only in numbers", () => {
  const lines = (count) => repeated(count, 3_000, 60, (n) => `corosync[7]:   [TOTEM ] Retransmit List: ${4_000 + n}`);
  expect([levels(...lines(2)), levels(...lines(12))]).toEqual([['info'], ['warning']]);
});

test('what a daemon says as it starts is no trouble for its priority alone', () => {
  const start: Row = [501, 'systemd[1]: Starting rpc-statd.service - NFS status monitor...', 6];
  const said = (ago: number, words: string) => levels(start, [ago, `rpc.statd[7]: ${words}`, 4]);
  expect([said(500, 'Flags: none'), said(400, 'Flags: none'), said(500, 'unable to bind')]).toEqual([
    ['info'],
    ['warning'],
    ['error'],
  ]);
});

test('the counters of a memory dump belong to its report', () => {
  const { unusual } = digestOfRows([
    [500, 'kernel: active_anon:1 inactive_anon:2 isolated_anon:3 dirty:0', 4],
    [500, 'kernel: Out of memory: Killed process 77 (x)', 3],
  ]);
  expect(unusual).toMatchObject([{ fault: 'host-oom', related: [{ count: 1 }] }]);
});
