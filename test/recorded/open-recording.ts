import type { OpenSender } from '../../src/api/http-client.ts';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { clockShowing } from '../support/clocks.ts';
import { type Harness, settingsFor } from '../support/harness.ts';
import { toolNamed } from '../support/tool-named.ts';
import { openRecordedServer } from './pbs/replay.ts';
import { clusterOf, type RecordedRole } from './recording-set.ts';
import { answerGet, TOKENS } from './replay-server.ts';

export interface RecordingOptions {
  /** Refuses the prune preview, as an updated cluster does for an auditor. */
  readonly refusesPreview?: boolean;
  /** Adds the recorded backup server behind the office's storage `pbs`. */
  readonly hasBackupServer?: boolean;
  /** Sets the clock this many hours after the recording, as if nothing had happened since. */
  readonly hoursLater?: number;
}

export interface OpenRecording extends Pick<Harness, 'runtime' | 'session' | 'call' | 'close'> {
  /** The paths and queries sent to the cluster, oldest first. */
  readonly requests: readonly string[];
  /** Those of them that weren't recorded, and so got an invented error. */
  readonly missing: readonly string[];
}

/** Opens a recorded cluster in this process, with an empty cache and the clock stopped at the time of the recording. */
export function openRecording(role: RecordedRole, options: RecordingOptions = {}): OpenRecording {
  const now = (): number => (clusterOf(role).at + (options.hoursLater ?? 0) * 3_600) * 1000;
  const requests: string[] = [];
  const missing: string[] = [];
  const open: OpenSender = () => ({
    async get(url) {
      const { pathname, search, searchParams } = new URL(url);
      const path = decodeURIComponent(pathname).replace('/api2/json', '');
      requests.push(path + search);
      const answer = answerGet(role, path, Object.fromEntries(searchParams), options.refusesPreview);
      if (answer === undefined) missing.push(path + search);
      const { status, reason, body = '' } = answer ?? { status: 500, reason: 'not recorded', body: '{"data":null}' };
      return { status, reason, body, contentType: body === '' ? '' : 'application/json', serverTime: now() };
    },
    close: async () => undefined,
  });
  const { id, secret } = TOKENS[role];
  const tls = { verify: true, caPem: undefined, fingerprints: [] };
  const urls = ['https://127.0.0.1:8006'];
  const cluster = { name: role, urls, tokenId: id, tokenSecret: new Secret(secret), tls, timeoutMs: 30_000 };
  const servers = options.hasBackupServer ? [openRecordedServer().session] : [];
  const runtime = { ...createRuntime(settingsFor(cluster), clockShowing(now), open), backupServers: () => servers };
  const session = runtime.session();
  return {
    runtime,
    session,
    requests,
    missing,
    call: (name, args = {}, how = {}) =>
      runTool(toolNamed(name), args, [session, ...servers], { form: 'text', maxChars: 10_000, ...how }),
    close: runtime.close,
  };
}
