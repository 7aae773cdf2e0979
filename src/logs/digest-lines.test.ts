import { describe, expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR } from '../util/time/durations.ts';
import { groupText, summaryLines } from './digest-lines.ts';

const digest = (...rows: readonly Row[]) => digestOfRows([...ordinaryDays(), ...rows]);
const examples = (...rows: readonly Row[]) => digest(...rows).unusual.map(({ example }) => example);
const ofKernel = (...texts: readonly string[]) => texts.map((text): Row => [500, `kernel: ${text}`]);
const BOOT: Row = [400, 'kernel: Linux version 6.14.0'];

test.each([
  ['ceph-osd[5]: 2027-01-02T03:04:05.678+0100 7f00aa00bb00 -1 osd.4 disk is slow', 'osd.4 disk is slow'],
  ['postfix/smtp[5]: 4F: relay=none, delay=9, delays=1/2/6/0, dsn=4.4.1, status=deferred', '4F: relay=none, status=deferred'],
  ['kernel: tool[44]: segfault at 8 ip 00005500aa00 sp 00007f00bb00 error 4 in libx', 'tool[44]: segfault at 8 error 4 in libx'],
  ['kernel: Out of memory: Killed process 7 (x) total-vm:9kB, anon-rss:1kB', 'Out of memory: Killed process 7 (x)'],
])('"%s" is shown without its bookkeeping', (line, example) => {
  expect(examples([500, line])).toEqual([example]);
});

test('a percentage that moves is given as it last was', () => {
  const filling = (step: number) => repeated(3, 900, 200, (n) => `dmeventd[5]: WARNING: pool is ${80 + step * n}.5% full`);
  const [moved, steady] = [7, 0].map((step) => digest(...filling(step)).unusual[0]);
  expect([moved?.lastValue, steady?.lastValue]).toEqual(['94.5%', undefined]);
  expect(moved && groupText(moved)).toContain('94.5%');
});

describe('the report of a fault', () => {
  test('keeps the last thing that it broke', () => {
    const lost = "WARNING: Pool 'tank' has encountered an uncorrectable I/O failure";
    const report = ['zio pool=tank vdev=/dev/sdb1', lost, 'cache flush failed'];
    expect(examples(...ofKernel(...report))).toEqual(report.slice(0, 2));
  });

  test('or else its last error', () => {
    const report = ['eno1: NETDEV WATCHDOG: queue 0', 'bus reset failed', 'unable to revive the card', 'card unbound'];
    expect(examples(...ofKernel(...report))).toEqual([report[0], report[2]]);
  });

  test('but not the next task that hangs', () => {
    const report = ['one', 'two'].map((name) => `INFO: task ${name}:44 blocked for more than 120 seconds.`);
    expect(examples(...ofKernel(...report))).toEqual([report[0]]);
  });

  test.each(['FS:  0000aaaa0000(0000)', ' one_module other_module', 'Tainted: [D]=DIE', '---[ end trace 0 ]---'])(
    'leaves "%s" out of the last lines',
    (detail) => {
      const [boot] = digest(...ofKernel('Oops: 0002', detail), BOOT).boots;
      expect(boot?.lastLines.map(({ example }) => example)).toEqual(['Oops: 0002']);
    },
  );

  test('stands once in a summary, though it is a last line too', () => {
    const { unusual, boots } = digest(...ofKernel('Oops: 0002', 'Call Trace:'), BOOT);
    expect(summaryLines(unusual, boots, 0).filter((line) => line.includes('Oops'))).toHaveLength(1);
  });
});

test("a device without a driver's name is indented too, but is no detail", () => {
  expect(digest(...ofKernel(' connection7:0: ping failed')).unusual).toMatchObject([{ level: 'error' }]);
});

test("a disk's bad sectors are shown however long it has had them", () => {
  const line = () => 'smartd[5]: Device: /dev/sdd [SAT], 16 Currently unreadable (pending) sectors';
  expect(digest(...repeated(100, 4 * DAY + HOUR, HOUR, line))).toMatchObject({
    unusual: [{ fault: 'bad-sectors', level: 'warning' }],
    chronic: [],
  });
  expect(digest([500, line().replace('16', 'No more')]).faults).toEqual([]);
});

test("a service's own output has the priority info, whatever it says", () => {
  expect(digest([500, 'myapp[7]: setup failed', 6]).unusual).toMatchObject([{ level: 'warning', example: undefined }]);
});

