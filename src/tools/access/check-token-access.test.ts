import { createLocalCluster, type LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';

let demo: LocalCluster;
const open: Harness[] = [];

beforeAll(async () => {
  demo = await createLocalCluster({ authDelayMs: 20, release: '9.2.11' });
});
afterAll(() => Promise.all(open.map((h) => h.close())));

async function as(role: DemoRole, at: LocalCluster = demo) {
  const harness = await openHarness({ role, demo: at });
  open.push(harness);
  const text = await harness.call('check_token_access', { risky: true });
  const structured = await harness.call('check_token_access', {}, { form: 'structured' });
  expect(text.isError).toBe(false);
  return { text: text.text, data: structured.structured, requests: text.stats.requests };
}

/** The cells of an area's row. */
function row(text: string, area: string): readonly string[] {
  return (
    text
      .split('\n')
      .find((line) => line.startsWith(`${area}\t`))
      ?.split('\t') ?? []
  );
}

describe('check_token_access', () => {
  it('auditor: sees every area, holds no other privileges, and is shown the commands to grant more', async () => {
    const { text, data, requests } = await as('auditor');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"mcp@pve!auditor is read-only. It can read everything that the PVEAuditor role can."`,
    );
    expect(text).toContain('can_write: no');
    expect(text).toContain('privilege_separated: yes');
    expect(row(text, 'guests').slice(0, 2)).toEqual(['guests', 'all']);
    expect(row(text, 'backups')).toContain('VM.Backup on /vms, Datastore.AllocateSpace on /storage');
    expect(text).toContain("logs\toptional\tpveum acl modify / --tokens 'mcp@pve!auditor' --roles LogReader");
    expect(data?.['grants']).toContainEqual(expect.objectContaining({ kind: 'optional' }));
    expect(text).not.toContain('## excess');
    expect(text).not.toContain('MCPSystemWrite');
    // The user lacks only one of the privileges that the commands grant.
    expect(text).toContain('Run the --users commands above as well; they give mcp@pve the missing privileges.');
    expect(data).toMatchObject({ token: { can_write: false, owner_expires: 'never' } });
    expect(text.length).toBeLessThan(2_500);
    expect(requests).toBeLessThanOrEqual(11);
  });

  it('shows a grant that allows changes only on request, and each of its commands with the risk', async () => {
    const h = await openHarness({ demo });
    const grants = async (args: Record<string, unknown>) =>
      (await h.call('check_token_access', args, { form: 'structured' })).structured?.['grants'];
    const [plain, all] = [await grants({}), await grants({ risky: true })];
    await h.close();
    const areas = (rows, hasRisk) => [
      ...new Set(rows.filter(({ risk }) => !!risk === hasRisk).map((row) => row.gives_access_to)),
    ];
    expect([areas(plain, false), areas(plain, true)]).toEqual([['logs'], []]);
    expect([areas(all, false), areas(all, true)]).toEqual([['logs'], ['storage', 'backups']]);
  });

  it('needs no extra requests for a cluster 100 times the size', async () => {
    const large = await createLocalCluster({ nodes: 8, guests: 2_000, release: '9.2.11' });
    expect((await as('auditor', large)).requests).toBeLessThanOrEqual(11);
  });

  it('on 9.3, an auditor sees all updates and some backups, with as many requests in a large cluster', async () => {
    const small = await as('auditor', await createLocalCluster());
    const large = await as('auditor', await createLocalCluster({ nodes: 8, guests: 200 }));
    expect(['updates', 'backups'].map((area) => row(small.text, area)[1])).toEqual(['all', 'some']);
    expect(large.requests).toBe(small.requests);
  });

  it('noacl: sees no areas, and is shown the commands to grant them all', async () => {
    const { text, requests } = await as('noacl');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"mcp@pve!noacl has no privileges. It lacks full read access to 11 of 11 areas: guests, guest agents, nodes and 8 more."`,
    );
    expect(row(text, 'guests')).toEqual(expect.arrayContaining(['guests', 'none', 'VM.Audit on /vms']));
    expect(text).toContain(
      "everything that PVEAuditor can see\tcore\tpveum acl modify / --tokens 'mcp@pve!noacl' --roles PVEAuditor",
    );
    expect(text).toContain("everything that PVEAuditor can see\tcore\tpveum acl modify / --users 'mcp@pve' --roles PVEAuditor");
    expect(text).toContain("The token can't read its own expiry date or privilege separation setting");
    // Eight of them ask below the standard paths, which the token's list of permissions lacks.
    expect(requests).toBeLessThanOrEqual(23);
  });

  it('scoped and blind-one: areas that are partly visible are reported as such', async () => {
    const scoped = (await as('scoped')).text;
    expect(row(scoped, 'guests')[1]).toBe('some');
    expect(scoped).toMatch(/only \/vms\/\d+, /);
    expect(scoped).toContain('A role on / or /vms would let it see every guest');
    const closed = demo.world.acl.find((entry) => entry.ugid === 'mcp@pve!blind-one' && entry.roleid === 'NoAccess')?.path;
    const blind = (await as('blind-one')).text;
    expect(row(blind, 'guests')).toEqual(
      expect.arrayContaining(['guests', 'all with exceptions', `VM.Audit on ${closed}`, `no VM.Audit on ${closed}`]),
    );
  });

  it('full: lists every privilege beyond read access', async () => {
    const { text, data } = await as('full');
    expect(text).toContain('can_write: yes');
    for (const privilege of demo.world.roles['Administrator'] ?? []) {
      if (!privilege.endsWith('.Audit')) expect(text).toContain(`\n${privilege}\t`);
    }
    expect(data).toMatchObject({ token: { can_write: true } });
  });

  it.each(['7.4', '8.4'] as const)('release %s: agents need VM.Monitor, which is not offered', async (release) => {
    const old = await createLocalCluster({ release });
    const { text } = await as('auditor', old);
    expect(row(text, 'guest agents').slice(0, 2)).toEqual(['guest agents', 'none']);
    expect(row(text, 'guest agents')).toContain('VM.Monitor on /vms');
    expect(text).not.toContain('MCPMonitorWrite');
    expect(row(text, 'mappings').length > 0).toBe(release === '8.4');
    expect(text.split('\n')[0]).toContain('can read everything that the PVEAuditor role can');
  });

  it('still returns an answer if the roles and the user cannot be read, and reports what failed', async () => {
    const undo = demo.faults.add({ kind: 'status-500', match: /^\/access\/(roles|users\/)/ });
    try {
      const { text } = await as('auditor');
      expect(text).toContain('Problem');
      expect(row(text, 'guests')[1]).not.toBe('none');
    } finally {
      undo();
    }
  });

  it('reveals no secrets', async () => {
    for (const role of ['auditor', 'full', 'noacl'] as const) {
      const { text, data } = await as(role);
      const everything = text + JSON.stringify(data);
      for (const canary of demo.canaries) expect(everything).not.toContain(canary);
    }
  });

  it('rejects unknown arguments', async () => {
    const { isError, text } = await (await openHarness({ demo })).call('check_token_access', { user: 'x' });
    expect(isError).toBe(true);
    expect(text).toContain('There is no parameter "user"');
  });
});

it("before 9.2.31, an auditor sees the updates of Proxmox VE's own packages", async () => {
  const harness = await openHarness({ role: 'auditor', demo });
  open.push(harness);
  const { structured } = await harness.call('check_token_access', { risky: true }, { form: 'structured' });
  expect(structured?.['areas']).toContainEqual(
    expect.objectContaining({ area: 'updates', sees: 'some', why: "only Proxmox VE's own packages" }),
  );
  expect(JSON.stringify(structured)).not.toContain('would let it see every guest');
  expect(structured?.['summary']).toContain('the full list of updates');
});
