import { expect, test } from 'vitest';
import { deviceName } from './device-names.ts';

const known = {
  pci: [{ address: '0000:01:00.0', vendor: 'NVIDIA', device: 'AD102' }],
  usb: [{ port: '1-2', ids: '10c4:ea60', vendor: 'Silicon Labs', product: 'CP210x' }],
  mappings: [],
};

test.each([
  ['hostpci0', '01:00,pcie=1', 'NVIDIA AD102'],
  ['hostpci0', 'host=0000:01:00.0', 'NVIDIA AD102'],
  ['hostpci0', 'pcie=1,host=01:00', 'NVIDIA AD102'],
  ['hostpci0', 'host=02:00', 'not found on pve1'],
  ['usb0', 'host=10c4:ea60', 'Silicon Labs CP210x'],
  ['usb0', '1-2,usb3=1', 'Silicon Labs CP210x'],
])('%s: %s is named %s', (key, device, name) => {
  expect(deviceName({ key, device, mapping: undefined }, 'pve1', known)).toBe(name);
});
