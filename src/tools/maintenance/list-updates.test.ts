import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FAULTS, healthyLab } from '../../../test/contract/agreement/planted-faults.ts';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import type { HomeLab } from '../../../test/support/home-lab.ts';
import { linesOf, tableOf } from '../../../test/support/read-answer.ts';

describe('list_updates, where the full list needs Sys.Modify', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ release: '9.2.11' });
  });
  afterAll(() => h.close());

  test('an auditor sees core package updates and a note that the full list is hidden', async () => {
    const { text } = await h.call('list_updates');
    expect(tableOf(text, 'updates').map((u) => [u['package'], u['nodes']])).toEqual([
      ['pve-manager', 'pve2'],
      ['pve-qemu-kvm', 'pve2'],
    ]);
    expect(text.split('\n')[0]).toMatch(/^pve\d needs a reboot .* At least 2 packages can be updated on pve2/);
    expect(text).toContain('Hidden: the list of updates: needs Sys.Modify on /nodes/pve1, /nodes/pve2');
    expect(text).toContain("This token can't see the full list");
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(tableOf(text, 'nodes')[0]).not.toHaveProperty('updates');
    expect(h.demo.requests.filter((r) => r.path.endsWith('/apt/update')).map((r) => r.status)).toEqual([403, 403]);
    expect(
      h.demo.requests
        .filter((r) => r.path.startsWith('/nodes/'))
        .map((r) => r.path)
        .sort(),
    ).toEqual(
      ['pve1', 'pve2'].flatMap((node) => ['apt/update', 'apt/versions', 'tasks'].map((path) => `/nodes/${node}/${path}`)),
    );
  });

  test('with the privilege, lists each update once with its nodes, Debian fixes first', async () => {
    const { text } = await callAs(h.demo, 'full', 'list_updates');
    const { maintenance } = worldOf(h.demo).areas;
    const names = new Set(['pve1', 'pve2'].flatMap((n) => maintenance.node(n).updates.map((u) => String(u['Package']))));
    const rows = tableOf(text, 'updates');
    expect(rows.map((r) => r['package']).sort()).toEqual([...names].sort());
    expect(rows.map((r) => r['origin'] === 'Debian')).toEqual([true, true, true, true, false, false]);
    expect(rows.find((r) => r['package'] === 'tzdata')?.['nodes']).toBe('pve1, pve2');
    expect(tableOf(text, 'nodes').map((n) => [n['node'], n['updates'], n['from_debian']])).toEqual([
      ['pve1', '2', '2'],
      ['pve2', '6', '4'],
    ]);
    expect(text).not.toContain('forbidden');
  });

  test('lists packages whose versions differ between nodes', async () => {
    const { text } = await h.call('list_updates');
    expect(tableOf(text, 'drift').find((d) => d['package'] === 'pve-manager')?.['versions']).toBe('9.2.11: pve1, 9.2.4: pve2');
    const one = await h.call('list_updates', { node: 'pve2' });
    expect(one.text).not.toContain('## drift');
    expect(one.text).not.toContain('pve3');
  });

  test("lists package sources with the node's warnings, without credentials", async () => {
    const { text } = await h.call('list_updates', { node: 'pve2', repositories: true });
    expect(tableOf(text, 'repositories')).toHaveLength(3);
    expect(text).toContain('not recommended for production use');
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('without privileges, updates are unknown, not "none"', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_updates');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"Updates and versions on 2 nodes could not be read. Couldn't check pve3 (offline), and this token can't see the list of updates or package versions."`,
    );
    expect(text).not.toContain('## updates');
    expect(text).toContain('Hidden: package versions: needs Sys.Audit on /nodes/pve1, /nodes/pve2');
  });

  test('a node that reports no installed packages is treated as unreadable', async () => {
    const odd = await openHarness({ release: '9.2.11' });
    const others = JSON.stringify({ data: [{ Package: 'lvm2', Version: '2.03', CurrentState: 'Installed' }] });
    odd.demo.faults.add({ kind: 'changed', match: /\/apt\/versions$/, change: () => ({ body: others }) });
    const { text } = await odd.call('list_updates');
    expect(text.split('\n')[0]).toMatchInlineSnapshot(
      `"Updates and versions on 2 nodes could not be read. Couldn't check pve3 (offline), and this token can't see the list of updates."`,
    );
    await odd.close();
  });

  test('rejects an offline or unknown node without querying it', async () => {
    expect((await h.call('list_updates', { node: 'pve3' })).errorKind).toBe('node-unreachable');
    expect((await h.call('list_updates', { node: 'pve' })).text).toContain('Did you mean');
  });

  test('if one node hangs, the others are still shown', async () => {
    const stuck = await openHarness({ release: '9.2.11', cluster: { timeoutMs: 600 } });
    stuck.demo.faults.add({ kind: 'hang', match: '/nodes/pve2/' });
    const { text } = await stuck.call('list_updates');
    expect(text.split('\n')[0]).toContain("pve2 is not responding. Found no updates for Proxmox VE's own packages on 1 node");
    expect(tableOf(text, 'nodes').find((n) => n['node'] === 'pve1')?.['pve_manager']).toBe('9.2.11');
    expect(text).toMatch(/Problem: pve2 \(timeout\)/);
    await stuck.close();
  });
});

