/**
 * T4 (test/field-faults.md): passes hostile arguments to every tool. Whatever a model (or a prompt injection) puts in an argument,
 * the result is an answer or a short error, and no request goes to an unintended path.
 */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pbs } from '../../src/pbs/api/product.ts';
import { catalog } from '../../src/tools/catalog.ts';
import { worldOf } from '../support/demo-world.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { faultsOf, hostileCalls, ODD, parametersOf, TRICKS, WHOLE, wrongWith } from './hostile-calls.ts';

let harness: Harness;
let examples: Examples;
beforeAll(async () => {
  harness = await openHarness({ guests: 8, coarseHistory: true });
  examples = examplesFor(worldOf(harness.demo));
});
afterAll(() => harness.close());

describe('T4 hostile arguments', () => {
  it.each(coveredTools)('%s: malicious strings in every parameter', async (_name, tool) => {
    expect(await faultsOf(harness, tool, hostileCalls(harness, tool, TRICKS))).toEqual([]);
  });

  it.each(coveredTools)('%s: wrong types and sizes', async (_name, tool) => {
    expect(await faultsOf(harness, tool, [...hostileCalls(harness, tool, ODD), ...WHOLE])).toEqual([]);
  });

  it.each(catalog.filter(({ product }) => product === pbs))('$name: the same, on a backup server', async (tool) => {
    const joined = await openHarness({ guests: 4, backupServer: {} });
    const calls = parametersOf(tool).flatMap((name) => [...TRICKS, ...ODD].map((value) => ({ [name]: value })));
    const wrong: string[] = [];
    for (const args of calls) wrong.push(...wrongWith(tool, args, await joined.call(tool.name, args)));
    await joined.close();
    // The server answers 404 only for a route that it doesn't have.
    const astray = joined.backupServer().requests.filter(({ method, status }) => method !== 'GET' || status === 404);
    expect([...wrong, ...astray]).toEqual([]);
  });

  it('no argument changed Object.prototype', () => {
    expect(({} as Record<string, unknown>)['admin']).toBeUndefined();
    expect(({} as Record<string, unknown>)['x']).toBeUndefined();
  });

  it('path injection in a node, storage, task or pool is rejected before any request is sent', async () => {
    const wrong: string[] = [];
    for (const [name, tool] of coveredTools) {
      for (const parameter of parametersOf(tool).filter((p) => ['node', 'storage', 'upid', 'vnet', 'snapshot'].includes(p))) {
        for (const trick of ['../x', 'a%2fb', 'a/b', 'a;b', 'a?b', 'a\nb']) {
          const [base = {}] = examplesOf(tool, examples);
          const outcome = await harness.call(name, { ...base, [parameter]: trick });
          if (!outcome.isError) wrong.push(`${name} ${parameter}=${JSON.stringify(trick)}: ${outcome.text.slice(0, 150)}`);
        }
      }
    }
    expect(wrong).toEqual([]);
  });
});
