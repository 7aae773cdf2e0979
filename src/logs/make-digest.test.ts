import { describe, expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR, MINUTE } from '../util/time/durations.ts';
import type { Digest } from './digest.ts';
import { groupText, problemLinesIn } from './digest-lines.ts';

const digest = (...rows: readonly Row[]): Digest => digestOfRows([...ordinaryDays(), ...rows]);
const examples = ({ unusual }: Digest) => unusual.map(({ example }) => example);

describe('what is news', () => {
  test('ordinary days are not, nor is what people and timers do for the first time', () => {
    const { unusual, chronic } = digest(
      [900, 'sshd[40]: Accepted publickey for anna from 192.0.2.9 port 50022 ssh2'],
      [800, 'systemd[1]: Starting fstrim.service - Discard unused blocks...'],
      [700, 'kernel: vmbr0: port 5(tap140i0) entered disabled state'],
    );
    expect([unusual, chronic]).toEqual([[], []]);
  });

  test('a line that suddenly repeats stands once, whatever its words', () => {
    const { unusual } = digest(...repeated(40, 3_000, 10, (n) => `kernel: widget 3: phase ${n} renegotiated`));
    expect(unusual).toMatchObject([{ example: 'widget 3: phase 0 renegotiated', count: 40, whyShown: 'new', level: 'warning' }]);
    expect(unusual.map(({ first, last }) => last - first)).toEqual([390]);
  });

  test('a container that starts again and again is news, but not a few starts of many', () => {
    const start = (vmid: number) => `systemd[1]: Started pve-container@${vmid}.service - PVE LXC Container: ${vmid}.`;
    expect(digest(...repeated(40, 3_000, 60, () => start(140))).unusual).toMatchObject([
      { vmids: [140], count: 40, level: 'warning' },
    ]);
    expect(digest(...repeated(40, 3_000, 60, (n) => start(140 + (n % 10)))).unusual).toEqual([]);
  });

  test('nor is a container that a job starts many times on every day', () => {
    const start = () => 'systemd[1]: Started PVE LXC Container: 140.';
    const onDay = (day: number) => repeated(20, day * DAY + 3_000, 120, start);
    expect(digest(...[0, 1, 2, 3].flatMap(onDay))).toMatchObject({ unusual: [], chronic: [] });
    expect(digest(...onDay(0)).unusual).toMatchObject([{ vmids: [140], level: 'warning' }]);
  });

  test("a nightly backup that restarts many containers doesn't hide the loop of one", () => {
    const start = (vmid: number) => `systemd[1]: Started PVE LXC Container: ${vmid}.`;
    const nightly = [0, 1, 2, 3].flatMap((day) => repeated(12, day * DAY + 9 * HOUR, 120, (n) => start(200 + n)));
    expect(digest(...nightly, ...repeated(40, 3_000, 60, () => start(140))).unusual).toMatchObject([{ vmids: [140], count: 40 }]);
  });

  test("a container's starts are no warning if they are spread over the day, or if another program tells of them", () => {
    const start = 'Started PVE LXC Container: 140.';
    expect(digest(...repeated(11, 12 * HOUR, HOUR, () => `systemd[1]: ${start}`)).unusual).toMatchObject([{ level: 'info' }]);
    expect(problemLinesIn(digest(...repeated(40, 3_000, 60, () => `widget[7]: ${start}`)).unusual)).toEqual([]);
  });

  test('a single new line is shown, but not as trouble', () => {
    expect(digest([60, 'kernel: widget 3: phase 1 renegotiated']).unusual).toMatchObject([{ level: 'info' }]);
  });

  test('nor is a new line that comes at leisure', () => {
    expect(digest(...repeated(20, 20 * HOUR, HOUR, () => 'kernel: widget 3: calibrated')).unusual).toMatchObject([
      { level: 'info' },
    ]);
  });

  test('an error of every day stays a row, behind what is new', () => {
    const absent = (storage: string) => `pvestatd[9]: storage '${storage}' is not online`;
    const daily = repeated(5, 4 * DAY + HOUR, DAY, () => absent('nas1'));
    expect(digest(...daily)).toMatchObject({ unusual: [{ count: 1, level: 'error', whyShown: 'chronic' }], chronic: [] });
    expect(digest(...daily, ...repeated(50, 9 * HOUR, 10, () => absent('nas1'))).unusual).toMatchObject([{ whyShown: 'burst' }]);
    expect(digest(...daily, [500, absent('nas2')]).unusual).toMatchObject([
      { whyShown: 'new', names: ["storage 'nas2'"] },
      { whyShown: 'chronic' },
    ]);
  });

  test('trouble that began shortly before the period is still news', () => {
    const { unusual } = digest(...repeated(160, DAY + 2 * HOUR, 10 * MINUTE, () => 'pvestatd[9]: mount error: refused'));
    expect(unusual).toMatchObject([{ whyShown: 'new' }]);
  });

  test('a fault is shown however long it has lasted, behind what is new', () => {
    const old = repeated(100, 4 * DAY + HOUR, HOUR, () => 'kernel: I/O error, dev sdc2, sector 8 op 0x0:(READ)');
    const { unusual, faults } = digest(...old, [500, 'pvestatd[9]: mount error: refused']);
    expect(unusual.map(({ whyShown }) => whyShown)).toEqual(['new', 'fault']);
    expect(faults).toMatchObject([{ kind: 'disk', device: 'sdc' }]);
  });

  test('a line is counted only from the start of the period', () => {
    expect(digest(...repeated(4, DAY + 15, 10, () => 'kernel: widget: read failed')).unusual).toMatchObject([{ count: 2 }]);
  });

  test("lines that differ in their paths aren't counted as repeats of one", () => {
    const textOf = (...paths: string[]) =>
      digest(...paths.map((path): Row => [500, `kernel: cannot read ${path}`])).unusual.map(groupText);
    expect(textOf('/srv/a', '/srv/a')).toEqual([expect.stringContaining('(2 times)')]);
    expect(textOf('/srv/a', '/srv/b')).toEqual([expect.stringContaining('(2 similar lines)')]);
  });

  test('a flood is a burst, however harmless', () => {
    expect(digest(...repeated(1_000, 900, 0.5, () => 'kernel: perf: interrupt took 9 ns')).unusual).toMatchObject([
      { whyShown: 'burst' },
    ]);
  });

  test('one mistyped password is no trouble, and many are', () => {
    const logins = (count: number) =>
      repeated(count, 900, 5, () => 'pvedaemon[7]: authentication failure; rhost=192.0.2.4 user=x');
    expect([1, 30].map((count) => problemLinesIn(digest(...logins(count)).unusual).length)).toEqual([0, 1]);
  });

  test('an error that runs through a short journal is not called ordinary', () => {
    const outage = digestOfRows(repeated(60, 10 * HOUR, 10 * MINUTE, () => "pvestatd[9]: storage 'nas' is not online"));
    expect(outage).toMatchObject({ unusual: [{ level: 'error', count: 60 }], chronic: [] });
  });

  test('without earlier days nothing is called new, and the counts say so', () => {
    const alone = digestOfRows([[500, 'pvestatd[9]: mount error: refused']]);
    expect(alone).toMatchObject({ unusual: [{ whyShown: 'rare' }], hasBaseline: false, linesRead: 1 });
  });
});

