import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';

test('a host name is found although the agent overrules the OS type that matches too', async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { ostype: 'win10' } });
  const os = { id: 'mswindows', name: 'Microsoft Windows', version: 'Microsoft Windows 11', 'version-id': '11' };
  lab.responses['/nodes/{node}/qemu/{vmid}/agent/get-osinfo'] = { result: os };
  lab.responses['/nodes/{node}/qemu/{vmid}/agent/get-host-name'] = { result: { 'host-name': 'WINDOWS10-PC' } };
  const { text } = await lab.ask('search_inventory', { query: 'windows10', deep: true });
  expect(text).toContain('WINDOWS10-PC');
});
