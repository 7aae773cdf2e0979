/** Every command that a finding suggests must exist, accept the options used, and match the object's type. */

import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { adviceFor } from '../../../src/findings/advice.ts';
import { checkContext } from '../../../src/findings/check.ts';
import type { Finding } from '../../../src/findings/finding.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import type { HealthFacts } from '../../../src/health/all-facts.ts';
import type { Check } from '../../../src/health/engine/define-check.ts';
import { readHealthBase } from '../../../src/health/engine/read-base.ts';
import { readHealthFacts } from '../../../src/health/engine/read-facts.ts';
import { factsOf as neededBy } from '../../../src/health/run/judge.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { isOnline } from '../../../src/pve/inventory/inventory.ts';
import { openOffice } from '../../recorded/office.ts';
import { callAs, type Harness, openHarness } from '../../support/harness.ts';
import { factsOf, NOW, scopeOf } from '../../support/health-facts.ts';
import { tableOf } from '../../support/read-answer.ts';
import { CASES } from './all-cases.ts';
import { type Exists, faultsOf } from './commands.ts';
import { changesIn } from './looking-commands.ts';

let harness: Harness;
beforeAll(async () => {
  harness = await openHarness({ role: 'full' });
});
afterAll(() => harness.close());

function faults(check: Check, findings: readonly Finding[], existsFor: (finding: Finding) => Exists): readonly string[] {
  return findings.flatMap((finding) => {
    const { command } = adviceFor(check, finding);
    const unknown = linesOf(check, finding).flatMap((line) => faultsOf(line, existsFor(finding)));
    return [...unknown, ...changesIn(command ?? '')].map((fault) => `${check.id} ${fault}`);
  });
}

function linesOf(check: Check, finding: Finding): readonly string[] {
  const { command, change } = adviceFor(check, finding);
  return [...(command === undefined ? [] : [command]), ...(change?.steps ?? [])];
}

test('every check suggests valid commands for synthetic objects', () => {
  const exists =
    ({ on }: Finding): Exists =>
    (kind, name) => {
      if (kind === 'vm' || kind === 'ct') return on.type === (kind === 'vm' ? 'qemu' : 'lxc') && name === String(on.vmid);
      if (kind === 'node') return on.node === undefined || name === on.node || on.nodes?.includes(name) === true;
      return true;
    };
  const found = healthChecks.map((check) => ({
    check,
    findings: check.judge(factsOf(CASES[check.id]?.fires ?? {}), checkContext(NOW * 1000, {})) ?? [],
  }));
  expect(found.filter(({ findings }) => findings.length === 0)).toEqual([]);
  expect(found.flatMap(({ check, findings }) => faults(check, findings, exists))).toEqual([]);
});

async function expectValidCommands({ session }: Pick<Harness, 'session'>, atLeast: number): Promise<void> {
  const call = createCall(session);
  const base = await readHealthBase(call);
  const scope = { ...scopeOf([]), base, deep: true };
  const { facts } = await readHealthFacts(call, neededBy(healthChecks), scope);
  const exists = existsIn(facts);
  const found = healthChecks.map((check) => ({ check, findings: check.judge(facts, checkContext(call.now(), {})) ?? [] }));
  expect(found.flatMap(({ findings }) => findings).length).toBeGreaterThan(atLeast);
  expect(found.flatMap(({ check, findings }) => faults(check, findings, () => exists))).toEqual([]);
}

test('the commands for all findings in the embedded cluster are valid', () => expectValidCommands(harness, 150));

test('the commands for all findings in the recorded office are valid', async ({ onTestFinished }) => {
  const office = await openOffice('admin');
  onTestFinished(() => office.close());
  await expectValidCommands(office, 30);
});

test.skipIf(process.platform === 'win32')('every command is valid shell, even for objects with hostile names', () => {
  const hostile = "it's $(x) `y`; (z";
  const commands = healthChecks.flatMap((check) =>
    (check.judge(factsOf(CASES[check.id]?.fires ?? {}), checkContext(NOW * 1000, {})) ?? []).flatMap((finding) =>
      [finding, { ...finding, on: { ...finding.on, object: hostile, storage: hostile } }].flatMap((f) => linesOf(check, f)),
    ),
  );
  expect(commands.length).toBeGreaterThan(200);
  expect(spawnSync('bash', ['-n'], { input: commands.join('\n'), encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
});

test("the commands that change a token's permissions are valid", async () => {
  const { facts } = await readHealthFacts(createCall(harness.session), new Set(['access']), {
    ...scopeOf([]),
    base: await readHealthBase(createCall(harness.session)),
  });
  const lines: string[] = [];
  for (const role of ['scoped', 'noacl', 'blind-one', 'auditor'] as const) {
    const { text } = await callAs(harness.demo, role, 'check_token_access');
    lines.push(...tableOf(text, 'grants').map((row) => row['command'] ?? ''));
  }
  expect(lines.filter((line) => line.startsWith('pveum acl delete '))).not.toEqual([]);
  expect(lines.flatMap((line) => faultsOf(line, existsIn(facts)))).toEqual([]);
});

function existsIn({ guests, nodes, storages, access }: HealthFacts): Exists {
  const users = access.data?.facts.users ?? [];
  // Leave out guests on offline nodes, because a suggested command wouldn't work on them.
  const reached = guests.data?.filter((g) => isOnline(nodes.data ?? [], g.node)) ?? [];
  const kinds: Readonly<Record<string, readonly string[]>> = {
    vm: reached.filter((g) => g.type === 'qemu').map((g) => String(g.vmid)),
    ct: reached.filter((g) => g.type === 'lxc').map((g) => String(g.vmid)),
    guest: reached.map((g) => String(g.vmid)),
    node: nodes.data?.map((n) => n.node) ?? [],
    storage: storages.data?.map((s) => s.storage) ?? [],
    user: users.map((u) => u.user),
    token: users.flatMap((u) => u.tokens.map((t) => t.id)),
    group: access.data?.facts.groups?.map((g) => g.group) ?? [],
  };
  return (kind, name) => kind === 'resource' || kinds[kind]?.includes(name) === true;
}