describe('planned work', () => {
  const refused = (ago: number): Row => [ago, 'pvestatd[9]: status update error: Connection refused'];
  const started: Row = [890, 'systemd[1]: Started pve-cluster.service - Cluster file system.'];
  const restart: Row[] = [[900, 'systemd[1]: Stopping pve-cluster.service - Cluster file system...'], started];
  const levels = (...rows: Row[]) => digest(...rows).unusual.map(({ level }) => level);

  test('complaints during a restart are no trouble, unless they go on or nobody asked for it', () => {
    expect(levels(...restart, refused(895))).toEqual(['info']);
    expect(levels(...restart, refused(895), refused(870))).toEqual(['error']);
    expect(levels(started, refused(895))).toEqual(['error']);
  });

  test('the reason why a restarted service failed stays ahead of the failure', () => {
    const failed: Row = [887, "systemd[1]: pve-cluster.service: Failed with result 'exit-code'."];
    expect(digest(...restart, [888, 'pmxcfs[4]: unable to open the database'], failed).unusual).toMatchObject([
      { program: 'pmxcfs', level: 'error' },
      { program: 'systemd' },
    ]);
  });

  test('a quick reboot is not a restart', () => {
    const failed: Row = [892, 'zpool[4]: cannot import the pool'];
    expect(levels(...restart, [895, 'kernel: Linux version 6.14.0'], failed)).toEqual(['error']);
  });

  test("a restart doesn't excuse the kernel", () => {
    expect(levels(...restart, [895, 'kernel: widget: read failed'])).toEqual(['error']);
  });

  test('a network card that a VM takes over has not lost its link', () => {
    const down: Row = [900, 'kernel: igb 0000:07:00.0 eno3: NIC Link is Down'];
    const taken = (address: string): Row => [895, `kernel: vfio-pci ${address}: enabling device (0000 -> 0002)`];
    expect(levels(down, taken('0000:07:00.0'))).not.toContain('warning');
    expect(levels(down, taken('0000:08:00.0'))).toContain('warning');
  });
});

