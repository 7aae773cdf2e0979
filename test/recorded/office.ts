import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { clockShowing } from '../support/clocks.ts';
import { type Harness, settingsFor } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';
import { OFFICE_AT } from './recording-set.ts';
import { type ReplayServer, startReplayServer } from './replay-server.ts';

export interface Office extends Pick<Harness, 'runtime' | 'session' | 'call' | 'close'> {
  readonly server: ReplayServer;
}

/**
 * Opens the recorded cluster "office" with one of its tokens, at the time of the recording. Closing it fails if a request had no
 * recording, because the answers would then rest on an invented error.
 */
export async function openOffice(token: 'admin' | 'audit' | 'pool' | 'two' = 'audit', { notes = false } = {}): Promise<Office> {
  const now = (): number => OFFICE_AT * 1000;
  const server = await startReplayServer({ now });
  const { id, secret } = server.token(`office-${token}`);
  const tls = { verify: true, caPem: server.ca, fingerprints: [] };
  const cluster = { name: 'office', urls: [server.url], tokenId: id, tokenSecret: new Secret(secret), tls, timeoutMs: 30_000 };
  const runtime = createRuntime({ ...settingsFor(cluster), notes }, clockShowing(now));
  const session = runtime.session();
  return {
    server,
    runtime,
    session,
    call: (name, args = {}, options = {}) =>
      runTool(toolNamed(name), args, session, { form: 'text', maxChars: 10_000, ...options }),
    async close() {
      await runtime.close();
      await server.close();
      if (server.missing.length > 0) throw new Error(`not recorded: ${[...new Set(server.missing)].join(', ')}`);
    },
  };
}
