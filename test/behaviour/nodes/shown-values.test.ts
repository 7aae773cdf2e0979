/** Values that prove no fault, but can decide a question. */

import { expect, test } from 'vitest';
import { oddCounters, temperatureOf } from '../../../src/health/disks/disk-health.ts';
import { layoutOf } from '../../../src/health/disks/zfs-health.ts';
import { parseDisks } from '../../../src/pve/nodes/read-disks.ts';
import { parseSmart } from '../../../src/pve/nodes/read-smart.ts';
import { parseZfsDetail, parseZfsPools } from '../../../src/pve/nodes/read-zfs.ts';
import { parseStorageDefinitions } from '../../../src/pve/storage/read-storage.ts';

const disksWith = (smart: object) =>
  parseDisks([{ devpath: '/dev/sda' }], true).map((disk) => ({ ...disk, smart: parseSmart(smart) }));

test('odd counters are named, and ordinary ones are not', () => {
  const raws = {
    Command_Timeout: '14',
    Spin_Retry_Count: '0',
    Load_Cycle_Count: '9000',
    Temperature_Celsius: '58 (Min/Max 20/61)',
  };
  const sata = disksWith({ attributes: Object.entries(raws).map(([name, raw]) => ({ name, raw })) });
  const nvme = disksWith({ text: 'Temperature: 71 Celsius\nUnsafe Shutdowns: 9\nWarning  Comp. Temperature Time: 1,204' });
  expect([...sata, ...nvme].map(oddCounters)).toEqual([['Command_Timeout 14'], ['Warning Comp. Temperature Time 1,204']]);
  expect([...sata, ...nvme].map(temperatureOf)).toEqual([58, 71]);
});

test("a pool's layout counts its groups, and names what each heading holds", () => {
  const mirror = (name: string) => ({ name, children: [{ name: 'a' }, { name: 'b' }] });
  const children = [
    { name: 'tank', state: 'ONLINE', children: [mirror('mirror-0'), mirror('mirror-1')] },
    { name: 'logs', children: [{ name: 'c' }] },
  ];
  const pools = parseZfsPools([{ name: 'tank' }]).map((pool) => ({ ...pool, detail: parseZfsDetail({ children }) }));
  expect(pools.flatMap(layoutOf)).toEqual(['2 × mirror of 2', 'logs: single disk']);
});

test("a storage's options are those on the list, and a ZFS storage says if its disks reserve their size", () => {
  const definitions = parseStorageDefinitions([
    { storage: 'a', type: 'cifs', bwlimit: 'restore=500', password: 'open sesame', options: 'user=ann%tulip,vers=3.0' },
    { storage: 'b', type: 'zfspool' },
    { storage: 'c', type: 'zfspool', sparse: 1 },
  ]);
  expect(definitions.map(({ options }) => options)).toEqual([['bwlimit=restore=500', 'options=vers=3.0'], ['sparse=0'], []]);
});
