import { expect, test } from 'vitest';
import { openRecording } from '../../../test/recorded/open-recording.ts';
import { loadRecordings, objectOf, rowsOf } from '../../../test/recorded/recording-set.ts';
import { callAs, openHarness } from '../../../test/support/harness.ts';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { askLabs } from '../../../test/support/several-labs.ts';

const TEXTS = ['cpu_model', 'subscription', 'subscription_ends', 'address', 'gateway', 'dns', 'timezone'];
const ALL = ['sockets', 'physical_cores', ...TEXTS];
const STRUCTURED = { form: 'structured', maxChars: 100_000 } as const;

function labWith(responses: Record<string, unknown>): HomeLab {
  const lab = new HomeLab();
  for (const [path, data] of Object.entries(responses)) lab.responses[`/nodes/{node}/${path}`] = data;
  return lab;
}

test.each(['mill', 'barn-healthy', 'shed', 'garage'] as const)(
  'the table of the recorded %s agrees with its raw data',
  async (role) => {
    const recording = openRecording(role);
    const { structured } = await recording.call('list_nodes', { fields: ALL }, STRUCTURED);
    await recording.close();
    const raw = loadRecordings(role);
    const members = rowsOf(raw.find('/cluster/status', {})).filter(({ type }) => type === 'node');
    const expected = members.map(({ name, ip }) => {
      const [{ cpuinfo }, subscription, dns, time] = ['status', 'subscription', 'dns', 'time'].map((path) =>
        objectOf(raw.find(`/nodes/${name}/${path}`, {})),
      );
      const interfaces = rowsOf(raw.find(`/nodes/${name}/network`, {}));
      return {
        node: name,
        sockets: cpuinfo.sockets,
        physical_cores: cpuinfo.cores,
        cpu_model: cpuinfo.model,
        subscription: subscription.status.replace('notfound', 'none'),
        subscription_ends: subscription.nextduedate,
        address: ip,
        gateway:
          interfaces
            .flatMap(({ gateway, gateway6 }) => [gateway, gateway6])
            .filter(Boolean)
            .join(', ') || 'none',
        dns: [dns.dns1, dns.dns2, dns.dns3].filter(Boolean).join(', '),
        timezone: time.timezone,
      };
    });
    expect(structured.nodes).toEqual(expected.toSorted((a, b) => a.node.localeCompare(b.node)));
    expect(structured.summary).toContain(` ${expected.reduce((total, node) => total + node.physical_cores, 0)} physical cores`);
  },
);

test.each([
  [[], []],
  [['physical_cores', 'sockets', 'cpu_model', 'kernel'], ['status']],
  [['subscription_ends'], ['subscription']],
  [['address'], []],
  [['gateway'], ['network']],
  [
    ['dns', 'timezone'],
    ['dns', 'time'],
  ],
])('the fields %j ask a node for %j', async (fields, endpoints) => {
  const lab = new HomeLab();
  lab.storages[1].type = 'lvmthin';
  const { sent } = await lab.ask('list_nodes', fields.length === 0 ? {} : { fields });
  expect(sent.flatMap(({ path }) => /^\/nodes\/pve1\/(.*)/.exec(path)?.[1] ?? []).sort()).toEqual(endpoints);
});

test('without privileges, values are unknown, and the answer names the privilege for each', async () => {
  const h = await openHarness();
  const { structured } = await callAs(h.demo, 'noacl', 'list_nodes', { fields: ALL }, STRUCTURED);
  await h.close();
  // Any user can read a subscription's status.
  const hiddenTexts = TEXTS.filter((name) => !name.startsWith('subscription')).map((name) => [name, 'unknown']);
  expect(structured.nodes[1]).toEqual({ node: 'pve2', subscription: 'none', ...Object.fromEntries(hiddenTexts) });
  expect(structured.summary).not.toMatch(/\d+ physical/);
  const hidden = JSON.stringify(structured.hidden);
  for (const word of ['processors', 'addresses', 'name servers', 'time zones', 'Sys.Audit', 'SDN.Audit'])
    expect(hidden).toContain(word);
});

