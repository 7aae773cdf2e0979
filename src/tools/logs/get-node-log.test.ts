import { giveJournal } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { repeated } from '../../../test/support/digest.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { linesOf } from '../../../test/support/read-answer.ts';

/** The log's lines, without the fence markers around them. */
function fenced(text: string): string[] {
  const match = /<(upstream-text-[0-9a-f]+)>\n([\s\S]*)\n<\/\1>/.exec(text);
  return match === null ? [] : (match[2] ?? '').split('\n');
}

describe('get_node_log with Sys.Syslog', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ role: 'logs' });
  });
  afterAll(() => h.close());

  const journal = (node: string) => h.demo.world.areas.maintenance.journal(node);
  const newest = (node: string) => journal(node).at(-1)?.text.slice(0, 20) ?? '';

  test('T12 journal: the newest lines, newest first, in one request to the node', async () => {
    const before = h.demo.requests.length;
    const { text } = await h.call('get_node_log', { node: 'pve1', lines: 5 });
    expect(text).toMatch(/^Journal for pve1: last 5 lines, newest first/);
    expect(fenced(text)).toHaveLength(5);
    expect(fenced(text)[0]).toContain(newest('pve1'));
    expect(h.demo.requests.slice(before).filter((r) => r.path.endsWith('/journal'))).toMatchObject([
      { query: { lastentries: '5' } },
    ]);
  });

  test('since= limits the time range, and the answer reports the number of lines in that range', async () => {
    const now = h.demo.now() / 1000;
    const inside = journal('pve2').filter((line) => line.time >= now - 3 * 3600).length;
    const { text } = await h.call('get_node_log', { node: 'pve2', since: '3h', lines: 4 });
    expect(text).toMatch(new RegExp(`^Journal for pve2 since .*: last 4 of ${inside} lines`));
    expect(fenced(text)).toHaveLength(4);
  });

  test('grep= filters lines after reading them, and the answer says how many were searched', async () => {
    const { text } = await h.call('get_node_log', { node: 'pve1', grep: 'FAILED PASSWORD', lines: 1 });
    expect(text).toMatch(/^Journal for pve1: 2 of \d+ searched lines contain "FAILED PASSWORD", newest 1 shown/);
    expect(fenced(text)).toEqual([expect.stringContaining('Failed password')]);
    expect((await h.call('get_node_log', { node: 'pve1', grep: 'zzzz' })).text).toMatch(
      /: 0 of \d+ searched lines contain "zzzz"/,
    );
  });

  test('T12 syslog is read from the journal, and a line shows the UTC time that finds it', async () => {
    const before = h.demo.requests.length;
    const time = journal('pve1').at(-1)?.time ?? 0;
    const iso = (offset: number) => new Date((time + offset) * 1000).toISOString().replace('.000', '');
    const { text } = await h.call('get_node_log', { node: 'pve1', source: 'syslog', since: iso(0), until: iso(1) });
    expect(text).toMatch(/^Syslog for pve1 since .*: all \d+ lines/);
    expect(fenced(text)[0]).toContain(newest('pve1'));
    expect(fenced(text)[0]?.split(' ')[0]).toBe(iso(0));
    expect(h.demo.requests.slice(before).filter((r) => r.path.endsWith('/syslog'))).toEqual([]);
  });

  test('firewall log: the newest lines', async () => {
    const { text } = await h.call('get_node_log', { node: 'pve1', source: 'firewall', lines: 2 });
    const lines = h.demo.world.areas.firewall.log('pve1');
    expect(text).toMatch(new RegExp(`^Firewall log for pve1: last 2 of ${lines.length} lines`));
    expect(fenced(text)[0]).toBe(lines.at(-1)?.line);
  });

  test('Ceph log: the newest lines, from a node with a monitor', async () => {
    const { log } = h.demo.world.areas.ceph;
    const { text } = await h.call('get_node_log', { node: 'pve1', source: 'ceph', lines: 3 });
    expect(text).toMatch(new RegExp(`^Ceph log for pve1: last 3 of ${log.length} lines`));
    expect(fenced(text)).toHaveLength(3);
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('guest firewall log: is looked up by vmid and needs VM.Console', async () => {
    const full = await openHarness({ demo: h.demo, role: 'full' });
    const { text } = await full.call('get_node_log', { vmid: 100, lines: 2 });
    expect(text).toMatch(/^Firewall log for guest 100: last 2/);
    for (const line of fenced(text)) expect(line).toMatch(/^100 /);
    expect((await full.call('get_node_log', { vmid: 200 })).text).toContain('Firewall log for guest 200: no entries');
    await full.close();
    const { isError, text: refused } = await h.call('get_node_log', { vmid: 100 });
    expect(isError).toBe(true);
    expect(refused).toContain('VM.Console on /vms/100');
  });

  test("cluster log: shows all users' entries, filtered by node, with garbled characters repaired", async () => {
    const all = await h.call('get_node_log', { source: 'cluster' });
    expect(fenced(all.text)).toHaveLength(h.demo.world.areas.config.log.length);
    expect(all.text).not.toContain('Hidden');
    expect(all.text).toContain('(Björn)');
    const one = await h.call('get_node_log', { source: 'cluster', node: 'pve2' });
    expect(fenced(one.text)).toHaveLength(h.demo.world.areas.config.log.filter((row) => row['node'] === 'pve2').length);
    expect((await h.call('get_node_log', { source: 'cluster', node: 'pve22' })).text).toContain('Did you mean');
  });

  test('T13 logs leak no secrets in text or structured output', async () => {
    for (const args of [{ node: 'pve1' }, { node: 'pve2' }, { node: 'pve1', source: 'syslog' }, { source: 'cluster' }]) {
      for (const form of ['text', 'structured'] as const) {
        const { text, structured } = await h.call('get_node_log', { ...args, lines: 500 }, { form, maxChars: 40_000 });
        for (const canary of h.demo.canaries) expect(text + JSON.stringify(structured ?? {})).not.toContain(canary);
      }
    }
  });

  test('asks an offline node only whether it responds', async () => {
    const before = h.demo.requests.length;
    const { text, isError } = await h.call('get_node_log', { node: 'pve3' });
    expect(isError).toBe(true);
    expect(text).toContain('Node pve3 is offline');
    expect(h.demo.requests.slice(before).filter((r) => r.path.startsWith('/nodes/pve3'))).toMatchObject([
      { path: '/nodes/pve3/status' },
    ]);
  });

  test('gives a hint for invalid arguments', async () => {
    expect((await h.call('get_node_log')).text).toContain('Which node? Give node=.');
    expect((await h.call('get_node_log', { node: 'pvee1' })).text).toContain('Did you mean pve1?');
    expect((await h.call('get_node_log', { node: 'pve1', since: '1h', until: '2h' })).text).toContain(
      'since must be before until',
    );
    expect((await h.call('get_node_log', { node: 'pve1', since: 'soon' })).text).toContain('is not a time');
    expect((await h.call('get_node_log', { node: 'pve1', source: 'kern' })).text).toContain('Error (bad-argument)');
    expect((await h.call('get_node_log', { source: 'cluster', service: 'cron' })).text).toContain('only with source=journal');
    expect((await h.call('get_node_log', { vmid: 100, source: 'journal' })).text).toContain('only with source=firewall');
    expect((await h.call('get_node_log', { node: 'pve1', source: 'ceph', since: '1h' })).text).toContain(
      "can't be filtered by time",
    );
  });

  test('a node that hangs times out', async () => {
    const slow = await openHarness({ demo: h.demo, role: 'logs', cluster: { timeoutMs: 700 } });
    const off = h.demo.faults.add({ kind: 'hang', match: '/nodes/pve2' });
    const { text, isError } = await slow.call('get_node_log', { node: 'pve2' });
    off();
    expect(isError).toBe(true);
    expect(text).toContain('no answer within');
    await slow.close();
  });
});

