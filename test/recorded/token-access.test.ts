import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { resolutionOf } from '../../src/models/access/holders.ts';
import { parseAccessRoles, parseAccessUsers } from '../../src/pve/access/read-access.ts';
import { parseAcl, parsePermissions } from '../../src/pve/api/rights.ts';
import { loadRecordings, objectOf, type RecordedRole, rowsOf } from './recording-set.ts';
import { openReplaySessions, type ReplaySessions } from './replay-session.ts';

let sessions: ReplaySessions;
beforeAll(async () => {
  sessions = await openReplaySessions();
});
afterAll(() => sessions.close());

async function ask(role: RecordedRole): Promise<string> {
  const { text, isError } = await sessions.ask(role, 'check_token_access');
  expect(isError, text).toBe(false);
  return text;
}

const row = (text: string, area: string) =>
  text
    .split('\n')
    .find((line) => line.startsWith(`${area}\t`))
    ?.split('\t') ?? [];

describe('check_token_access with responses recorded from a real 9.2.11 cluster', () => {
  it('an auditor sees everything, though /nodes lists its privileges as held but not inherited', async () => {
    const text = await ask('readonly');
    expect(text).toContain('mcp@pve!readonly is read-only. It can read everything that the PVEAuditor role can.');
    expect(text).toContain('privilege_separated: yes');
    expect(row(text, 'nodes')[1]).toBe('all');
    // The user has another role on /mapping through a group. The command for the token must not include that role.
    expect(text).toContain("pveum acl modify / --tokens 'mcp@pve!readonly' --roles MCPLogView");
  });

  it("makes one unrecorded request, for the user's privileges, and reports that it failed", async () => {
    const text = await ask('readonly');
    expect(new Set(sessions.server.missing)).toEqual(new Set(['GET /access/permissions?userid=mcp@pve as readonly']));
    expect(text).toContain('Problem');
    expect(text).toContain('so run the --users command above as well, unless mcp@pve already has the role there');
  });

  it('a token with no privileges sees nothing', async () => {
    const text = await ask('noacl');
    expect(text).toContain('noacl has no privileges');
    expect(row(text, 'guests')[1]).toBe('none');
  });

  it('a root token without privilege separation can do everything', async () => {
    const text = await ask('full');
    expect(text).toContain('can_write: yes');
    expect(text).toContain('privilege_separated: no');
    expect(row(text, 'logs')[1]).toBe('all');
  });
});

it.each(['admin', 'full'] as const)("as %s: everyone's privileges match those that Proxmox VE reports", (role) => {
  const set = loadRecordings(role);
  const data = (path: string, params = {}) => rowsOf(set.find(path, params));
  const members = (data('/cluster/resources') ?? []).filter((r) => r['pool'] !== undefined && r['vmid'] !== undefined);
  const resolution = resolutionOf({
    acl: parseAcl(data('/access/acl')),
    roles: parseAccessRoles(data('/access/roles')),
    users: parseAccessUsers(data('/access/users', { full: '1' })),
    poolsOf: new Map([
      ...members.map((r) => [`/vms/${String(r['vmid'])}`, [String(r['pool'])]] as const),
      ['/storage/vault', ['office']] as const,
    ]),
  });
  const listed = set.all.flatMap((recording) => {
    const who = recording.path === '/access/permissions' ? recording.params['userid'] : undefined;
    const held = who === undefined ? undefined : objectOf(recording);
    return who === undefined || held === undefined ? [] : [...parsePermissions(held)].map(([at, of]) => ({ who, at, held: of }));
  });
  expect(listed.length).toBeGreaterThan(15);
  for (const { who, at, held } of listed)
    expect([...resolution.privileges(who, at)].sort(), `${who} on ${at}`).toEqual([...held].sort());
});
