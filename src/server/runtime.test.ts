import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { openHarness } from '../../test/support/harness.ts';
import { Secret } from '../redact/secret.ts';
import { createRuntime } from './runtime.ts';

const cluster = {
  name: 'lab',
  urls: ['https://127.0.0.1:1'],
  tokenId: 'mcp@pve!auditor',
  tokenSecret: new Secret('00000000-0000-4000-8000-000000000000'),
  tls: { verify: true, fingerprints: [] },
  timeoutMs: 1_000,
};
const runtimeOf = () =>
  createRuntime({
    clusters: new Map([['lab', cluster]]),
    toolsets: ['guests'],
    output: 'text',
    backupServers: new Map(),
    maxAnswerChars: 10_000,
    health: { ignore: [], thresholds: {} },
    warnings: [],
  });
const SECRET = '11111111-1111-4111-8111-111111111111';

describe('sessions for caller-supplied tokens', () => {
  beforeEach(() => {
    vi.useFakeTimers();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it('are kept while in use, and removed with their secret after five idle minutes', () => {
    const runtime = runtimeOf();
    const first = runtime.sessionFor('lab', 'a@pve!t', SECRET, 'alice');
    for (let i = 0; i < 10; i += 1) {
      vi.advanceTimersByTime(4 * 60_000);
      expect(runtime.sessionFor('lab', 'a@pve!t', SECRET, 'alice')).toBe(first);
    }
    vi.advanceTimersByTime(5 * 60_000 + 10);
    expect(runtime.sessionFor('lab', 'a@pve!t', SECRET, 'alice')).not.toBe(first);
  });

  it('belong to one token and one secret, and never to the configured token', () => {
    const runtime = runtimeOf();
    const sessions = [
      runtime.session('lab'),
      runtime.sessionFor('lab', 'a@pve!t', SECRET, 'alice'),
      runtime.sessionFor('lab', 'b@pve!t', SECRET, 'alice'),
      runtime.sessionFor('lab', 'a@pve!t', SECRET.replaceAll('1', '2'), 'alice'),
      // A caller gets a separate session even if the token they send is the same as the server's.
      runtime.sessionFor('lab', cluster.tokenId, cluster.tokenSecret.reveal(), 'alice'),
    ];
    expect(new Set(sessions).size).toBe(5);
  });

  it("don't displace others if Proxmox VE never accepted their token", () => {
    const runtime = runtimeOf();
    const first = runtime.sessionFor('lab', 'a0@pve!t', SECRET, 'alice');
    expect(first.isUnverified()).toBe(true);
    vi.spyOn(first, 'isUnverified').mockReturnValue(false);
    expect(runtime.sessionFor('lab', 'a0@pve!t', SECRET, 'alice')).toBe(first);
    for (let i = 1; i <= 200; i += 1) runtime.sessionFor('lab', `a${i}@pve!t`, SECRET, 'alice');
    expect(runtime.sessionFor('lab', 'a0@pve!t', SECRET, 'alice')).toBe(first);
  });

  it('share a response cache limit, clearing the least recently used session first', () => {
    const runtime = runtimeOf();
    const sessions = ['a0', 'a1', 'a2'].map((user) => runtime.sessionFor('lab', `${user}@pve!t`, SECRET, 'alice'));
    const forgotten: number[] = [];
    for (const [i, session] of sessions.entries()) {
      vi.spyOn(session, 'isUnverified').mockReturnValue(false);
      vi.spyOn(session, 'cacheSize').mockReturnValue(30 * 1024 * 1024);
      vi.spyOn(session, 'clearCache').mockImplementation(() => void forgotten.push(i));
    }
    for (const user of ['a0', 'a1', 'a2']) runtime.sessionFor('lab', `${user}@pve!t`, SECRET, 'alice');
    expect(forgotten).toEqual([0]);
  });

  it('are limited in number', () => {
    const runtime = runtimeOf();
    const first = runtime.sessionFor('lab', 'a0@pve!t', SECRET, 'alice');
    for (let i = 1; i <= 500; i += 1) runtime.sessionFor('lab', `a${i}@pve!t`, SECRET, 'alice');
    expect(runtime.sessionFor('lab', 'a0@pve!t', SECRET, 'alice')).not.toBe(first);
  });
});

it('empties its caches when it closes, whose timers would otherwise run on', async () => {
  const harness = await openHarness({ backupServer: {}, clock: () => Date.UTC(2026, 10, 30, 12) });
  await harness.call('check_backup_coverage');
  const sessions = [harness.session, ...harness.runtime.backupServers()];
  expect(harness.session.cacheSize()).toBeGreaterThan(0);
  await harness.close();
  expect(sessions.map((session) => session.cacheSize())).toEqual([0, 0]);
});