describe('without Sys.Syslog', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test.each(['journal', 'syslog', 'firewall'])(
    'T29 %s: reports the privilege and path without querying the node',
    async (source) => {
      const before = h.demo.requests.length;
      const { text, isError } = await h.call('get_node_log', { node: 'pve1', source });
      expect(isError).toBe(true);
      expect(text).toContain('Sys.Syslog on /nodes/pve1');
      expect(h.demo.requests.slice(before).some((r) => r.path.startsWith('/nodes/'))).toBe(false);
    },
  );

  test("cluster log: other users' entries are reported as hidden", async () => {
    const { text, isError } = await h.call('get_node_log', { source: 'cluster' });
    expect(isError).toBe(false);
    expect(text).toContain("Hidden: other users' cluster log entries: needs Sys.Syslog on /");
  });
});

test('a search that stops with enough matches says so', async () => {
  const h = await openHarness({ role: 'logs' });
  onTestFinished(() => h.close());
  giveJournal(
    h.demo.world,
    'pve1',
    repeated(2_100, 3_000, 1, () => 'kernel: widget: read failed'),
  );
  const { text } = await h.call('get_node_log', { node: 'pve1', grep: 'widget', lines: 1 });
  expect(text).toContain('stopped after 2000 matches');
  expect(text).not.toContain('were not searched');
});

