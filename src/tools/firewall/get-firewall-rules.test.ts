import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordOf, tableOf } from '../../../test/support/read-answer.ts';

describe('get_firewall_rules', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('datacenter: rules in order, disabled ones marked off, groups and IP sets expanded', async () => {
    const { text } = await h.call('get_firewall_rules');
    const rules = tableOf(text, 'rules');
    expect(rules.map((r) => Number(r['pos']))).toEqual([...rules.keys()]);
    expect(rules.find((r) => r['macro'] === 'SSH' && r['source'] === '')?.['state']).toBe('off');
    expect(tableOf(text, 'group_rules').some((r) => r['group'] === 'webserver' && r['state'] === 'off')).toBe(true);
    expect(tableOf(text, 'ipsets').find((r) => r['name'] === 'management')?.['entries']).toContain('!');
    expect(recordOf(text, 'state')).toMatchObject({ firewall: 'on', policy_in: 'DROP' });
  });

  test('the first line counts the enabled rules that are invalid, and a step leads on', async () => {
    const own = await openHarness();
    const rule = { type: 'in', action: 'ACCEPT', source: '+gone', errors: { source: 'no such ipset' } };
    const data = [0, 1, 1].map((enable, pos) => ({ ...rule, enable, pos }));
    own.demo.faults.add({
      kind: 'changed',
      match: /\/cluster\/firewall\/rules$/,
      change: () => ({ status: 200, body: JSON.stringify({ data }) }),
    });
    const { text } = await own.call('get_firewall_rules');
    await own.close();
    expect(text).toMatch(/^.*2 of them invalid/);
    expect(text).toMatch(/^Next: check_health area=firewall/m);
  });

  test('guest: shows its rules and only the security groups they use', async () => {
    const { text, stats } = await h.call('get_firewall_rules', { vmid: 100 });
    expect(new Set(tableOf(text, 'group_rules').map((r) => r['group']))).toEqual(new Set(['webserver']));
    expect(text).toContain('firewall=1');
    expect(stats.requests).toBeLessThanOrEqual(12);
  });

  test("says that the rules do not apply if the guest's firewall is off", async () => {
    const { text } = await h.call('get_firewall_rules', { vmid: 104, sections: ['rules'] });
    expect(text).toMatch(/off, so its rules do not apply\. It has [1-9]\d* rules/);
    expect(text).not.toContain('## aliases');
  });

  test("a security group's comment is not shown on its rules", async () => {
    const rows = tableOf((await h.call('get_firewall_rules')).text, 'group_rules').filter((r) => r['group'] === 'webserver');
    expect(new Set(rows.map((r) => r['group_comment'])).size).toBe(1);
    expect(rows.map((r) => r['comment'])).not.toContain(rows[0]?.['group_comment']);
  });

  test('macros are listed only on request, with their ports', async () => {
    const { text } = await h.call('get_firewall_rules', { sections: ['macros'] }, { maxChars: 40_000 });
    const rows = tableOf(text, 'macros');
    expect(rows.length).toBeGreaterThan(20);
    expect(rows.find((r) => r['macro'] === 'SSH')).toMatchObject({ ports: 'tcp/22' });
    expect(rows.find((r) => r['macro'] === 'HTTPS')?.['description']).not.toBe('');
    expect((await h.call('get_firewall_rules')).text).not.toContain('## macros');
  });

  test('reads the firewalls of nodes and VNets', async () => {
    const node = (await h.call('get_firewall_rules', { node: 'pve1' })).text;
    expect(node).toContain('The firewall of node pve1 is on.');
    expect(node, 'only the datacenter and guests have these').not.toMatch(/## (?:aliases|ipsets)/);
    const vnet = await h.call('get_firewall_rules', { scope: 'vnet', vnet: 'labnet' });
    expect(vnet.isError).toBe(false);
    expect(vnet.text).toContain('VNet labnet');
    expect(vnet.text.split('\n')[0]).not.toMatch(/is on\./);
  });

  test.each([
    [{ scope: 'guest' }, 'Which guest?'],
    [{ scope: 'node' }, 'Which node?'],
    [{ scope: 'vnet' }, 'Which VNet?'],
    [{ vnet: 'nosuch' }, 'VNet "nosuch" does not exist'],
    [{ vnet: 'tenant1' }, 'has not been applied yet'],
    [{ node: 'pve3' }, 'offline'],
    [{ node: 'pve4' }, 'Did you mean'],
    [{ vmid: 99_999 }, 'no guest 99999'],
    [{ name: 'web-1' }, 'Did you mean web-01?'],
  ])('%j is rejected with a hint', async (args, said) => {
    const { isError, text } = await h.call('get_firewall_rules', args);
    expect(isError).toBe(true);
    expect(text).toContain(said);
  });

  test.each([
    [{ scope: 'cluster', vmid: 100 }, 'scope=cluster: vmid was not used.'],
    [{ scope: 'cluster', node: 'pve1', name: 'web-01' }, 'scope=cluster: node and name were not used.'],
    [{ scope: 'node', node: 'pve1', vmid: 100 }, 'scope=node: vmid was not used.'],
    [{ scope: 'vnet', vnet: 'labnet', vmid: 100 }, 'scope=vnet: vmid was not used.'],
  ])('%j reports the unused arguments', async (args, said) => {
    const { isError, text } = await h.call('get_firewall_rules', args);
    expect(isError).toBe(false);
    expect(text).toContain(said);
  });

  test('reports that the release does not support VNet firewalls', async () => {
    const old = await openHarness({ release: '7.4' });
    const { isError, text } = await old.call('get_firewall_rules', { vnet: 'labnet' });
    expect(isError, text).toBe(true);
    expect(text).toContain('needs 8.3');
    await old.close();
  });

  test('without privileges the firewall state is unknown, not off', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    const { text } = await blind.call('get_firewall_rules');
    expect(text).toMatch(/unknown, because its options/);
    expect(text).toContain('Hidden: datacenter firewall: needs Sys.Audit on /');
    expect(text).not.toContain('Problem');
    const guest = await blind.call('get_firewall_rules', { vmid: 100 });
    expect(guest.isError).toBe(true);
    expect(guest.text).toContain("exists, but this token can't see it");
    await blind.close();
  });
});
