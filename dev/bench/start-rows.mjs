/** The benchmark's table for start-up, beside a minimal server built with the MCP SDK. */
import { join } from 'node:path';
import { bundle } from './bundle.mjs';
import { environmentFor } from './settings.mjs';
import { startCluster } from './start-cluster.mjs';
import { startServer } from './start-server.mjs';
import { table } from './table.mjs';

const CLUSTER = { nodes: 5, guests: 500, latencyMs: 20, authDelayMs: 0 };

/** Returns the lines of a Markdown table with the medians of `runs` runs. */
export async function startRows(folder, program, runs) {
  await bundle('hello', new URL('hello-world.ts', import.meta.url).pathname, folder, { minify: true });
  const cluster = await startCluster(folder, CLUSTER);
  const env = environmentFor(folder, cluster);
  const pairs = [];
  try {
    // The first run only warms up and isn't counted.
    for (let run = 0; run <= runs; run += 1) {
      const sdk = await startServer(folder, join(folder, 'hello.mjs'), env);
      const ours = await startServer(folder, program, env, 'list_guests');
      if (run > 0) pairs.push({ sdk, ours });
    }
  } finally {
    cluster.stop();
  }
  const median = (figureOf) => pairs.map(figureOf).sort((a, b) => a - b)[Math.floor(runs / 2)];
  const ratio = (of, to) => median(({ ours, sdk }) => ours[of] / sdk[to]).toFixed(2);
  return table(
    ['from launch until the answer to', 'times a minimal server', 'MiB'],
    [
      ['`tools/list`', ratio('list', 'list'), median(({ ours }) => ours.rss)],
      [`a first \`list_guests\`, on ${CLUSTER.guests} guests`, ratio('answer', 'list'), median(({ ours }) => ours.rssAfter)],
    ],
  );
}
