/** Measures the digest of pve1's last day. journal-rows.mjs runs this script and reads the JSON that it prints. */
import { z } from 'zod';
import { createCall } from '../../src/pve/api/call.ts';
import { readDigests } from '../../src/pve/logs/read-digest.ts';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { DAY } from '../../src/util/time/durations.ts';
import { settingsFor } from '../../test/support/harness.ts';
import { readPeakMiB } from './peak-memory.mjs';

const Cluster = z.object({ url: z.string(), ca: z.string(), logs: z.object({ id: z.string(), secret: z.string() }) });
const [, , given = '', runs = '9'] = process.argv;
const { url, ca, logs } = Cluster.parse(JSON.parse(given));

const tls = { verify: true, caPem: ca, fingerprints: [] };
const runtime = createRuntime(
  settingsFor({
    name: 'bench',
    urls: [url],
    tokenId: logs.id,
    tokenSecret: new Secret(logs.secret),
    tls,
    timeoutMs: 10_000,
    stateFolder: undefined,
  }),
);

async function digest(): Promise<void> {
  const now = Date.now() / 1000;
  // On a slow machine, the usual time limit would end the read early.
  const call = createCall(runtime.session(), { budgetMs: 300_000 });
  const { data, ...gaps } = await readDigests(call, ['pve1'], { from: now - DAY, to: now });
  if (data[0]?.isWhole !== true) throw new Error(`the journal was not read in full: ${JSON.stringify(gaps)}`);
}

async function measureCpuMs(): Promise<number> {
  const before = process.cpuUsage();
  await digest();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

// The first run gives the peak of one digest, and compiles the code for the others.
await digest();
const peakMiB = readPeakMiB();
const times: number[] = [];
for (let run = 0; run < Number(runs); run += 1) times.push(await measureCpuMs());
console.log(JSON.stringify({ cpuMs: times.sort((a, b) => a - b)[Math.floor(times.length / 2)], peakMiB }));
await runtime.close();
