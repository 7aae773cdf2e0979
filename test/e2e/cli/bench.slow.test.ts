import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const BENCH = fileURLToPath(new URL('../../../dev/bench/bench.mjs', import.meta.url));

/** The benchmark patches Node.js's HTTP client, so a change in how the program sends can break it. */
test.skipIf(process.platform === 'win32')(
  "the benchmark of waits sees a call's requests, handshakes and round trips",
  async () => {
    const args = ['--sizes', 'healthy', '--ways', 'stdio', '--only', '^get_guest_status$'];
    const { stdout } = await promisify(execFile)(process.execPath, [BENCH, ...args]);
    expect(stdout).toMatch(/^\| `get_guest_status` \| 3, 2, \d+ \| 2 \(2\) \|/m);
  },
);
