import { expect, test } from 'vitest';
import { labWith } from '../../../test/support/several-labs.ts';

const GROUPS = '/cluster/firewall/groups';

/** The datacenter, the node and the guest each have this rule. Only the group `web` exists. */
function labWithRule(rule) {
  const lab = labWith(100);
  lab.guests[0].config.net0 += ',firewall=1';
  lab.responses[GROUPS] = [{ group: 'web' }];
  for (const level of ['/cluster', '/nodes/{node}', '/nodes/{node}/qemu/{vmid}']) {
    lab.responses[`${level}/firewall/options`] = { enable: 1 };
    lab.responses[`${level}/firewall/rules`] = [{ pos: 0, type: 'group', enable: 1, ...rule }];
  }
  return lab;
}

const ask = async (lab, tool, args) => (await lab.ask(tool, args, { form: 'structured' })).structured;
const objectsIn = ({ findings = [] }) => findings.flatMap(({ on }) => on).sort();

test.each([
  ['mail', true],
  ['web', false],
  ['Web', false],
])('all tools agree whether the group %s is missing', async (action, isMissing) => {
  const lab = labWithRule({ action });
  expect(objectsIn(await ask(lab, 'check_health', { check: ['F09', 'F13'] }))).toEqual(
    isMissing ? ['100 g100', 'cluster', 'pve1'] : [],
  );
  expect((await lab.ask('get_guest', { vmid: 100 })).text.includes('F13')).toBe(isMissing);
  const { rules } = await ask(lab, 'get_firewall_rules', { vmid: 100, sections: ['rules'] });
  expect(rules[0].errors !== undefined).toBe(isMissing);
  expect((await ask(lab, 'get_firewall_rules', { vmid: 100 })).group_rules).toHaveLength(isMissing ? 0 : 1);
});

test.each(['F09', 'F13'])("if the groups can't be read, %s has a gap, and no finding", async (id) => {
  const lab = labWithRule({ action: 'mail' });
  lab.fails = ({ path }) => (path === GROUPS ? { status: 500, reason: 'broken' } : undefined);
  const answer = await ask(lab, 'check_health', { check: [id] });
  expect([objectsIn(answer), answer.coverage]).toEqual([[], 'partial']);
});

test.each([
  { type: 'in', action: 'DROP' },
  { action: 'mail', enable: 0 },
])('the rule %j costs no request for groups', async (rule) => {
  const { sent, structured } = await labWithRule(rule).ask('check_health', { check: ['F13'] }, { form: 'structured' });
  expect([objectsIn(structured), sent.filter(({ path }) => path === GROUPS)]).toEqual([[], []]);
});