test.each([
  ['pvedaemon[7]: worker 12 failed: unable to fork', 'error'],
  ['kernel: widget: recovery not successful', 'warning'],
  ['myapp[7]: write failed', 'warning'],
])('a new line "%s" has the level %s', (line, level) => {
  expect(digest([500, line]).unusual).toMatchObject([{ level }]);
});

test("a few mild lines of a program that isn't quoted are left out, unless it calls them warnings", () => {
  expect(digest([500, 'myapp[7]: client disconnected', 6]).unusual).toEqual([]);
  expect(digest([500, 'myapp[7]: client disconnected', 4]).unusual).toMatchObject([{ level: 'info', priority: 4 }]);
});

describe('folding and order', () => {
  test('a line that nothing explains stands ahead of one that is known to be harmless', () => {
    const found = digest([900, 'kernel: perf: interrupt took 9 ns'], [500, 'kernel: widget: state 7']);
    expect(examples(found)[0]).toBe('widget: state 7');
  });

  test("a kernel's report without telling words keeps its first and last line", () => {
    const report = ['slot moved', 'slot probed', 'slot settled'].map((text): Row => [500, `kernel: ${text}`]);
    expect(examples(digest(...report))).toEqual(['slot moved', 'slot settled']);
  });

  test("a kernel's report doesn't swallow another guest's trouble", () => {
    const report = ['a: read failed', 'b: read failed', 'tap140i0: packet dropped', 'c: read failed'];
    expect(digest(...report.map((text): Row => [500, `kernel: ${text}`])).unusual.flatMap(({ vmids }) => vmids)).toEqual([140]);
  });

  test('a report keeps its outcome', () => {
    const report = ['link lost', 'peer lost', 'token lost', 'quorum lost'].map((text): Row => [500, `corosync[3]: ${text}`]);
    expect(examples(digest(...report))).toEqual(['link lost', 'peer lost', 'quorum lost']);
  });

  test('a crash keeps the line that says where it was, and its registers are not the last line before a boot', () => {
    const crash = ['Oops: 0002 [#1]', 'RIP: 0010:spin_it+0x1/0x2 [widget]', 'RAX: 00000000ffff'];
    const found = digest(...crash.map((line): Row => [500, `kernel: ${line}`]), [400, 'kernel: Linux version 6.14.0']);
    expect(examples(found)).toEqual(crash.slice(0, 2));
    expect(found.boots[0]?.lastLines.at(-1)?.example).toBe(crash[0]);
  });

  const disks = (...names: string[]): Row[] =>
    names.map((name, at) => [900 - 60 * at, `kernel: I/O error, dev ${name}, sector 8`]);

  test('two disks stay apart, and many stand as one', () => {
    expect(digest(...disks('sda', 'sdb')).unusual.map(({ names }) => names)).toEqual([['sda'], ['sdb']]);
    const many = digest(...disks('sda', 'sdb', 'sdc', 'sdd', 'sde'));
    expect(many.unusual).toMatchObject([{ count: 5, alike: ['sdb', 'sdc', 'sdd', 'sde'] }]);
    expect(many.faults).toHaveLength(5);
  });

  test('a call trace stands as its first line', () => {
    const trace = ['Call Trace:', ' <TASK>', ' wait_for_it+0x10/0x20', ' report_error+0x1/0x2'].map(
      (line): Row => [500, `kernel: ${line}`],
    );
    const { unusual } = digest([500, 'kernel: INFO: task sync:44 blocked for more than 120 seconds.'], ...trace);
    expect(unusual).toMatchObject([{ fault: 'hang', related: { length: 4 } }]);
  });

  test('the cause leads, and its effects leave room for a second incident', () => {
    const effects = ['lock', 'read', 'write', 'list'].flatMap((verb, at) =>
      repeated(50, 8_990 - 10 * at, 10, () => `pvestatd[9]: unable to ${verb} the share`),
    );
    const found = digest([9_000, 'kernel: eno2: Link is Down'], ...effects, [600, 'upsmon[5]: UPS main on battery']);
    expect(examples(found)[0]).toBe('eno2: Link is Down');
    expect(examples(found)[1]).toBe('UPS main on battery');
  });
});

