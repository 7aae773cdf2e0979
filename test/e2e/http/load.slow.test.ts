import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const BENCH = fileURLToPath(new URL('../../../dev/bench/http-load.mjs', import.meta.url));

/** A short run of dev/bench/http-load.mjs, which checks every answer against the demo cluster's data. */
it('many concurrent callers all get correct answers', async () => {
  const child = spawn(process.execPath, [BENCH, '--seconds', '4', '--callers', '60', '--nodes', '8', '--guests', '600'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      said += text;
    });
  }
  const code = await new Promise((resolve) => child.once('close', resolve));
  expect(code, said).toBe(0);
  expect(said).toMatch(/wrong or failed 0$/m);
  // Thanks to deduplication and short-lived caching, a tool call makes less than one API request on average.
  const perCall = Number(/([\d.]+) per call/.exec(said)?.[1]);
  expect(perCall, said).toBeLessThan(1);
});
