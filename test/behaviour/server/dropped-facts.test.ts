/** Facts that Proxmox VE reports stand where an owner would look for them. */

import { describe, expect, test } from 'vitest';
import { protectedBackupsText } from '../../../src/tools/storage/backup-notes.ts';
import { HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

function labWith(responses) {
  return Object.assign(new HomeLab(), { responses });
}

async function ask(lab, tool, args = {}) {
  return (await lab.ask(tool, args, { form: 'structured', maxChars: 100_000 })).structured;
}

test("the comments of an IP set's entries are shown, without secrets", async () => {
  const lab = labWith({
    '/cluster/firewall/ipset': [{ name: 'admins' }],
    '/cluster/firewall/ipset/{name}': [
      { cidr: '192.0.2.9', comment: 'printer', nomatch: 1 },
      { cidr: '192.0.2.0/24' },
      { cidr: '203.0.113.5', comment: 'VPN, password: Gravel-2026' },
    ],
  });
  const answer = await ask(lab, 'get_firewall_rules');
  expect(answer.ipsets).toEqual([{ name: 'admins', entries: ['!192.0.2.9', '192.0.2.0/24', '203.0.113.5'] }]);
  expect(answer.ipset_comments).toEqual([
    { ipset: 'admins', entry: '!192.0.2.9', comment: 'printer' },
    { ipset: 'admins', entry: '203.0.113.5', comment: 'VPN, password: [redacted]' },
  ]);
});

describe.each([
  [{}, undefined],
  [{ 'totp-locked': 1 }, /^TOTP$/],
  [{ 'tfa-locked-until': NOW + HOUR }, /2026-11-30T13:00Z$/],
  [{ 'tfa-locked-until': NOW + HOUR, 'totp-locked': 1 }, /2026-11-30T13:00Z.*TOTP/],
  [{ 'tfa-locked-until': NOW - HOUR }, undefined],
])('a user with %j', (lock, expected) => {
  const lab = labWith({ '/access/users': [{ userid: 'kim@pve', enable: 1, tokens: [{ tokenid: 'ci' }], ...lock }] });

  test.each([{ user: 'kim' }, { list: 'users' }])('has the right lock in review_access %j', async (args) => {
    const { users } = await ask(lab, 'review_access', args);
    expect(users[0].locked).toEqual(expected && expect.stringMatching(expected));
  });

  test("the lock leads the user's answer, but not that of a token", async () => {
    const answers = [await ask(lab, 'review_access', { user: 'kim' }), await ask(lab, 'review_access', { user: 'kim!ci' })];
    expect(answers.map(({ summary }) => summary.includes('locked'))).toEqual([expected !== undefined, false]);
  });
});

test.each([
  ['fpu sse2', 'x86-64-v1'],
  ['sse2 sse4_2 avx', 'x86-64-v2'],
  ['sse2 sse4_2 avx avx2', 'x86-64-v3'],
  ['sse2 sse4_2 avx avx2 avx512f', 'x86-64-v4'],
  ['fp asimd aes', undefined],
  [undefined, undefined],
])('a CPU with the flags %s has the level %s', async (flags, level) => {
  const lab = labWith({ '/nodes/{node}/status': { uptime: HOUR, cpuinfo: { flags } } });
  expect((await ask(lab, 'get_node_status')).status.cpu_level).toBe(level);
});

test('only a question for everything about a node leads to its cards', async () => {
  const answers = [
    await ask(new HomeLab(), 'get_node_status', { sections: ['all'] }),
    await ask(new HomeLab(), 'get_node_status'),
  ];
  expect(answers.map(({ next = [] }) => next.some((step) => step.startsWith('list_hardware node=pve1')))).toEqual([true, false]);
});

test("a thin pool's volume group is shown", async () => {
  const lab = new HomeLab();
  const lvm = { content: 'images', vgname: 'fast', total: 100, used: 1 };
  lab.storages = [
    { storage: 'thick', type: 'lvm', ...lvm },
    { storage: 'thin', type: 'lvmthin', thinpool: 'data', ...lvm },
  ];
  const { storages } = await ask(lab, 'list_storage');
  expect(storages.map(({ location, volume_group: group }) => [location, group])).toEqual([
    ['fast', undefined],
    ['data', 'fast'],
  ]);
});

test.each([
  [[undefined, undefined], undefined, 0],
  [[9000, undefined], undefined, 1],
  [[9000, 9000], undefined, 0],
  [[9000, undefined], ['iface', 'type'], 0],
])('with the mtus %j and the fields %j, %i note gives the default', async (mtus, fields, noteCount) => {
  const lab = labWith({
    '/nodes/{node}/network': mtus.map((mtu, index) => ({ iface: `eno${index}`, type: 'eth', active: 1, mtu })),
  });
  for (const node of ['pve1', undefined]) {
    const { notes = [] } = await ask(lab, 'list_node_network', { node, fields });
    expect(notes.filter((note) => note.includes('1500'))).toHaveLength(noteCount);
  }
});

describe('protected backups', () => {
  const backups = Array.from({ length: 60 }, (_, index) => ({
    volid: `pbs:backup/vm/${100 + (index % 3)}/${new Date((NOW - index * HOUR) * 1000).toISOString().replace('.000', '')}`,
    vmid: 100 + (index % 3),
    content: 'backup',
    format: 'pbs-vm',
    size: 2 ** 30,
    ctime: NOW - index * HOUR,
    protected: Number([56, 58, 59].includes(index)),
  }));
  const lab = labWith({ '/nodes/{node}/storage/{storage}/content': backups });
  lab.privileges.push('Datastore.Allocate');

  test.each([{ storage: 'pbs', limit: 5 }, { content: 'backup', limit: 5 }, { content: 'backup' }])(
    'are counted, with their guests, in the first lines of %j',
    async (args) => {
      const { summary } = await ask(lab, 'list_storage_content', args);
      expect(/(\d+) and (\d+) have (\d+) protected/.exec(summary)?.slice(1)).toEqual(['101', '102', '3']);
    },
  );

  test("are counted in each guest's row", async () => {
    const answer = await ask(lab, 'list_storage_content', { content: 'backup' });
    expect(answer.backups.map((row) => row.protected)).toEqual([undefined, 1, 2]);
  });

  test('are said to be absent only from a long list', () => {
    const volumes = (length) => Array(length).fill({ backup: { protected: false } });
    expect([0, 3, 20].map((length) => protectedBackupsText(volumes(length)) !== undefined)).toEqual([false, false, true]);
  });
});
