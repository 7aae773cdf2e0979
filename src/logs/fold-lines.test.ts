import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays } from '../../test/support/digest.ts';
import { withoutCopies } from './fold-lines.ts';

const unusual = (...rows) => digestOfRows([...ordinaryDays(), ...rows]).unusual;
const absent = (port) => `error: vmbr0: bridge port ${port} does not exist`;

test('what two programs say word for word at once stands once', () => {
  const rows = ['eno1', 'eno2', 'eno3'].flatMap((port) => [
    [500, `networking[7]: ${absent(port)}`, 6],
    [500, `/usr/sbin/ifup[7]: ${absent(port)}`, 3],
  ]);
  expect(unusual(...rows, [499, 'networking[7]: error: >>> Full logs available in: /var/log/ifupdown2/x <<<'])).toMatchObject([
    { program: 'networking', names: ['vmbr0', 'eno1'] },
    { program: 'networking', names: ['vmbr0', 'eno2'] },
    { program: 'networking', names: ['vmbr0', 'eno3'] },
  ]);
});

test.each([
  [
    'begins later',
    [
      [500, 'networking[7]'],
      [300, 'ifreload[8]'],
    ],
  ],
  [
    'goes on for longer',
    [
      [500, 'networking[7]'],
      [500, 'ifreload[8]'],
      [300, 'ifreload[8]'],
    ],
  ],
])('but not if one of them %s', (_, authors) => {
  const found = unusual(...authors.map(([ago, author]) => [ago, `${author}: ${absent('eno1')}`]));
  expect(found.map(({ program }) => program)).toEqual(['networking', 'ifreload']);
});

test('nor if the second says it at a graver level', () => {
  const found = unusual([500, 'networking[7]: widget 3 calibrated', 6], [500, 'ifreload[8]: widget 3 calibrated', 3]);
  expect(found.map(({ level }) => level)).toContain('error');
});

test("programs that aren't quoted are never taken to say the same", () => {
  expect(unusual([500, 'widget[7]: out of gas', 3], [500, 'gadget[8]: out of ink', 3])).toHaveLength(2);
});

test('nor are the same words from the units of two guests', () => {
  const candidate = (vmid) => ({
    group: { program: 'QEMU', level: 'error', count: 1, example: 'kvm: write failed', first: 0, vmids: [vmid] },
    bucket: { first: 0 },
  });
  expect(withoutCopies([candidate(100), candidate(101)])).toHaveLength(2);
});

test('the last value is that of the last line, for each pool', () => {
  const filling = (pool, ago, share) => [
    ago,
    `dmeventd[3]: WARNING: Thin pool ${pool}-data-tpool data is now ${share}% full.`,
    4,
  ];
  const rows = [filling('vg1', 900, 83), filling('vg1', 880, 93), filling('vg1', 870, 100), filling('vg2', 860, 81)];
  expect(unusual(...rows).map(({ lastValue }) => lastValue)).toEqual(['100%', undefined]);
});

test('the most severe line of a burst stays, however many faults came first', () => {
  const failed = ['sda', 'sdb', 'sdc', 'sdd'].map((disk) => `I/O error, dev ${disk}, sector 8 op 0x0:(READ)`);
  const lines = [...failed, 'EXT4-fs (dm-1): Remounting filesystem read-only', 'I/O error, dev sde, sector 8 op 0x0:(READ)'];
  expect(unusual(...lines.map((line, at) => [500 - at / 10, `kernel: ${line}`])).map(({ fault }) => fault)).toContain(
    'read-only',
  );
});

test('the most severe line of a burst stays, although it is neither its first error nor its last', () => {
  const rows = [3, 3, 2, 3, 3].map((priority, at) => [500 - at / 10, `kernel: widget: ${'abcde'[at]} has failed`, priority]);
  expect(unusual(...rows).map(({ priority }) => priority)).toContain(2);
});

test("an error about another part isn't folded into the report around it", () => {
  const lines = [
    "storage 'nas' is not online",
    "unable to activate storage 'nas'",
    "could not activate storage 'tank', zfs error",
    "mount of storage 'nas' failed",
  ];
  const kept = unusual(...lines.map((line) => [500, `pvestatd[7]: ${line}`, 3]));
  expect(kept.map(({ example }) => example)).toContain(lines[2]);
});

test.each([
  ['ends with it', [], false],
  ['goes on for hours', [100], true],
])('an error that begins with a report and %s (%j) has its own row: %s', (_, laterAges, hasRow) => {
  const error = (ago, thing) => [ago, `pvestatd[7]: failed to load the ${thing}`, 3];
  const report = ['anvil', 'bucket', 'candle', 'drill', 'easel', 'funnel'].map((thing) => error(10_000, thing));
  const rows = unusual(...report, ...laterAges.map((ago) => error(ago, 'easel')));
  expect(rows.some(({ example }) => example.includes('easel'))).toBe(hasRow);
});
