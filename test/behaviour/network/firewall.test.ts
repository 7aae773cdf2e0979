/** A list of rules says whom they protect, and what gets in without a rule. */

import { expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';

const DROP_SSH = { pos: 0, type: 'in', action: 'DROP', enable: 1, proto: 'tcp', dport: '22,60000' };

function labWith(datacenter = {}, node = {}) {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.responses = {
    '/cluster/firewall/options': { enable: 1, ...datacenter },
    '/nodes/{node}/firewall/options': node,
    '/nodes/{node}/firewall/rules': [DROP_SSH],
    '/nodes/{node}/qemu/{vmid}/firewall/options': { enable: 1 },
  };
  return lab;
}

async function topicsOf(lab: HomeLab, args) {
  const notes = linesOf((await lab.ask('get_firewall_rules', args)).text, 'Note').join();
  const signs = {
    guests: 'not the guests',
    order: 'after its own',
    builtIn: 'local_network',
    accepts: 'no rule blocks',
    last: 'come last',
    first: 'before all others',
  };
  return Object.keys(signs).filter((topic) => notes.includes(signs[topic]));
}

test.each([
  ['the datacenter', {}, {}, {}, ['guests', 'builtIn']],
  ['a node', { node: 'pve1' }, {}, {}, ['order', 'builtIn', 'last']],
  ['a node with nftables', { node: 'pve1' }, {}, { nftables: 1 }, ['order', 'builtIn', 'first']],
  ['a datacenter that accepts', {}, { policy_in: 'ACCEPT' }, {}, ['guests', 'accepts']],
  ['a node in such a datacenter', { node: 'pve1' }, { policy_in: 'ACCEPT' }, {}, ['order', 'accepts']],
  ['a guest', { vmid: 100 }, {}, {}, []],
  ['a datacenter whose firewall is off', {}, { enable: 0 }, {}, []],
  ['a node in that datacenter', { node: 'pve1' }, { enable: 0 }, {}, []],
  ['a node whose firewall is off', { node: 'pve1' }, {}, { enable: 0 }, []],
  ['the aliases alone', { sections: ['aliases'] }, {}, {}, []],
])('the notes for %s', async (_, args, datacenter, node, topics) => {
  expect(await topicsOf(labWith(datacenter, node), args)).toEqual(topics);
});

test.each([
  ['SSH from its network, with nftables', 1, '10.0.0.50', 22, 'allowed'],
  ['SSH from its network, with iptables', 0, '10.0.0.50', 22, 'blocked'],
  ['SSH from elsewhere, with nftables', 1, '203.0.113.7', 22, 'blocked'],
  ['a port for migrations, with nftables', 1, '10.0.0.50', 60000, 'blocked'],
  ['no other port for migrations', 0, '10.0.0.50', 60001, 'allowed'],
])("a node's rule drops %s", async (_, nftables, source, port, verdict) => {
  const { text } = await labWith({}, { nftables }).ask('explain_firewall_path', { node: 'pve1', source, port });
  expect(/^verdict: (.*)$/m.exec(text)?.[1]).toBe(verdict);
});

test("a node's rules lead to the datacenter's", async () => {
  const { text } = await labWith().ask('get_firewall_rules', { node: 'pve1' });
  expect(linesOf(text, 'Next')).toContainEqual(expect.stringMatching(/^get_firewall_rules shows/));
});
