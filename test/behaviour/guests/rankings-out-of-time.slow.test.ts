import { expect, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';

const OUT_OF_TIME = /^Coverage: .*time ran out for \d+ of \d+ guests: narrow the call with ([^;\n]+)/m;

test.each([
  ['list_snapshots', {}, /^Found \d+ snapshots, the oldest [^.]* of the \d+ guests read in time\./, 'guest_type= or vmid='],
  ['list_guests', { sort: 'disk' }, /^[^:]* in the \d+ guests measured before time ran out\b/, 'pool=, tag= or query='],
])('if time runs out, %s %j says so in its ranking, and how to read on', async (tool, args, ranking, filters) => {
  const slow = await openHarness({ nodes: 4, guests: 300 });
  try {
    slow.demo.faults.add({ kind: 'slow', match: /\/pve2\/.*\/(?:snapshot|get-fsinfo)$/, delayMs: 2_500 });
    const { text } = await slow.call(tool, args);
    expect(text).toMatch(ranking);
    expect(OUT_OF_TIME.exec(text)?.[1]).toBe('node= (they are on pve2)');
    expect(OUT_OF_TIME.exec((await slow.call(tool, { ...args, node: 'pve2' }, { budgetMs: 6_000 })).text)?.[1]).toBe(filters);
  } finally {
    await slow.close();
  }
});

test('with time to spare, list_snapshots reads more than 500 guests', async () => {
  const large = await openHarness({ nodes: 2, guests: 560 });
  try {
    await large.call('list_snapshots', { limit: 1 });
    expect(large.demo.requests.filter(({ path }) => path.endsWith('/snapshot')).length).toBeGreaterThan(500);
  } finally {
    await large.close();
  }
});
