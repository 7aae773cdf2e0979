/** Every secret in the settings is hidden wherever the program writes, whichever server it belongs to. */

import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { toApiError } from '../../src/api/errors.ts';
import { Secret } from '../../src/redact/secret.ts';
import { openAuditLog } from '../../src/server/audit-log.ts';
import { callTool } from '../../src/server/call-tool.ts';
import type { Caller } from '../../src/server/caller.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { settingsForAll } from '../support/http.ts';
import { expectInternalError } from '../support/internal-errors.ts';
import { clusterAt, openSmallServer } from '../support/small-server.ts';

const SECRETS = ['cluster-a-4711', 'proxy-a-4711', 'cluster-b-4711', 'backups-4711', 'proxy-backups-4711'] as const;
const ALL = SECRETS.join(' ');
const foundIn = (text: string): string[] => SECRETS.filter((secret) => text.includes(secret));

const api = await openSmallServer((request, response) => {
  if (request.url?.endsWith('/cluster/status')) response.statusCode = 500;
  response.end(JSON.stringify({ data: [{ type: 'node', node: 'pve1', comment: ALL }], message: `failed for ${ALL}` }));
});

function connection(name: string, token: string, header?: string) {
  const headers = new Map(header === undefined ? [] : [['x-gate', new Secret(header)]]);
  return { ...clusterAt([api.url]), name, tokenSecret: new Secret(token), headers };
}

const settings = settingsForAll([connection('a', SECRETS[0], SECRETS[1]), connection('b', SECRETS[2])], {
  backupServers: new Map([['pbs', connection('pbs', SECRETS[3], SECRETS[4])]]),
});
const runtime = createRuntime(settings);
afterAll(async () => {
  await runtime.close();
  api.close();
});
const requester = { signal: new AbortController().signal, deadline: Date.now() + 600_000, sent: () => undefined };

test('the audit log', async () => {
  const file = join(mkdtempSync(join(tmpdir(), 'mcp-audit-')), 'audit.jsonl');
  const log = await openAuditLog(file, settings, expect.unreachable);
  log.record({ started: 0, finished: 0, caller: { name: 'x' }, tool: 'list_guests', args: { query: ALL }, outcome: undefined });
  await log.close();
  expect(JSON.parse(readFileSync(file, 'utf8')).args).toEqual({ query: SECRETS.map(() => '[redacted]').join(' ') });
});

test.each([
  ['the configured token', () => runtime.session('a')],
  ["a caller's own token", () => runtime.sessionFor('a', 'alice@pve!own', 'own-4711', 'alice')],
])('a response and an error, as they arrive with %s', async (_, session) => {
  const { data } = await session().get('/cluster/resources', {}, {}, requester);
  expect(foundIn(JSON.stringify(data))).toEqual([]);
  const error = await session().get('/cluster/status', {}, {}, requester).then(expect.unreachable, toApiError);
  expect(error.reason).toContain('failed for [redacted]');
  expect(foundIn(`${error.message} ${error.reason}`)).toEqual([]);
});

test.each(SECRETS)('an error about the argument %s, before any cluster is chosen', async (cluster) => {
  const caller: Caller = { name: 'x' };
  const result = await callTool(runtime, 'list_nodes', { cluster }, { caller, signal: requester.signal, progress: undefined });
  expect(result).toMatchObject({ isError: true, content: [{ text: expect.stringContaining('[redacted]') }] });
});

test('the report of a bug', () => {
  expectInternalError(/can't use/);
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  toApiError(new Error(`can't use ${ALL}`));
  expect(write).toHaveBeenCalledOnce();
  expect(foundIn(String(write.mock.lastCall))).toEqual([]);
});
