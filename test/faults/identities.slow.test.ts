/** Tokens on the same cluster never see each other's rows, however their calls are interleaved. */

import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Session } from '../../src/api/session.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { type Args, coveredTools, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';
import { readsOf } from '../support/tool-reads.ts';

let h: Harness;
beforeAll(async () => {
  // If the clock ran, a busy machine would make some calls run out of time, and so change which guests they name.
  h = await openHarness({ coarseHistory: true, frozenClock: true });
});
afterAll(() => h.close());

function sessionOf(role: DemoRole): Session {
  const { id, secret } = h.demo.token(role);
  return h.runtime.sessionFor('demo', id, secret, role);
}

const ask = (session: Session, name: string, args: Args = {}) =>
  runTool(toolNamed(name), args, session, { form: 'text', maxChars: 40_000 });

describe('identities', () => {
  it('200 interleaved calls: no data leaks between tokens', async () => {
    const world = h.demo.world;
    const blind = world.areas.access.scenario.blindVmid;
    const names = [...world.guests.values()].flatMap(({ name }) => name ?? []).filter((name) => name.length > 4);
    const roles = ['auditor', 'noacl', 'blind-one'] as const;
    const hidden: Record<(typeof roles)[number], readonly string[]> = {
      auditor: [],
      noacl: names,
      'blind-one': names.filter((name) => name === world.guests.get(blind)?.name),
    };
    const examples = examplesFor(world);
    const calls = coveredTools
      .filter(([, tool]) => readsOf(tool).includes('/cluster/resources'))
      .flatMap(([name, tool]) =>
        examplesOf(tool, examples)
          .slice(0, 1)
          .map((args) => ({ name, args: tool.paged ? { limit: 1000, ...args } : args })),
      );

    // The baseline is the answer that each token gets in isolation.
    const key = (role: string, index: number): string => `${role} ${index % calls.length}`;
    const alone = new Map<string, string>();
    for (const role of roles) {
      const answers = await Promise.all(calls.map(({ name, args }) => ask(sessionOf(role), name, args)));
      for (const [index, { text }] of answers.entries()) alone.set(key(role, index), text);
    }
    sessionOf('auditor').clearCache();
    sessionOf('noacl').clearCache();
    sessionOf('blind-one').clearCache();

    const mixed = await Promise.all(
      Array.from({ length: 210 }, async (_, i) => {
        const role = roles[i % roles.length] ?? 'auditor';
        const index = Math.floor(i / roles.length);
        const { name, args } = calls[index % calls.length] ?? { name: 'list_guests', args: {} };
        return { role, index, name, args, text: (await ask(sessionOf(role), name, args)).text };
      }),
    );
    const leaks = mixed.flatMap(({ role, index, name, args, text }) => {
      const own = alone.get(key(role, index)) ?? '';
      // The baseline could hold a leak too, so also look for what the token's privileges rule out. An answer may quote its query.
      const isForbidden = (guest: string): boolean => hidden[role].includes(guest) && !JSON.stringify(args).includes(guest);
      const foreign = names.filter((guest) => text.includes(guest) && (!own.includes(guest) || isForbidden(guest)));
      return foreign.length === 0 ? [] : [`${role} ${name} ${JSON.stringify(args)}: ${foreign.join(', ')}`];
    });
    expect(leaks).toEqual([]);

    // Confirm that the tokens really differ: the auditor sees every guest and the other tokens see fewer.
    const guestsSeenBy = (role: DemoRole): number => {
      const index = calls.findIndex(({ name, args }) => name === 'list_guests' && Object.keys(args).join() === 'limit');
      return names.filter((guest) => (alone.get(key(role, index)) ?? '').includes(guest)).length;
    };
    expect(guestsSeenBy('auditor')).toBeGreaterThan(20);
    expect(guestsSeenBy('noacl')).toBe(0);
    expect(guestsSeenBy('blind-one')).toBe(guestsSeenBy('auditor') - (world.guests.get(blind)?.name === undefined ? 0 : 1));
  });
});
