import { expect, test } from 'vitest';
import { withoutOptions } from './claimed-devices.ts';

test.each([
  ['hostpci0', '01:00,pcie=1', '01:00'],
  ['hostpci0', 'pcie=1,01:00', '01:00'],
  ['hostpci0', 'pcie=1,host=01:00', 'host=01:00'],
  ['hostpci0', 'pcie=1,mapping=gpu-a', 'mapping=gpu-a'],
  ['virtiofs0', 'cache=auto,dirid=shares', 'dirid=shares'],
  ['dev0', 'gid=44,path=/dev/dri/card0', 'path=/dev/dri/card0'],
  ['mp0', '/srv/year=2026', '/srv/year=2026'],
])('%s: %s is shown as %s', (key, device, shown) => {
  expect(withoutOptions({ key, device, mapping: undefined })).toBe(shown);
});
