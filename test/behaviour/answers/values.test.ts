/** A value that reads as something else gets words beside it, and stays as it is for programs. */

import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';

function labWith(guest) {
  const lab = new HomeLab();
  lab.addGuest(100, guest);
  return lab;
}

async function notesAbout(topic: string, lab: HomeLab, tool: string, args = {}) {
  return linesOf((await lab.ask(tool, args)).text, 'Note').filter((note) => note.includes(topic));
}

test.each([
  [{ list: 'users' }, 1],
  [{ user: 'ann@sso' }, 1],
  [{ user: 'root@pam' }, 0],
  [{ list: 'roles' }, 0],
])("review_access %j has %i notes on the OpenID provider's second factors", async (args, count) => {
  const lab = new HomeLab();
  lab.responses = {
    '/access/domains': [
      { realm: 'pam', type: 'pam' },
      { realm: 'sso', type: 'openid' },
    ],
    '/access/users': ['root@pam', 'ann@sso', 'bob@sso'].map((userid) => ({ userid, enable: 1, expire: 0 })),
  };
  expect(await notesAbout('OpenID realm sso', lab, 'review_access', args)).toHaveLength(count);
});

test.each([
  ['get_guest_config', 'config'],
  ['get_guest', 'guest'],
])('%s names the releases of an OS type, but not in JSON', async (tool, section) => {
  const lab = labWith({ config: { ostype: 'win11' } });
  expect((await lab.ask(tool, { vmid: 100 })).text).toContain('os: win11 (Windows 11/2022/2025)\n');
  expect((await lab.ask(tool, { vmid: 100 }, { form: 'structured' })).structured[section].os).toBe('win11');
});

test.each([
  ['get_guest_config', { vmid: 100 }],
  ['get_guest_network', { vmid: 100 }],
  ['list_guests', { list: 'nics' }],
])('%s gives the unit of a rate limit, if there is one', async (tool, args) => {
  const limited = labWith({ config: { net0: 'virtio=BC:24:11:00:00:64,bridge=vmbr0,rate=50' } });
  expect(await notesAbout('MB/s', limited, tool, args)).toHaveLength(1);
  expect(await notesAbout('MB/s', labWith({}), tool, args)).toEqual([]);
});

describe.each(['get_guest_network', 'get_guest'])('%s and the address 169.254.7.9', (tool) => {
  const addresses = (...ips: string[]) => ips.map((ip) => ({ 'ip-address': ip, 'ip-address-type': 'ipv4', prefix: 16 }));
  const card = (...ips: string[]) => ({
    name: 'eth0',
    'hardware-address': 'bc:24:11:00:00:64',
    'ip-addresses': addresses(...ips),
  });
  const dummy = { name: 'nodelocaldns', 'hardware-address': '02:00:00:00:00:01', 'ip-addresses': addresses('169.254.7.9') };

  test.each([
    ['alone on a card', [card('169.254.7.9')], 1],
    ['beside a good one', [card('169.254.7.9', '10.0.0.100')], 0],
    ["beside Docker's bridge", [card('169.254.7.9'), { name: 'docker0', 'ip-addresses': addresses('172.17.0.1') }], 1],
    ['with words after it', [card('169.254.7.9 and more')], 0],
    ['on a dummy interface', [card(), dummy], 0],
  ])('%s', async (_, result, count) => {
    const lab = labWith({});
    lab.responses['/nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'] = { result };
    expect(await notesAbout('169.254.7.9', lab, tool, { vmid: 100 })).toHaveLength(count);
  });
});

test.each([
  [
    'a hook',
    ['run_buffer: 571 Script exited with status 25', 'lxc_init: 845 Failed to run lxc.hook.pre-start for container "100"'],
    1,
  ],
  ['something else', ['sync_wait: 34 An error occurred in another process'], 0],
])('a start that %s ended leads to a start in debug mode only if that helps', async (_, lines, count) => {
  const lab = labWith({ type: 'lxc', status: 'stopped' });
  const status = "startup for container '100' failed";
  lab.addTask('vzstart', 100, 300, status);
  lab.responses['/nodes/{node}/tasks/{upid}/log'] = [...lines, `TASK ERROR: ${status}`].map((t, at) => ({ n: at + 1, t }));
  expect(await notesAbout('pct start 100 --debug', lab, 'get_guest', { vmid: 100 })).toHaveLength(count);
});

test('an address in that range is not self-assigned if the owner has configured it', async () => {
  const net0 = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:64,ip=169.254.7.9/16';
  const lab = labWith({ type: 'lxc', address: '169.254.7.9', config: { net0 } });
  expect(await notesAbout('gave itself', lab, 'get_guest_network', { vmid: 100 })).toEqual([]);
});

test('a VM that reports no disk activity leads to the call that checks it', async () => {
  const lab = labWith({ row: { diskread: 0, diskwrite: 0 } });
  expect(linesOf((await lab.ask('list_guests')).text, 'Next')).toEqual([expect.stringContaining('get_guest vmid=100')]);
  expect(linesOf((await labWith({}).ask('list_guests')).text, 'Next')).toEqual([]);
});
