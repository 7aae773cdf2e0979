import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, expect, it } from 'vitest';
import type { ServerAccess } from '../../../src/models/backup-server/token-access.ts';
import { runCliInProcess } from '../../support/run-cli.ts';
import { PBS_TOKENS, type PbsToken, type Reply, recorded } from './replay.ts';

const SECRET = '00000000-0000-4000-8000-000000000001';

const TOKENS = Object.keys(PBS_TOKENS) as PbsToken[];

function replyTo(token: PbsToken | undefined, path: string): Reply {
  if (token === undefined || token === 'expired' || token === 'disabled') return { status: 401, error: 'authentication failed' };
  return path.endsWith('/tasks') ? { data: [] } : (recorded(token, path) ?? { status: 500, error: 'not recorded' });
}

const server = createServer(({ url = '', headers }, response) => {
  const token = TOKENS.find((name) => headers.authorization === `PBSAPIToken=${PBS_TOKENS[name]}:${SECRET}`);
  const path = url.replace(/^\/api2\/json|\?.*/g, '');
  const { status = 200, error, data } = replyTo(token, path);
  response.writeHead(status, { 'content-type': 'application/json' }).end(error ?? JSON.stringify({ data }));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => server.close());

function run(token: PbsToken, ...flags: string[]) {
  const env = {
    PBS_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    PBS_TOKEN_ID: PBS_TOKENS[token],
    PBS_TOKEN_SECRET: SECRET,
  };
  return runCliInProcess(['check', ...flags], env);
}

interface ServerJson extends Pick<ServerAccess, 'excess'> {
  exit_code: number;
  reasons: string[];
  areas: { sees: string; missing: string[] }[];
  commands: ServerAccess['remedies'];
}

async function check(token: PbsToken): Promise<ServerJson> {
  const { code, stdout } = await run(token, '--json');
  const { clusters, backup_servers, exit_code } = JSON.parse(stdout);
  expect([clusters, exit_code]).toEqual([[], code]);
  return backup_servers[0];
}

// What each token sees of: datastores, tasks, host, ACL, remote sync jobs, tape jobs.
it.each([
  ['auditplus', 0, 'all all all all all all', []],
  ['audit', 1, 'all all all all none none', []],
  ['masked', 1, 'some all all all none none', []],
  ['dsaudit', 1, 'all none none none none none', []],
  ['nsaudit', 1, 'some none none none none none', []],
  ['backup', 1, 'some none none none none none', ['Datastore.Backup on /datastore/main/office']],
  ['live', 1, 'some none none none none none', ['Datastore.Backup on /datastore/main', 'Datastore.Prune on /datastore/main']],
  ['noacl', 1, 'none none none none none none', []],
  ['nouser', 1, 'none none none none none none', []],
] as const)('%s: exit %i', async (token, code, sees, excess) => {
  const report = await check(token);
  expect(report).toMatchObject({ server: 'pbs', exit_code: code, release: '4.2.0' });
  expect(report.areas.map((area) => area.sees).join(' ')).toBe(sees);
  expect(report.excess.map(({ privilege, paths }) => `${privilege} on ${paths}`)).toEqual(excess);
  expect(report.reasons.filter((reason) => reason.endsWith(' failed'))).toEqual([]);
  expect(report.commands.length > 0).toBe(code !== 0);
});

it.each(['expired', 'disabled'] as const)('%s: exit 3', async (token) => {
  expect(await check(token)).toMatchObject({ exit_code: 3, failure: { kind: 'unauthenticated' } });
});

it('admin: names all 19 privileges that no tool needs, and how to take them away', async () => {
  const { exit_code, excess, commands } = await check('admin');
  expect([exit_code, excess.length]).toEqual([1, 19]);
  expect(commands.map(({ kind }) => kind)).toEqual(['replace', 'revoke', 'grant']);
  const { stdout } = await run('admin');
  expect(stdout).toContain('Datastore.Read (allows reading the contents of all backups)');
  expect(stdout).toContain("proxmox-backup-manager acl update / Admin --auth-id 'admin@pbs!all' --delete true");
});

it('masked: removes the NoAccess entry, and grants only the missing roles, to both the user and the token', async () => {
  const { areas, commands } = await check('masked');
  expect(areas[0]?.missing).toEqual(['Datastore.Audit on /datastore/main/lab']);
  expect(commands[0]?.lines.map((line) => line.replace('proxmox-backup-manager acl update ', ''))).toEqual([
    "/datastore/main/lab NoAccess --auth-id 'masked@pbs!mcp' --delete true",
    '/ RemoteAudit --auth-id masked@pbs',
    "/ RemoteAudit --auth-id 'masked@pbs!mcp'",
    '/ TapeAudit --auth-id masked@pbs',
    "/ TapeAudit --auth-id 'masked@pbs!mcp'",
  ]);
});