describe('guests', () => {
  const kill = (group: string, line: string): Row[] => [
    [500, `kernel: oom-kill:constraint=CONSTRAINT_NONE,cpuset=/lxc/300,task_memcg=${group},task=x,pid=77,uid=0`],
    [500, `kernel: ${line}: Killed process 77 (x) total-vm:9kB`],
  ];

  test("a kill by the host is told from one at a container's own limit", () => {
    expect(digest(...kill('/qemu.slice/140.scope', 'Out of memory')).faults).toMatchObject([{ kind: 'host-oom', vmid: 140 }]);
    expect(digest(...kill('/lxc/141/ns', 'Memory cgroup out of memory')).faults).toMatchObject([
      { kind: 'limit-oom', vmid: 141 },
    ]);
  });

  test("QEMU's lines belong to the VM that has its process, or to the only one that stopped just then", () => {
    const crash: Row = [500, 'QEMU[88]: KVM internal error. Suberror: 1'];
    const stop = (vmid: number): Row => [498, `systemd[1]: ${vmid}.scope: Deactivated successfully.`];
    const guestOf = (...rows: Row[]) => digest(crash, ...rows).faults.map(({ vmid }) => vmid);
    expect(guestOf([2 * DAY, 'qm[5]: VM 140 started with PID 88.'], stop(141))).toEqual([140]);
    expect(guestOf(stop(141))).toEqual([141]);
    expect(guestOf(stop(141), stop(142))).toEqual([undefined]);
  });

  test("a container's refused share is trouble, among the refusals of every day", () => {
    const refused = (type: string) =>
      `kernel: audit: type=1400 apparmor="DENIED" profile="lxc-141_</var/lib/lxc>" fstype="${type}"`;
    const found = digest(...repeated(50, 4 * DAY + HOUR, 7_000, () => refused('proc')), [500, refused('nfs')]);
    expect(found.unusual).toMatchObject([{ level: 'warning', count: 1, vmids: [141] }]);
  });
});

