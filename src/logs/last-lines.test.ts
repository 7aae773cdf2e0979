import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays, type Row, repeated } from '../../test/support/digest.ts';
import { DAY, HOUR } from '../util/time/durations.ts';

const boot = (ago: number, kernel = '6.14.0-1-pve'): Row[] => [
  [ago, `kernel: Linux version ${kernel} (builder)`],
  [ago - 20, 'corosync[3]: [KNET  ] host: host: 5 has no active links', 4],
  [ago - 40, 'systemd[1]: Startup finished in 40s.'],
];
const sessions = repeated(400, 2_100 + 400 * 120, 120, (n) => `systemd-logind[3]: Removed session ${n}.`);
const scopes = repeated(400, 2_110 + 400 * 120, 120, (n) => `systemd[1]: session-${n}.scope: Deactivated successfully.`);
const lastBoot = (...rows: Row[]) => digestOfRows([...ordinaryDays(), ...rows, ...boot(1_900)]).boots.at(-1);

test('an abrupt end amid routine was quiet, and keeps only its last line', () => {
  expect(lastBoot(...sessions, ...scopes)).toMatchObject({
    previousEnd: 'abrupt',
    wasQuiet: true,
    lastLines: [{ level: 'info' }],
  });
});

test.each<[string, Row[]]>([
  ['a new line', [[2_300, 'kernel: widget: state 7']]],
  ['an error that has gone on for hours', repeated(60, 2_300 + 59 * 300, 300, () => 'kernel: widget: read failed')],
  ['a flood', repeated(2_000, 2_300 + 2 * HOUR, 3.6, () => 'kernel: widget: state 7')],
  ['the start of a guest', [[2_300, 'qm[5]: VM 140 started with PID 88.']]],
  ['a line that came only once before', repeated(2, 2_300 + 8 * HOUR, 8 * HOUR, () => 'kernel: widget: state 7')],
  ['the beginning of a report', [[2_110, 'kernel: kvm invoked oom-killer: gfp_mask=0x140cca, order=0']]],
])('an end after %s was not quiet, and shows it', (_, rows) => {
  expect(lastBoot(...sessions, ...rows)).toMatchObject({ wasQuiet: false, lastLines: { length: 2 } });
});

test("a line of every few minutes leaves an end quiet, and last minutes that weren't read don't", () => {
  expect(lastBoot(...repeated(40, 2_200 + 39 * 300, 300, () => 'kernel: widget: state 7'))?.wasQuiet).toBe(true);
  expect(digestOfRows([...sessions.slice(-2), ...boot(1_900)]).boots).toMatchObject([{ previousEnd: 'abrupt', wasQuiet: false }]);
});

test('a shutdown that hung is no quiet end', () => {
  expect(lastBoot(...sessions, [2_200, 'systemd[1]: Stopped target multi-user.target.'])).toMatchObject({ wasQuiet: false });
});

test('what every boot prints is no trouble, even as the last line of a short session', () => {
  const levels = (...rows: Row[]) => lastBoot(...rows)?.lastLines.map(({ level }) => level);
  const cutShort = boot(2_400).slice(0, 2);
  expect(levels(...cutShort)).toEqual(['info']);
  expect(levels(...cutShort, [2_370, 'corosync[3]: [TOTEM ] Token has not been received in 2 s'])).toEqual(['warning']);
  expect(levels([2_400, 'corosync[3]: [WD    ] resource load_1min missing a recovery key.', 4])).toEqual(['info']);
});

test('a boot names its kernel only if the one before was another', () => {
  expect(lastBoot(...boot(2 * DAY, '6.8.1-2-pve'))?.kernels).toEqual({ before: '6.8.1-2-pve', after: '6.14.0-1-pve' });
  expect([lastBoot(...boot(2 * DAY))?.kernels, lastBoot()?.kernels]).toEqual([undefined, undefined]);
});
