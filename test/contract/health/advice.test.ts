/** Advice fits the object that it is given for, and a change is offered only where the data shows that it is safe. */
import { expect, test } from 'vitest';
import { adviceFor } from '../../../src/findings/advice.ts';
import { checkContext } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { Phrase } from '../../../src/util/words/phrase.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { ceph, factsOf, HOUR, iface, NOW, replication, rule } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

test.each([
  [3, ['ceph osd unset noout']],
  [2, undefined],
])('with %i of 3 OSDs up, the steps to unset noout are %j', (osdsUp, steps) => {
  const found = findingsOf('E03', { ceph: ceph({ osds: 3, osdsUp }, ['noout']) });
  expect(found.map(({ change }) => change?.steps)).toEqual([steps]);
});

test("a node's and a guest's firewall rules are compiled on their own node", () => {
  const broken = { options: {}, rules: [rule({ errors: 'no such alias' })] };
  const found = [
    ...findingsOf('F09', { clusterFirewall: broken, nodeFirewalls: new Map([['n2', broken]]) }),
    ...findingsOf('F13', CASES['PVE-F13']?.fires ?? {}),
  ];
  expect(found.map(({ command }) => command)).toEqual([
    'pve-firewall compile',
    'ssh n2 pve-firewall compile',
    'ssh n1 pve-firewall compile',
  ]);
});

test.each([
  ['bond', 'ssh n1 cat /proc/net/bonding/bond0'],
  ['OVSBond', 'ssh n1 ip link show'],
])('a %s with a member down is shown by %s', (type, command) => {
  const interfaces = [iface('bond0', type, { ports: ['a', 'b'] }), iface('a', 'eth'), iface('b', 'eth', { active: false })];
  const found = findingsOf('W05', { networks: new Map([['n1', { interfaces, pending: undefined }]]) });
  expect(found.map((finding) => finding.command)).toEqual([command]);
});

test("every check's next step is filled in, and marks its tool", () => {
  const steps = healthChecks.flatMap((check) => {
    const findings = check.judge(factsOf(CASES[check.id]?.fires ?? {}), checkContext(NOW * 1000, {})) ?? [];
    return findings.flatMap((finding) => adviceFor(check, finding).next ?? []);
  });
  const isSound = (step) =>
    step instanceof Phrase && step.parts.every(({ text, tools }) => tools && !/<\w+>|undefined/.test(text));
  expect(steps.length).toBeGreaterThan(40);
  expect(steps.filter((step) => !isSound(step)).map(String)).toEqual([]);
});

test('every check that can raise an alarm says what to do, in one sentence without a command to paste', () => {
  const isSentence = (words = '') => /^[a-z]\S* .*[^.]$/.test(words) && !/\. |`|<\w+>|undefined|^web interface/.test(words);
  const lacking = healthChecks.filter((check) => {
    const findings = check.judge(factsOf(CASES[check.id]?.fires ?? {}), checkContext(NOW * 1000, {})) ?? [];
    const remarks = [check.remark, ...findings.map((finding) => adviceFor(check, finding).remark)];
    return check.severity !== 'info' && !remarks.every((remark) => isSentence(remark?.toString()));
  });
  expect(lacking.map(({ id }) => id)).toEqual([]);
});

test.each([
  [HOUR, '2 h'],
  [-2 * HOUR, '0 s'],
])("if the cluster's clock is %i s ahead, a run that began an hour ago by ours has lasted %s", (ahead, lasted) => {
  const jobs = [replication('100-0', {}, { lastSync: NOW - 9 * HOUR, lastTry: NOW - HOUR, running: true })];
  const [{ evidence }] = findingsOf('R02', { replication: { jobs, clockOffset: ahead * 1000 } });
  expect(evidence).toContain(`running for ${lasted}`);
});
