/** With two clusters and a backup server, every call that an answer or an error suggests works as it stands. */
import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { representatives } from '../../support/combinations.ts';
import { examplesFor, examplesOf } from '../../support/examples.ts';
import { followNext, suggestedCalls, type ToolCall } from '../../support/follow-next.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { openTwoDemos } from '../../support/two-demos.ts';

const UNKNOWN_OBJECTS = [{ vmid: 999 }, { name: 'nobody' }, { node: 'pve9' }, { node: 'pve3' }, { storage: 'none' }];

/** Each tool's plain call, and its calls about objects that don't exist or are offline. */
const PLAIN_CALLS = catalog.flatMap(({ name, schema }) =>
  [{}, ...UNKNOWN_OBJECTS.filter((args) => Object.keys(args).every((key) => key in schema.shape))].map(
    (args): ToolCall => [name, args],
  ),
);

/** Lists the lines that give a backup server's tool a cluster, or that lose the cluster of an object. */
function misdirectedLines(tool: string, { text, isError }: { text: string; isError: boolean }): readonly string[] {
  const isAboutCluster = toolNamed(tool).product !== pbs && !isError;
  return suggestedCalls(text).flatMap(({ line, call: [next, args] }) => {
    // A cursor is signed for the clusters that it came from, and leads back to them.
    const keepsCluster = 'cluster' in args || 'cursor' in args;
    const isWrong = toolNamed(next).product === pbs ? line.includes('cluster=') : isAboutCluster && !keepsCluster;
    return isWrong ? [`${tool} | ${line}`] : [];
  });
}

test('every suggested call works', { timeout: 600_000 }, async () => {
  const { demo, ask, close } = await openTwoDemos();
  const examples = examplesFor(demo.world);
  const exampleCalls = clusterTools.flatMap((tool) =>
    representatives(examplesOf(tool, examples), 2).map((args): ToolCall => [tool.name, args]),
  );
  const first = [...PLAIN_CALLS, ...exampleCalls].flatMap(([tool, args]): ToolCall[] =>
    toolNamed(tool).product === pbs ? [[tool, args]] : ['south', 'all'].map((cluster) => [tool, { ...args, cluster }]),
  );
  const misdirected = new Set<string>();
  const { followed, faults } = await followNext(async (tool, args) => {
    const outcome = await ask(tool, args);
    for (const line of misdirectedLines(tool, outcome)) misdirected.add(line);
    return outcome;
  }, first);
  await close();
  // The search for the backup of a guest that never existed is accepted, and rightly finds none.
  const refusals = faults.filter((fault) => !/vmid=999 .*\| Error \(not-found\)/.test(fault));
  expect([...refusals, ...misdirected]).toEqual([]);
  expect(followed).toBeGreaterThan(50);
});
