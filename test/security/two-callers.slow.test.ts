/** Every tool, with its later pages, gives a limited caller the same answer whether or not an administrator asks at that moment. */
import { afterAll, describe, expect, test } from 'vitest';
import { TOOLSETS } from '../../src/config/toolsets.ts';
import { Secret } from '../../src/redact/secret.ts';
import type { Caller } from '../../src/server/caller.ts';
import { catalog } from '../../src/tools/catalog.ts';
import { examplesFor } from '../support/examples.ts';
import { openHarness } from '../support/harness.ts';
import { pagesFor } from '../support/two-callers.ts';

const NOW = Date.UTC(2026, 10, 30, 12);
const h = await openHarness({ backupServer: {}, now: NOW, frozenClock: true, clock: () => NOW, role: 'full' });
afterAll(() => h.close());
const examples = examplesFor(h.demo.world);
const { id, secret } = h.demo.token('scoped');

describe.each<Caller>([
  { name: 'no backup server', toolsets: new Set(TOOLSETS.filter((toolset) => toolset !== 'pbs')) },
  { name: 'its own token', tokens: new Map([['demo', { id, secret: new Secret(secret) }]]) },
])('a caller with $name', (caller) => {
  test.each(catalog)('$name', async ({ name, schema }) => {
    const args = { ...examples[name]?.[0], ...('limit' in schema.shape ? { limit: 1 } : {}) };
    const pages = async (shadowed: boolean) => (await pagesFor(h.runtime, caller, name, args, shadowed)).map(withoutDelimiters);
    const alone = await pages(false);
    expect(await pages(true)).toEqual(alone);
  });
});

/** Notes and logs are wrapped in delimiters that are random for each answer. */
function withoutDelimiters(text: string): string {
  return text.replace(/upstream-text-\w+/g, '');
}
