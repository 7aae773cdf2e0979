import { expect } from 'vitest';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime, type Runtime } from '../../src/server/runtime.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { clockShowing } from '../support/clocks.ts';
import { settingsFor } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';
import { CANARY_FORMS } from './canaries.ts';
import { BASEMENT_ROLES, RECORDED_ROLES, type RecordedRole } from './recording-set.ts';
import { type ReplayServer, startReplayServer } from './replay-server.ts';

/** The recorded cluster, and a session for each of its tokens. */
export interface ReplaySessions {
  readonly server: ReplayServer;
  /** Calls a tool with the role's token, and checks that the answer contains no planted secret in any encoding. */
  ask(role: RecordedRole, tool: string, args?: Readonly<Record<string, unknown>>): Promise<ToolOutcome>;
  close(): Promise<void>;
}

/** @param clock the time in epoch milliseconds, for both the replay server and the program; defaults to the system clock */
export async function openReplaySessions(clock?: () => number): Promise<ReplaySessions> {
  const server = await startReplayServer(clock === undefined ? {} : { now: clock });
  const runtimes = new Map<RecordedRole, Runtime>();
  for (const role of [...RECORDED_ROLES, ...BASEMENT_ROLES]) {
    const { id, secret } = server.token(role);
    const tls = { verify: true, caPem: server.ca, fingerprints: [] };
    const cluster = { name: role, urls: [server.url], tokenId: id, tokenSecret: new Secret(secret), tls, timeoutMs: 10_000 };
    runtimes.set(role, createRuntime(settingsFor(cluster), clockShowing(clock ?? Date.now)));
  }
  return {
    server,
    async ask(role, name, args = {}) {
      const session = runtimes.get(role)?.session();
      if (session === undefined) throw new Error(`no session as ${role}`);
      const outcome = await runTool(toolNamed(name), args, session, { form: 'text', maxChars: 40_000, withViewData: true });
      for (const form of CANARY_FORMS) expect(outcome.text, `${name} ${JSON.stringify(args)}`).not.toContain(form);
      return outcome;
    },
    async close() {
      await Promise.all([...runtimes.values()].map((runtime) => runtime.close()));
      await server.close();
    },
  };
}
