import { expect, test } from 'vitest';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseSmart } from '../../pve/nodes/read-smart.ts';
import { weighWear } from './disk-wear.ts';

/** Each attribute is `id name value threshold raw`. Proxmox VE's own figure is 42%. */
function weigh(...lines: string[]) {
  const attributes = lines.map((line) => {
    const [id, name, value, threshold, ...raw] = line.split(' ');
    return { id, name, value, threshold, raw: raw.join(' ') };
  });
  const [disk] = parseDisks([{ devpath: '/dev/sda', type: 'ssd', wearout: 42 }], true);
  return weighWear({ ...disk, smart: parseSmart({ attributes }) });
}

const levelling = (value: number, raw: number) => `177 Wear_Leveling_Count ${value} 0 ${raw}`;
const erased = (cycles: number) => `167 Average_Erase_Count 100 0 ${cycles}`;

test.each<[string, string[], number | undefined]>([
  ['a value that counts down', ['233 Media_Wearout_Indicator 7 0 0'], 7],
  ['a new drive', ['233 Media_Wearout_Indicator 100 0 0'], 100],
  ['a value that has wrapped around', ['202 Percent_Lifetime_Remain 236 1 120'], 0],
  ['a value that has stopped at 0', ['202 Percent_Lifetime_Remain 0 1 140'], 0],
  ['life used in the raw value', ['202 Percent_Lifetime_Used 100 0 93'], 7],
  ['life left in the raw value', ['169 Remaining_Lifetime_Perc 100 0 12', levelling(100, 900)], 12],
  ['a raw 0 after many erasures', ['169 Remaining_Lifetime_Perc 100 0 0', erased(2000)], 0],
  ['a raw 0 after few erasures', ['231 SSD_Life_Left 100 0 0', erased(3)], 100],
  ['a raw 0 alone', ['231 SSD_Life_Left 100 0 0'], undefined],
  ['a raw value of flags beside a threshold', ['231 SSD_Life_Left 100 10 1'], 100],
  ['a value that counts up', ['233 Media_Wearout_Indicator 4 0 97', levelling(96, 90)], 96],
  ['one that has counted up to the end', ['233 Media_Wearout_Indicator 96 0 5', levelling(4, 2900)], 4],
  ['a mirrored pair that another attribute decides', ['231 SSD_Life_Left 6 0 94', levelling(6, 30_000)], 6],
  ['a mirrored pair that the erase count decides', ['231 SSD_Life_Left 6 0 94', erased(60)], 94],
  ['a mirrored pair that a threshold decides', ['231 SSD_Life_Left 16 10 84'], 16],
  ['a mirrored pair that nothing decides', ['231 SSD_Life_Left 6 0 94', '233 Media_Wearout_Indicator 100 0 7000'], undefined],
  ['unused attributes', [levelling(0, 2), '233 Media_Wearout_Indicator 0 0 3000', '231 Unknown_SSD_Attribute 95 10 0'], 95],
  ['a high raw value without a name', ['231 Unknown_SSD_Attribute 100 0 88'], 88],
  ['a low one', ['231 Unknown_SSD_Attribute 100 0 8'], undefined],
  ['a value of 0 after many erasures', [levelling(0, 3000)], 0],
  ['attributes that contradict each other', [levelling(5, 900), '233 Media_Wearout_Indicator 90 0 0'], undefined],
  ['a value of 100 after many erasures', [levelling(100, 4000)], undefined],
  ['a value on another scale', [levelling(200, 4)], undefined],
  ['life used in a byte', ['230 Media_Wearout_Indicator 100 0 0x5a1000105a10'], 10],
  ['life used in a word', ['230 Perc_Write/Erase_Count 100 0 2000 2048 2048'], 92],
  ['life used in hundredths', ['230 Perc_Write/Erase_Count 100 0 9150'], 9],
])('%s', (_, attributes, percent) => {
  const { lifeLeft, undecided } = weigh(...attributes);
  expect(lifeLeft).toBe(percent === undefined ? undefined : percent / 100);
  expect(undecided.length > 0).toBe(percent === undefined);
});

test("a SATA SSD's wear is unknown until its attributes are read", () => {
  const disks = ['nvme', 'ssd'].map((type) => ({ devpath: type, type, wearout: 1 }));
  expect(parseDisks(disks, true).map((disk) => weighWear(disk).lifeLeft)).toEqual([0.01, undefined]);
});