test.each([
  '/usr/sbin/ifreload[5]: error: port eno9 does not exist',
  'proxmox-mail-forward[5]: could not reach the target',
  'ospfd[5]: neighbour is down',
  'ipmievd[5]: power supply 2 failed',
])('%s is quoted', (line) => {
  expect(examples([500, line])).toEqual([line.slice(line.indexOf(': ') + 2)]);
});

describe('a node that leaves the cluster', () => {
  const asked: Row = [900, 'corosync[3]: [CFG   ] Node 4 was shut down by sysadmin'];
  const gone = (ago: number): Row[] => [
    [ago, 'corosync[3]: link: host: 4 link: 0 is down'],
    [ago, 'corosync[3]: A new membership (1.2a) was formed. Members left: 4'],
    [ago - 9, "pve-ha-crm[4]: node 'd': state changed from 'online' => 'unknown'"],
  ];
  const trouble = (...rows: Row[]) => digest(...rows).unusual.flatMap(({ level, program }) => (level === 'info' ? [] : program));
  const programsWithProblems = (...rows: Row[]) => [...new Set(trouble(...rows))];

  test('is no trouble if it was shut down just then', () => {
    expect(trouble(asked, ...gone(899))).toEqual([]);
    expect(programsWithProblems(asked, ...gone(700))).toEqual(['corosync', 'pve-ha-crm']);
    expect(programsWithProblems(...gone(899))).toEqual(['corosync', 'pve-ha-crm']);
  });

  test.each([
    'corosync[3]: link: host: 3 link: 4 is down',
    'corosync[3]: A new membership (1.4) was formed. Members left: 3 4',
    'corosync[3]: A processor failed, forming new configuration',
    'corosync[3]: This node is within the non-primary component and will NOT provide any services.',
    "pve-ha-crm[4]: service 'vm:140': state changed from 'started' to 'error'",
    'pve-ha-crm[4]: status change master => lost_manager_lock',
  ])('is no excuse for "%s"', (line) => {
    expect(trouble(asked, [890, line])).toHaveLength(1);
  });

  test('unless the quorum goes with it', () => {
    expect(trouble(asked, ...gone(899), [898, 'pmxcfs[5]: node lost quorum'])).toEqual(['pmxcfs']);
  });
});

test.each([
  ["pvedaemon[5]: cannot delete 'shares' - not set in the configuration", 'info'],
  ["pvedaemon[5]: VM 140 qmp command 'guest-get-osinfo' failed - got timeout", 'info'],
  ["pvedaemon[5]: VM 140 qmp command 'guest-fsfreeze-thaw' failed - got timeout", 'error'],
  ['kernel: the second GPT is invalid', 'info'],
  ['lxc-start[5]:   Failed to activate the volume', 'error'],
  ['mdadm[5]: DegradedArray event detected on md device /dev/md3', 'error'],
  ['multipathd[5]: data: remaining active paths: 0', 'warning'],
  ['multipathd[5]: data: remaining active paths: 2', 'info'],
  ['kernel: nvme2n1: detected capacity change from 4096 to 0', 'warning'],
  ['kernel: zd16: detected capacity change from 4096 to 0', 'info'],
  ['kernel: controller lockup detected', 'warning'],
])('a single "%s" has the level %s', (line, level) => {
  expect(digest([500, line]).unusual).toMatchObject([{ level }]);
});

describe("a new line whose words don't tell", () => {
  const line: Row = [9000, 'kernel: widget0: gone fishing'];
  const crowd = (ago: number) =>
    ['chronyd', 'lxcfs', 'pmxcfs', 'kernel'].map((program): Row => [ago, `${program}: says hello to ${program}`]);
  const unexplained = (...rows: Row[]) => digest(...rows).unusual.filter(({ isUnexplained }) => isUnexplained);

  test('ranks next to the trouble if it came alone', () => {
    const { unusual } = digest(line, ...crowd(600), [590, 'pvestatd[5]: update failed']);
    expect(unusual.slice(0, 2)).toMatchObject([{ level: 'error' }, { example: 'widget0: gone fishing', isUnexplained: true }]);
  });

  test("can't push the effects of trouble far down", () => {
    const many = ['one', 'two', 'three'].map((word, at): Row => [9000 - 900 * at, `kernel: widget says ${word}`]);
    expect(unexplained(...many)).toHaveLength(2);
  });

  test('is explained by work that has many programs talk', () => {
    expect(unexplained(line, ...crowd(9010))).toEqual([]);
  });

  test.each(['myapp[7]: gone fishing', 'kernel: eno1: Link is Up', 'pve-ha-crm[4]: status change slave => master'])(
    'is not "%s"',
    (other) => {
      expect(unexplained([9000, other])).toEqual([]);
    },
  );
});