describe('boots', () => {
  const shutdown = (ago: number): Row[] => [
    [ago, 'systemd-logind[3]: System is rebooting.'],
    [ago - 5, 'pmxcfs[4]: [status] crit: cpg_send failed: 9', 2],
    [ago - 9, 'systemd-journald[2]: Journal stopped'],
  ];
  const boot = (ago: number, ...more: string[]): Row[] => [
    [ago, 'kernel: Linux version 6.14.0'],
    ...[...'ghijklmnopqrstuvwxyz'].map((letter): Row => [ago - 1, `kernel: driver ${letter} loaded`]),
    [ago - 2, 'kernel: gadget: probe failed with error -5', 3],
    ...more.map((line): Row => [ago - 3, line]),
    [ago - 40, 'systemd[1]: Startup finished in 40s.'],
  ];

  test('a clean reboot is no news', () => {
    expect(digest(...shutdown(2_000), ...boot(1_900))).toMatchObject({
      unusual: [],
      boots: [{ previousEnd: 'clean', lastLines: [] }],
    });
  });

  test("what a healthy boot's daemons complain of is no news", () => {
    const complaints = [
      'smartd[6]: Device: /dev/sdb, open() failed, skip device',
      'lxcfs[7]: unable to find a controller',
      'pvescheduler[8]: jobs: cfs-lock error: no quorum!',
      'pmxcfs[4]: [dcdb] crit: cpg_join failed: 2',
    ];
    expect(digest(...boot(1_900, ...complaints), [1_890, 'lvm[5]: VG data is complete', 4]).unusual).toEqual([]);
  });

  describe('without an earlier boot to compare with', () => {
    const daemons: Row = [1_880, 'pvedaemon[7]: starting server'];
    const levels = (...rows: Row[]) => digest(...boot(1_900), daemons, ...rows).unusual.map(({ level }) => level);

    test('a thing that the kernel keeps complaining of is shown, and a disk is trouble', () => {
      const resets = (every: number) => repeated(3, 1_897, every, () => 'kernel: ata7: reset failed');
      expect([levels(...resets(6)), levels(...resets(0))]).toEqual([['error'], []]);
      const refusals = (count: number) => repeated(count, 1_897, 12 / (count - 1), () => 'kernel: widget: access refused');
      expect([levels(...refusals(3)), levels(...refusals(2))]).toEqual([['info'], []]);
    });

    test('once the daemons run, a complaint is shown, and that of a disk or network card is trouble', () => {
      expect(levels([1_870, 'kernel: widget: access refused'])).toEqual(['info']);
      expect(levels([1_870, 'kernel: igb 0000:07:00.0 eno3: PCIe link lost'])).toEqual(['warning']);
    });

    test("a failed service has its daemon's last words ahead of it, and no other daemon's", () => {
      const complaints = ['corosync[3]: invalid setting', 'myapp[4]: invalid setting'].map((line): Row => [1_890, line]);
      const failed = (service: string): Row => [1_889, `systemd[1]: ${service}.service: Failed with result 'exit-code'.`];
      const programs = (service: string) =>
        digest(...boot(1_900), ...complaints, failed(service)).unusual.map(({ program }) => program);
      expect([programs('corosync'), programs('myapp')]).toEqual([
        ['corosync', 'systemd'],
        ['systemd', 'myapp'],
      ]);
    });

    test('a clock that is set is shown', () => {
      expect(levels([1_870, 'chronyd[5]: System clock wrong by 7200.5 seconds'])).toEqual(['info']);
    });

    test('a storage that is late is no trouble, and one that stays away is', () => {
      const absent = (count: number) => repeated(count, 1_875, 10, () => "pvestatd[9]: storage 'nas' is not online");
      expect([levels(...absent(1)), levels(...absent(4))]).toEqual([['info'], ['error']]);
    });
  });

  test('it says what asked for the shutdown', () => {
    const { boots } = digest([2_001, 'systemd-logind[3]: Power key pressed short.'], ...shutdown(2_000), ...boot(1_900));
    expect(boots[0]?.askedBy?.example).toBe('Power key pressed short.');
  });

  test("an abrupt end shows its last lines, and neither a user's session nor a restarted journal makes it clean", () => {
    const { boots } = digest(
      [2_020, 'systemd-journald[2]: Journal stopped'],
      [2_019, 'systemd-journald[6]: Journal started'],
      [2_010, 'systemd[900]: Reached target shutdown.target - Shutdown.'],
      [2_000, 'watchdog-mux[8]: client watchdog expired'],
      ...boot(1_900),
    );
    expect(boots).toMatchObject([{ previousEnd: 'abrupt' }]);
    expect(boots[0]?.lastLines.at(-1)?.example).toBe('client watchdog expired');
  });

  test('without its end, or without any line before the boot, the shutdown is unknown', () => {
    expect(digest(...shutdown(2_000).slice(0, 2), ...boot(1_900)).boots).toMatchObject([{ previousEnd: 'unknown' }]);
    expect(digestOfRows(boot(1_900)).boots).toMatchObject([{ previousEnd: 'unknown', lastSeen: undefined }]);
  });

  test('a journal that was left open shows an abrupt end, even if a shutdown had begun', () => {
    const leftOpen = 'systemd-journald[2]: File /var/log/journal/a/system.journal corrupted or uncleanly shut down, renaming';
    expect(digest(...shutdown(2_000).slice(0, 2), ...boot(1_900, leftOpen)).boots).toMatchObject([{ previousEnd: 'abrupt' }]);
  });

  test('a fault is news in a boot and in a shutdown, as is a service that had to be killed', () => {
    const late: Row[] = [
      [1_998, 'kernel: I/O error, dev sda, sector 8'],
      [1_994, "systemd[1]: job.service: State 'stop-sigterm' timed out. Killing."],
    ];
    const found = digest(...shutdown(2_000), ...late, ...boot(1_900, 'kernel: I/O error, dev sdb, sector 8'));
    expect(found.unusual.map(({ names }) => names)).toEqual([['sda'], ['sdb'], []]);
  });

  test('a boot that differs much from the previous one is not compared with it', () => {
    const others = [...'ghijk'].map((letter) => `kernel: gizmo ${letter}: firmware is missing`);
    expect(digest(...boot(2 * DAY + 900), ...boot(1_900, ...others)).unusual).toEqual([]);
  });

  test('a failed unit is news in a boot, and old if the previous boot had it too', () => {
    const failed = 'systemd[1]: Failed to mount srv.mount - /srv.';
    expect(digest(...boot(1_900, failed)).unusual).toHaveLength(1);
    expect(digest(...boot(2 * DAY + 900, failed), ...boot(1_900, failed)).unusual).toMatchObject([
      { level: 'error', isNothingNew: true },
    ]);
  });

  test('a unit that fails at two boots of one day is still news', () => {
    const failed = 'systemd[1]: Failed to mount srv.mount - /srv.';
    expect(digest(...boot(DAY + 900, failed), ...boot(DAY - 900, failed))).toMatchObject({
      unusual: [{ count: 1 }],
      chronic: [],
    });
  });

  test("any complaint is news if the previous boot didn't have it", () => {
    const found = digest(...boot(2 * DAY + 900), ...boot(1_900, 'kernel: gizmo: firmware is missing'));
    expect(examples(found)).toEqual(['gizmo: firmware is missing']);
  });
});

test.each([
  ['EDAC MC0: 1 CE memory read error on DIMM_A1', ['corrected-error']],
  ['EDAC MC0: 1 UE memory read error on DIMM_A1', ['hardware']],
  ['BUG: kernel NULL pointer dereference, address: 0', ['kernel-crash']],
  ['x[4242]: I/O error, dev sda, sector 5', []],
  ['kvm[4242]: segfault at 0', ['guest-crash']],
  ['MDS CPU bug present and SMT on', []],
  ['I/O error, dev sr0, sector 0 op 0x0:(READ)', []],
  ['critical target error, dev sdb, sector 64 op 0x3:(DISCARD)', []],
])('the faults in "%s" are %j', (line, kinds) => {
  expect(digest([500, `kernel: ${line}`]).faults.map(({ kind }) => kind)).toEqual(kinds);
});
