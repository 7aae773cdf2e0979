import { rightsOf } from 'fake-proxmox/rights.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { headlineOf, linesOf, recordOf, tableOf } from '../../../test/support/read-answer.ts';
import { resolutionOf } from '../../models/access/holders.ts';
import { readAccess } from '../../pve/access/read-access.ts';
import { createCall } from '../../pve/api/call.ts';

describe('review_access', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const as = async (role: DemoRole, args = {}, form: 'text' | 'structured' = 'text') => {
    const outcome = await callAs(h.demo, role, 'review_access', args, { form });
    return outcome;
  };

  test.each<[string, RegExp, [string, string, string][]]>([
    [
      'Carla',
      /^carla@pve can make changes on \/pool\/prod\..*\nThe user \(recovery keys only\) is in group operators/,
      [['carla@pve', 'PVEVMAdmin', 'group operators on /pool/prod']],
    ],
    [
      'erik@pve',
      /^erik@pve currently has no access \(disabled\)\. It regains its permissions when reactivated/,
      [
        ['erik@pve', 'PVEVMAdmin', 'permission on /vms'],
        ['erik@pve!script', 'PVEVMAdmin', 'permission on /vms'],
      ],
    ],
    [
      'mcp@pve!scoped',
      /^mcp@pve!scoped is read-only on \/pool\/prod and \/storage\/nas-media/,
      [
        ['mcp@pve!scoped', 'PVEAuditor', 'permission on /pool/prod'],
        ['mcp@pve!scoped', 'PVEAuditor', 'permission on /storage/nas-media'],
      ],
    ],
    ['hana', /^hana@pve currently has no access \(disabled\)\.(?! It regains)/, []],
  ])('shows what %s can do, and through which permission', async (user, headline, rights) => {
    const { text } = await h.call('review_access', { user });
    expect(text).toMatch(headline);
    expect(tableOf(text, 'holders').map((r) => [r['who'], r['roles'], r['through']])).toEqual(rights);
  });

  test('shows the guest count for a permission on a pool', async () => {
    const world = worldOf(h.demo);
    const members = [...world.guests.keys()].filter((vmid) => world.poolOf(vmid)?.startsWith('prod') === true);
    const { text } = await h.call('review_access', { user: 'carla' });
    expect(tableOf(text)[0]?.['guests']).toBe(`${members.length} guests`);
  });

  test('summarises the full set of guest privileges as "fully manage guests"', async () => {
    const { text } = await h.call('review_access', { on: '/pool/prod' });
    expect(tableOf(text).find((r) => r['who'] === 'carla@pve')?.['can']).toBe('fully manage guests');
    expect(tableOf(text).find((r) => r['who'] === 'mcp@pve!logs')?.['can']).toMatchInlineSnapshot(
      `"view, allocate storage space, back up and restore"`,
    );
  });

  test('an unknown user gets a suggestion, and user= can be combined with on=', async () => {
    expect((await h.call('review_access', { user: 'karla@pve' })).text).toMatch(
      /no user or token "karla@pve"\.\nNext: Did you mean carla@pve/,
    );
    expect(tableOf((await h.call('review_access', { user: 'carla', on: '100' })).text).map((r) => r['who'])).toEqual([
      'carla@pve',
    ]);
    expect((await as('noacl', { user: 'carla' })).text).toMatch(/^Can't show what carla can do: /);
  });

  test('resolves privileges as the cluster does, for every user and token on every path', async () => {
    const world = worldOf(h.demo);
    const { data } = await readAccess(createCall(h.session));
    if (data.acl === undefined || data.roles === undefined) throw new Error('an auditor reads entries and roles');
    const guests = [...world.guests.keys()];
    const poolsOf = new Map([
      ...guests.flatMap((vmid) =>
        world.poolOf(vmid) === undefined ? [] : [[`/vms/${vmid}`, [world.poolOf(vmid) ?? '']] as const],
      ),
      ...world.storages.map((s) => [`/storage/${s.storage}`, world.poolsOfStorage(s.storage)] as const),
    ]);
    const resolution = resolutionOf({ acl: data.acl, roles: data.roles, users: data.users, poolsOf });
    const paths = [
      ...[
        '/',
        '/vms',
        '/storage',
        '/nodes',
        '/pool',
        '/access',
        '/access/groups',
        '/sdn/zones/localnetwork/vmbr0',
        '/mapping/pci',
        '/none/such',
      ],
      ...guests.map((vmid) => `/vms/${vmid}`),
      ...world.storages.map((s) => `/storage/${s.storage}`),
      ...world.nodes.map((n) => `/nodes/${n.node}`),
      ...world.pools.map((p) => `/pool/${p.poolid}`),
      ...world.acl.map((e) => e.path),
    ];
    const everybody = world.users.flatMap((u) => [u.userid, ...u.tokens.map((t) => `${u.userid}!${t.tokenid}`)]);
    expect(everybody.length).toBeGreaterThan(25);
    for (const who of everybody) {
      const engine = rightsOf(world, who);
      for (const path of paths) {
        const ours = [...resolution.privileges(who, path)].map(([p, below]) => `${p}=${below ? 1 : 0}`).sort();
        expect(ours, `${who} at ${path}`).toEqual([...engine(path)].map(([p, below]) => `${p}=${below}`).sort());
      }
    }
  });

  test.each(['auditor', 'full'] as const)('as %s: finds every planted fault, and none of the near misses', async (role) => {
    const { text } = await as(role);
    const found = tableOf(text, 'findings').map((r) => `${r['code']} ${r['subject']}`);
    expect(found).toEqual([
      'admin-without-second-factor anna@pve',
      'root-token root@pam!terraform',
      'token-not-separated anna@pve!deploy',
      'token-not-separated root@pam!terraform',
      'recovery-keys-only carla@pve',
      'token-never-expires anna@pve!deploy',
      'token-never-expires root@pam!terraform',
      'dangling-entry gustav@corp-ldap',
      'disabled-with-rights erik@pve',
      'expired-with-rights frida@corp-ldap',
      'legacy-second-factor dora@corp-ldap',
      'token-expired bjorn@pve!old',
      'unused-group retired',
      'unused-user hana@pve',
    ]);
    expect(recordOf(text, 'summary')['administrators']).toContain('ops@pve!full');
    expect(text.length).toBeLessThan(4_000);
  });

  test('check_health gives the same findings the same severity', async () => {
    const severities = (rows: Record<string, string>[], name: string) =>
      rows.flatMap((row) => (row[name] ?? '').split(', ').map((who) => `${row['severity']} ${who}`));
    const review = severities(tableOf((await as('auditor')).text, 'findings'), 'subject');
    const { text } = await callAs(h.demo, 'auditor', 'check_health', { area: ['access'] });
    const health = severities(tableOf(text), 'on').map((each) => each.replace(/ \(.*$/, ''));
    expect(health).toEqual(expect.arrayContaining(review));
  });

  test('shows who can do what to a guest, including groups, pools, tokens and disabled users', async () => {
    const rows = tableOf((await h.call('review_access', { on: 100 })).text);
    const of = (who: string) => rows.find((r) => r['who'] === who);
    expect(of('anna@pve!deploy')).toMatchObject({
      level: 'has admin rights',
      through: 'same as its owner: group admins on /',
    });
    expect(of('carla@pve')).toMatchObject({
      level: 'can make changes',
      through: 'group operators on /pool/prod',
    });
    expect(of('carla@pve')).not.toHaveProperty('propagates');
    expect(of('erik@pve!script')).toMatchObject({ blocked: 'user disabled' });
    expect(of('mcp@pve!auditor')).toMatchObject({ level: 'read-only', can: 'view' });
    expect(of('mcp@pve!noacl')).toBeUndefined();
  });

  test('shows who is locked out by NoAccess', async () => {
    const { blindVmid } = worldOf(h.demo).areas.access.scenario;
    const { text } = await h.call('review_access', { on: String(blindVmid) });
    expect(text).toContain('locked out by NoAccess');
    expect(tableOf(text).find((r) => r['who'] === 'mcp@pve!blind-one')?.['level']).toBe('locked out');
  });

  test("doesn't report a name as unknown if the storage list can't be read", async () => {
    const broken = await openHarness();
    broken.demo.faults.add({ match: '/storage', kind: 'html' });
    expect((await broken.call('review_access', { on: 'old-smb' })).text).toContain("The storage list can't be read");
    expect((await broken.call('review_access', { on: 'web-01' })).text).toContain('can make changes on guest 100 (web-01)');
    await broken.close();
  });

  test('shows storage permissions inherited from a pool', async () => {
    const rows = tableOf((await h.call('review_access', { on: 'nas-media' })).text);
    expect(rows.map((r) => r['who'])).toContain('root@pam');
    const withPool = tableOf((await h.call('review_access', { on: '/storage/local' })).text);
    expect(withPool.find((r) => r['who'] === 'mcp@pve!scoped')?.['through']).toBe('permission on /pool/prod');
  });

  test('privilege= shows only who holds the privilege, and suggests a correction for a typo', async () => {
    const rows = tableOf((await h.call('review_access', { on: '/', privilege: 'Sys.Modify' })).text);
    expect(rows.map((r) => r['who'])).toEqual([
      'anna@pve',
      'anna@pve!deploy',
      'bjorn@pve',
      'ops@pve',
      'ops@pve!full',
      'root@pam',
      'root@pam!terraform',
    ]);
    const readers = tableOf((await h.call('review_access', { on: '/', privilege: 'Sys.Audit' })).text);
    expect(
      readers.find((r) => r['who'] === 'root@pam'),
      'more than that one privilege',
    ).toMatchObject({ level: 'has admin rights' });
    const wrong = await h.call('review_access', { on: '/', privilege: 'VM.Backups' });
    expect(wrong).toMatchObject({ isError: true });
    expect(wrong.text).toContain('VM.Backup?');
  });

  test('list= returns all users, tokens, groups, roles or permissions', async () => {
    const world = worldOf(h.demo);
    const listOf = async (list: string) => tableOf((await h.call('review_access', { list }, { maxChars: 40_000 })).text);
    const users = await listOf('users');
    expect(users.map((r) => r['user'])).toEqual(world.users.map((u) => u.userid).sort());
    expect(users.find((r) => r['user'] === 'erik@pve')).toMatchObject({ enabled: 'no' });
    expect(users.find((r) => r['user'] === 'anna@pve')).toMatchObject({ second_factors: 'none', groups: 'admins' });
    expect(users.find((r) => r['user'] === 'dora@corp-ldap')?.['second_factors']).toContain('old format');
    expect((await listOf('tokens')).map((r) => r['token'])).toEqual(
      world.users.flatMap((u) => u.tokens.map((t) => `${u.userid}!${t.tokenid}`)).sort(),
    );
    expect((await listOf('tokens')).find((r) => r['token'] === 'anna@pve!deploy')).toMatchObject({ privilege_separated: 'no' });
    expect((await listOf('groups')).find((r) => r['group'] === 'admins')?.['permissions']).toContain('Administrator on /');
    expect((await listOf('roles')).find((r) => r['role'] === 'PVEAuditor')?.['privileges']).toContain('VM.Audit');
    expect((await listOf('acl')).length).toBe(world.acl.length);
    const structured = await as('auditor', { list: 'users' }, 'structured');
    for (const canary of h.demo.canaries) expect(JSON.stringify(structured)).not.toContain(canary);
  });

  test("a list that the token can't read is hidden, not empty; list= and on= can't be combined", async () => {
    for (const list of ['users', 'tokens', 'groups', 'acl']) {
      const { text, isError } = await as('noacl', { list });
      expect(isError).toBe(false);
      expect(text.split('\n')[0]).toContain("This token can't read the ");
      expect(text).toMatch(/^Hidden: /m);
    }
    expect((await as('noacl', { list: 'roles' })).text).toContain('PVEAuditor');
    expect(await h.call('review_access', { list: 'users', on: '/' })).toMatchObject({ isError: true, errorKind: 'bad-argument' });
  });

  test.each([
    ['pvee1', 'Did you mean pve1?'],
    ['nas-mediaa', 'Did you mean nas-media?'],
    ['9999', 'There is no guest 9999'],
    ['/vms/10 0', 'is not an ACL path'],
  ])('on=%s is rejected: %s', async (on, said) => {
    const { text, isError } = await h.call('review_access', { on });
    expect(isError).toBe(true);
    expect(text).toContain(said);
  });

  test.each(['scoped', 'noacl'] as const)('as %s: reports what is hidden, and returns no findings', async (role) => {
    for (const args of [{}, { on: '/vms/100' }]) {
      const { text, isError } = await as(role, args);
      expect(isError).toBe(false);
      expect(headlineOf(text)).toMatch(/^\D*[Cc]an't (be|show)/);
      expect(tableOf(text)).toEqual([]);
      expect(text).toContain('Hidden: the access control list: needs Sys.Audit on /access');
      expect(text).toContain('Hidden: users, tokens, groups and second factors: needs Sys.Audit on /access/groups');
    }
  });

  test('if guests are hidden, the answer says that entries for deleted guests were not checked', async () => {
    const caveat = 'ACL entries for deleted guests were not checked';
    const whole = (await h.call('review_access')).text;
    expect(whole).not.toContain(caveat);
    expect(linesOf(whole, 'Hidden')).toEqual([]);
    const { text } = await as('blind-one');
    expect(text).toMatch(/^anna@pve is an administrator without a second factor/);
    expect(text).toContain(caveat);
    expect(text).toMatch(/^Hidden: guests at \/vms\/\d+/m);
  });

  test('sends at most 12 requests and one per node to a large cluster, and reveals no secret', async () => {
    const big = await openHarness({ nodes: 5, guests: 500 });
    try {
      const { stats, text } = await big.call('review_access');
      expect(stats.requests).toBeLessThanOrEqual(12 + 5);
      expect((await big.call('review_access', { on: '/vms/100' })).stats.requests).toBeLessThanOrEqual(12);
      for (const canary of big.demo.canaries) expect(text).not.toContain(canary);
    } finally {
      await big.close();
    }
  });

  test('the structured output lists who has access', async () => {
    const { structured } = await as('auditor', { on: '/vms/100' }, 'structured');
    expect(structured).toMatchObject({
      holders: expect.arrayContaining([expect.objectContaining({ who: 'root@pam', can: ['everything'] })]),
    });
  });
});

test("a custom role's privileges are spelled out beside its holders", async () => {
  const h = await openHarness();
  const serve = (match: RegExp, data: unknown) =>
    h.demo.faults.add({ kind: 'changed', match, change: () => ({ body: JSON.stringify({ data }) }) });
  serve(/\/access\/roles$/, [{ roleid: 'Stock', special: 0, privs: 'VM.Audit,Sys.Audit' }]);
  serve(/\/access\/acl$/, [{ path: '/', type: 'user', ugid: 'carla@pve', roleid: 'Stock', propagate: 1 }]);
  for (const args of [{ user: 'carla' }, { on: 'pve1' }]) {
    const { structured } = await h.call('review_access', args, { form: 'structured' });
    expect(structured?.['roles']).toMatchObject([{ role: 'Stock', privileges: ['Sys.Audit', 'VM.Audit'] }]);
  }
  await h.close();
});
