/** Which lines of the journal stand beside a guest or a storage. */

import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { problemLinesIn } from '../../../src/logs/digest-lines.ts';
import { guestJournalIn } from '../../../src/models/related-lines/guest-journal.ts';
import { linesAboutGuest } from '../../../src/models/related-lines/guest-lines.ts';
import { isAbout } from '../../../src/models/related-lines/read-lines-about.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { digestOfRows, ordinaryDays, type Row } from '../../support/digest.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

const digest = (...rows: readonly Row[]) => digestOfRows([...ordinaryDays(), ...rows]);
const about = (...rows: readonly Row[]) =>
  problemLinesIn(linesAboutGuest(digest(...rows), { vmid: 140 }).own).map(({ example }) => example);
const stop = (ago: number, vmid = 140): Row => [ago, `systemd[1]: ${vmid}.scope: Deactivated successfully.`];

test("a thread's crash just before a VM's end is shown with it, as a line of its node", () => {
  const read = digest([900, 'kernel: iou-wrk[5120]: segfault at 8 ip 55aa sp 7ffc error 6'], stop(899));
  const guest = { vmid: 140, type: 'qemu', status: 'stopped' } as const;
  const past = { guest, since: 0, tasks: [], problemTimes: [], isUnasked: true, isDueAtBoot: false };
  expect(guestJournalIn(read, linesAboutGuest(read, guest), past)).toMatchObject({
    own: [],
    nearby: [{ example: expect.stringContaining('segfault') }],
  });
});

describe('a port that leaves its bridge', () => {
  const leaves = (ago: number, port = 'tap140i0'): Row[] => [
    [ago, `kernel: vmbr2: port 6(${port}) entered disabled state`],
    [ago, `kernel: ${port}: left promiscuous mode`],
  ];

  test.each(['tap140i0', 'veth140i1', 'fwpr140p0'])('%s is news, although it does so at every daily stop', (port) => {
    const daily = [1, 2, 3, 4].flatMap((days) => [...leaves(days * DAY + 50, port), stop(days * DAY + 49)]);
    expect(about(...daily, ...leaves(900, port), stop(899, 141))).toEqual([`${port}: left promiscuous mode`]);
  });

  test.each<Row>([
    stop(895),
    [901, 'pvedaemon[7]: <root@pam> update VM 140: -delete net0'],
    [905, 'pvedaemon[7]: <root@pam> starting task UPID:n1:0000A1:0000B2:0000C3:vzshutdown:140:root@pam:'],
    [905, 'pvedaemon[7]: <root@pam> starting task UPID:n1:0000A1:0000B2:0000C3:qmigrate:140:root@pam:'],
    [898, 'kernel: vmbr3: port 2(tap140i0) entered forwarding state'],
  ])('is routine beside %d %s', (...row) => {
    expect(about(...leaves(900), row)).toEqual([]);
  });
});

test('unusual trouble with USB, disks and file systems bears on a local storage, and other trouble does not', () => {
  const lines = ['usb 4-2: USB disconnect, device number 7', 'ata5: hard resetting link', 'igc eno2: NIC Link is Down'];
  expect(
    lines.map((line) => digest([900, `kernel: ${line}`]).unusual.some((group) => isAbout(group, { hardware: 'disk' }))),
  ).toEqual([true, true, false]);
});

describe('a failed migration', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ role: 'logs', frozenClock: true });
  });
  afterAll(() => h.close());

  test("shows its guest's lines on the target from while it ran, or names the target's timeline", async () => {
    const serve = (match: RegExp, data: () => unknown) =>
      h.demo.faults.add({ kind: 'changed', match, change: () => ({ status: 200, body: JSON.stringify({ data: data() }) }) });
    let starttime = Math.floor(h.demo.now() / 1000) - 900;
    const upid = () => `UPID:pve1:00000001:00ABCDEF:${starttime.toString(16).toUpperCase()}:qmigrate:101:root@pam:`;
    const log = ["starting migration of VM 101 to node 'pve2'", 'ERROR: VM 101 not running', 'TASK ERROR: migration problems'];
    serve(/\/pve1\/tasks$/, () => [{ upid: upid(), starttime, endtime: starttime + 60, status: 'migration problems' }]);
    serve(/00ABCDEF.*\/status/, () => ({ starttime, status: 'stopped', exitstatus: 'migration problems' }));
    serve(/00ABCDEF.*\/log/, () => log.map((t, at) => ({ n: at + 1, t })));
    const rows: JournalRow[] = [
      [2 * DAY, 'app[7]: tick', 6],
      [2_000, 'qm[5]: VM 101 failed earlier', 3],
      [880, 'qm[5]: VM 102 failed beside it', 3],
      [860, 'qm[5]: VM 101 failed meanwhile', 3],
      [300, 'qm[5]: VM 101 failed later', 3],
    ];
    giveJournal(h.demo.world, 'pve2', rows);
    const ask = async () => (await h.call('get_task', { upid: upid() }, { form: 'structured' })).structured ?? {};
    expect(String((await ask())['journal']).match(/VM \d+ failed \w+/g)).toEqual(['VM 101 failed meanwhile']);

    starttime -= 2 * DAY;
    const old = await ask();
    expect(old['journal']).toBeUndefined();
    expect(JSON.stringify(old['next'])).toContain('node=pve2');
  });
});
