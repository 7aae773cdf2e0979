/**
 * If only cluster-wide lists can be read, answers must not report the missing per-node data as zero. Models tend to quote an
 * answer's first line, so any zero there needs a caveat that the data is incomplete.
 */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { typical } from '../support/combinations.ts';
import { worldOf } from '../support/demo-world.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';

let h: Harness;
let examples: Examples;
beforeAll(async () => {
  h = await openHarness();
  examples = examplesFor(worldOf(h.demo));
  h.demo.faults.add({ kind: 'status-500', match: '/nodes/' });
});
afterAll(() => h.close());

/**
 * Matches a claim that nothing exists: `0 tasks`, `none has ...`, `VM 101: no snapshots`. Excludes `no known IP address`, which only means
 * that the address is unknown.
 */
const NONE = /^0 [a-z]|\bnone\b|^[^:]*: no (?!known IP address)/;
/** Matches a caveat that the data is incomplete. */
const QUALIFIED = /could be read|that responded|could be checked/;

it.each(coveredTools.map(([, tool]) => tool))("$name doesn't report unread data as zero", async (tool) => {
  const wrong: string[] = [];
  for (const args of typical(examplesOf(tool, examples))) {
    const { text, isError } = await h.call(tool.name, args);
    const [first = ''] = text.split('\n');
    if (!isError && NONE.test(first) && !QUALIFIED.test(first)) wrong.push(`${JSON.stringify(args)}: ${first}`);
  }
  expect(wrong).toEqual([]);
});