test('a search that reaches the limit on lines says so, and its suggested call finds the older match', async () => {
  const h = await openHarness({ role: 'logs' });
  onTestFinished(() => h.close());
  giveJournal(h.demo.world, 'pve1', [
    [30_000, 'kernel: widget: read failed'],
    ...repeated(20_100, 21_000, 1, () => 'kernel: gadget: ready'),
  ]);
  const search = { node: 'pve1', grep: 'widget' };
  const { text } = await h.call('get_node_log', search);
  expect(fenced(text)).toEqual([]);
  expect(text).toContain('were not searched');
  const until = /until=(\S+)/.exec(text)?.[1];
  const older = await h.call('get_node_log', { ...search, until });
  expect(fenced(older.text)).toEqual([expect.stringContaining('widget: read failed')]);
});

test.each(['8.4', '7.4'] as const)('works on release %s', async (release) => {
  const h = await openHarness({ release, role: 'logs' });
  for (const source of ['journal', 'syslog', 'firewall', 'cluster']) {
    const { text, isError } = await h.call('get_node_log', { node: 'pve1', source, lines: 2 });
    expect(isError, text).toBe(false);
    expect(fenced(text)).toHaveLength(2);
  }
  await h.close();
});

test.each([
  [{ source: 'ceph', grep: 'down' }, /only today/],
  [{ source: 'firewall', grep: 'down' }, /only today/],
  [{ vmid: 100 }, /only today/],
  [{ source: 'firewall', since: '30d' }, /last 7/],
  [{ source: 'firewall', since: '7d' }, undefined],
  [{ source: 'ceph', lines: 1 }, undefined],
  [{ source: 'cluster' }, undefined],
])('%j says how far the rotated log reaches: %s', async (args, reach) => {
  const lab = new HomeLab();
  lab.privileges.push('Sys.Syslog', 'VM.Console');
  lab.addGuest(100);
  for (const log of ['ceph', 'firewall', 'qemu/{vmid}/firewall'])
    lab.responses[`/nodes/{node}/${log}/log`] = [{ n: 1, t: 'a line' }];
  const { text, isError } = await lab.ask('get_node_log', { node: 'pve1', ...args });
  expect(isError).toBeFalsy();
  expect(linesOf(text, 'Note').filter((note) => note.includes('rotated'))).toEqual(reach ? [expect.stringMatching(reach)] : []);
});

test.each([false, true])(
  "the node's release, on which the lines' priorities depend, is a gap if it is unread: %s",
  async (fails) => {
    const lab = new HomeLab();
    lab.privileges.push('Sys.Syslog');
    lab.fails = ({ path }) => (fails && path === '/nodes/pve1/version' ? { status: 500, reason: 'broken' } : undefined);
    const { structured, sent } = await lab.ask('get_node_log', { node: 'pve1' }, { form: 'structured' });
    expect(structured.coverage).toBe(fails ? 'partial' : 'complete');
    expect(sent.filter(({ path }) => path === '/nodes/pve1/version')).toHaveLength(1);
  },
);