test.each([
  ['two sockets with threads', { sockets: 2, cores: 20, cpus: 40, flags: 'sse2' }, { sockets: 2, physical_cores: 20 }],
  ['one core with two threads', { sockets: 1, cores: 1, cpus: 2, flags: 'sse2' }, { sockets: 1, physical_cores: 1 }],
  ['ARM, whose cores the API fails to count', { sockets: 1, cores: 1, cpus: 80, flags: '' }, {}],
])('the processors of a node with %s', async (_, cpuinfo, expected) => {
  const { structured } = await labWith({ status: { cpuinfo } }).ask(
    'list_nodes',
    { fields: ['sockets', 'physical_cores'] },
    STRUCTURED,
  );
  expect(structured.nodes).toEqual([{ node: 'pve1', ...expected }]);
});

test.each([
  ['both IP versions', { gateway: '10.0.0.1', gateway6: 'fe80::1' }, undefined, /^10\.0\.0\.1, fe80::1$/],
  ['no gateway', {}, undefined, /^none$/],
  ['an interface that is not in use', { gateway: '10.0.0.1', active: 0 }, undefined, /^none$/],
  ['DHCP', { method: 'dhcp' }, undefined, /^unknown/],
  ['a command', { options: ['post-up ip route add default via 10.0.0.1'] }, undefined, /^unknown/],
  ['a pending change', { gateway: '10.0.0.2' }, '-\tgateway 10.0.0.1\n+\tgateway 10.0.0.2\n', /^10\.0\.0\.1$/],
  ['a pending first gateway', { gateway: '10.0.0.2' }, '+\tgateway 10.0.0.2\n', /^none$/],
])('the gateway of a node with %s', async (_, settings, diff, expected) => {
  const lab = labWith({ network: [{ iface: 'vmbr0', type: 'bridge', active: 1, method: 'static', ...settings }] });
  lab.networkChanges = diff;
  expect((await lab.ask('list_nodes', { fields: ['gateway'] }, STRUCTURED)).structured.nodes[0].gateway).toMatch(expected);
});

test('a read that fails leaves only its own column unknown', async () => {
  const lab = labWith({ dns: { dns1: '10.0.0.53' } });
  lab.fails = ({ path }) => (path.endsWith('/subscription') ? { status: 500, reason: 'error' } : undefined);
  const { structured } = await lab.ask('list_nodes', { fields: ['subscription', 'dns'] }, STRUCTURED);
  expect(structured).toMatchObject({ nodes: [{ subscription: 'unknown', dns: '10.0.0.53' }], coverage: 'partial' });
});

test('with several clusters, each has its rows and its total', async () => {
  const [north, south] = [16, 24].map((cores) => labWith({ status: { cpuinfo: { sockets: 2, cores, cpus: 2 * cores } } }));
  const args = { fields: ['physical_cores'], cluster: 'all' };
  expect((await askLabs({ north, south }, 'list_nodes', args, STRUCTURED)).structured.nodes).toEqual([
    { cluster: 'north', node: 'pve1', physical_cores: 16 },
    { cluster: 'south', node: 'pve1', physical_cores: 24 },
  ]);
  const { text } = await askLabs({ north, south }, 'list_nodes', args);
  expect(text).toMatch(/16 physical cores[\s\S]*24 physical cores/);
});

test('a wrong field is refused with the right ones', async () => {
  const { text } = await new HomeLab().ask('list_nodes', { fields: ['subscription_key'] });
  expect(text).toMatch(/^Error \(bad-argument\)/);
  expect(text).toContain(ALL.join(', '));
});

test('fields=cores is refused, since it can mean cores or threads', async () => {
  const { isError, text } = await new HomeLab().ask('list_nodes', { fields: ['cores'] });
  expect([isError, /\bcpus\b/.test(text), text.includes('physical_cores')]).toEqual([true, true, true]);
});
