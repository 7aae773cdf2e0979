import { expect, test } from 'vitest';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseSmart } from '../../pve/nodes/read-smart.ts';
import { judgeDisk, measuredSigns, oddCounters } from './disk-health.ts';

const attribute = (name: string, raw: string) => ({ name, raw, value: '100', threshold: '0' });

test.each<[string, Record<string, unknown>, readonly string[]]>([
  ['a healthy disk', { attributes: [attribute('Reallocated_Sector_Ct', '0'), attribute('Power_On_Hours', '9000')] }, []],
  [
    'a disk that passes its health check but has bad sectors',
    {
      health: 'PASSED',
      attributes: [
        attribute('Reallocated_Sector_Ct', '16'),
        attribute('Current_Pending_Sector', '2'),
        attribute('Reported_Uncorrect', '3'),
        attribute('Offline_Uncorrectable', '1'),
      ],
    },
    ['16 reallocated sectors', '2 pending sectors', '3 uncorrectable errors'],
  ],
  [
    'an NVMe disk',
    {
      type: 'text',
      text: 'Critical Warning:                   0x04\nAvailable Spare:                    8%\nAvailable Spare Threshold:          10%\nMedia and Data Integrity Errors:    1,204\n',
    },
    ['1204 media errors', 'reliability degraded', '8% spare left'],
  ],
  ['a healthy NVMe disk', { text: 'Critical Warning:  0x00\nAvailable Spare:  100%\nMedia and Data Integrity Errors:  0' }, []],
  ['a SAS disk', { text: 'Elements in grown defect list: 7\n' }, ['7 grown defects']],
  ['a disk without SMART data', {}, []],
])('%s', (_, answer, warnings) => {
  const signs = parseDisks([{ devpath: '/dev/sda' }], true).flatMap(
    (disk) => judgeDisk({ ...disk, smart: parseSmart(answer) }).signs,
  );
  expect(signs.map(({ text }) => text)).toEqual(warnings);
});

const withAttributes = (...attributes: object[]) => ({
  ...parseDisks([{ devpath: '/dev/sda' }], true)[0],
  smart: parseSmart({ attributes }),
});

test.each([
  ['packed figures', 'Reported_Uncorrect', 100, 0x30000, [], true],
  ['a filler', 'Current_Pending_Sector', 100, 0x64646464, [], true],
  ['a rate', 'Uncorrectable_Error_Cnt', 110, 30_000_000, [], true],
  ['the largest plain count', 'Current_Pending_Sector', 100, 65_535, ['critical'], false],
  ['a huge count that has lowered the value', 'Current_Pending_Sector', 1, 70_000, ['critical'], false],
  ['packed figures beside a lowered value', 'Reported_Uncorrect', 98, 2 ** 40, ['warning'], true],
])('a raw value with %s', (_, name, value, raw, severities, isPacked) => {
  const disk = withAttributes({ name, value, raw: `${raw}` });
  const { signs } = judgeDisk(disk);
  expect(signs.map(({ severity }) => severity)).toEqual(severities);
  expect(signs.some(({ text }) => text.includes(`${raw}`))).toBe(!isPacked);
  expect(oddCounters(disk)).toHaveLength(isPacked ? 1 : 0);
  expect(measuredSigns(disk).length === 0).toBe(isPacked);
});

test('a packed counter hides no other', () => {
  const disk = withAttributes(attribute('Reported_Uncorrect', '196608'), attribute('Offline_Uncorrectable', '8'));
  expect(judgeDisk(disk).signs.map(({ text }) => text)).toEqual(['8 uncorrectable errors']);
});

test.each([
  ['hard disk', undefined, '66 Celsius'],
  ['SSD', 0.97, undefined],
])('the heat of a SAS %s at 66 degrees', (_, lifeLeft, heat) => {
  const smart = { attributes: [], lifeLeft, text: 'Current Drive Temperature:     66 C\nDrive Trip Temperature:        85 C' };
  expect(judgeDisk({ path: '/dev/sda', type: 'unknown', smart }).heat).toBe(heat);
});