test('an auditor gets the whole list from an updated node', async () => {
  const updated = await openHarness({ release: '9.3' });
  const { structured } = await updated.call('list_updates', { node: 'pve2' }, { form: 'structured' });
  await updated.close();
  expect(structured?.['updates']).toContainEqual(expect.objectContaining({ package: 'openssl', origin: 'Debian' }));
});

describe('list_updates names the alarms that its packages would not show', () => {
  const nextOf = async (lab: HomeLab, args = {}) => linesOf((await lab.ask('list_updates', args)).text, 'Next').join();
  const withUpdate = (lab: HomeLab) => {
    lab.responses['/nodes/{node}/apt/update'] = [{ Package: 'tzdata', Version: '2', OldVersion: '1', Origin: 'Debian' }];
    return lab;
  };
  function labWith(fault: string) {
    const lab = healthyLab();
    FAULTS[fault].plant(lab);
    return lab;
  }

  test('the end of support, with or without updates', async () => {
    expect(await nextOf(labWith('an unsupported release'), { node: 'pve1' })).toContain('area=updates node=pve1');
    expect(await nextOf(withUpdate(labWith('an unsupported release')))).toContain('check=V04');
  });

  test.each([
    ['pve1', false],
    ['pve2', true],
  ])('the end of support of the node that was asked about, whichever node answers: %s', async (node, isUnsupported) => {
    for (const entry of ['9.2.11', '7.4.20']) {
      const lab = Object.assign(healthyLab(), { nodes: ['pve1', 'pve2'] });
      lab.responses['/version'] = { version: entry };
      lab.responses['/nodes/{node}/version'] = (job) => ({ version: job.node === 'pve2' ? '7.4.20' : '9.2.11' });
      expect((await nextOf(lab, { node })) !== '').toBe(isUnsupported);
      expect((await lab.ask('check_health', { area: ['updates'], node })).text.includes('V04')).toBe(isUnsupported);
    }
  });

  test('an unfinished upgrade, even with updates', async () => {
    const lab = withUpdate(healthyLab());
    lab.responses['/nodes/{node}/apt/versions'] = [
      { Package: 'pve-manager', OldVersion: '9.2.11', CurrentState: 'HalfConfigured' },
    ];
    expect(await nextOf(lab)).toContain('check=V06');
  });

  test('a missing repository, whose list it reads only if it finds no updates', async () => {
    expect(await nextOf(labWith('no repository of Proxmox VE'))).toContain('check=U08');
    const { sent } = await withUpdate(labWith('no repository of Proxmox VE')).ask('list_updates');
    expect(sent.filter(({ path }) => /repositories|subscription/.test(path))).toEqual([]);
  });

  test('none for a healthy node, or if it is accepted', async () => {
    const lab = labWith('an unsupported release');
    lab.health.ignore.push({ id: 'PVE-V04', reason: 'known' });
    expect([await nextOf(healthyLab()), await nextOf(lab)]).toEqual(['', '']);
  });

  test("and says if the repositories couldn't be read", async () => {
    const lab = healthyLab();
    lab.fails = ({ path }) => (path.endsWith('/repositories') ? { status: 500, reason: 'broken' } : undefined);
    expect((await lab.ask('list_updates')).viewData.problems).toMatchObject([{ message: 'broken' }]);
  });
});
