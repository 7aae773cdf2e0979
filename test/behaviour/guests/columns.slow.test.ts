import { setImmediate } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';
import { mergeAnswers } from '../../../src/answer/merge-clusters.ts';
import { resolveSections } from '../../../src/answer/sections.ts';
import { createCallContext } from '../../../src/api/call.ts';
import { ApiError } from '../../../src/api/errors.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { listGuests } from '../../../src/tools/guest-list/list-guests.ts';
import { clockShowing } from '../../support/clocks.ts';
import { openHarness } from '../../support/harness.ts';
import { cursorOf, linesOf, tableOf } from '../../support/read-answer.ts';
import { type StubAnswer, stubCall } from '../../support/stub-call.ts';

const h = await openHarness();
afterAll(() => h.close());

async function cellsOf(fields: readonly string[], vmid: number, options = {}) {
  const { text } = await h.call('list_guests', { fields, query: String(vmid) }, options);
  const row = tableOf(text).find((one) => one['vmid'] === String(vmid));
  return fields.map((field) => row?.[field]);
}

async function pathsOf(args: Record<string, unknown>) {
  const before = h.demo.requests.length;
  await h.as('auditor').call('list_guests', args);
  const paths = h.demo.requests.slice(before).map(({ path }) => /\/(?:qemu|lxc)\/\d+\/([^?]*)/.exec(path)?.[1]);
  return [...new Set(paths.flatMap((path) => path ?? []))].sort();
}

describe('fields=', () => {
  test.each([
    [100, ['os', 'agent', 'vlan', 'bridge'], ['Debian GNU/Linux 13 (trixie) (reported)', 'responding', '20', 'vmbr0']],
    [101, ['ip', 'os', 'agent'], ['unknown (no agent)', 'Linux (configured)', 'not set']],
    [113, ['ip', 'agent'], ['unknown (agent not responding)', 'not responding']],
    [105, ['ip', 'startup', 'cpu_type', 'last_backup'], ['not set', 'not set', 'kvm64 (default)', 'unknown']],
    [105, ['onboot', 'bios'], ['not set (default: 0)', 'not set (default: seabios)']],
    [104, ['clone_of'], ['103']],
    [205, ['ip', 'machine', 'agent'], ['10.20.0.60/24 (configured)', 'n/a', 'n/a']],
    [131, ['ip', 'onboot', 'storage', 'last_backup'], ['unknown', 'unknown', 'unknown', 'unknown']],
  ])('%i: %j', async (vmid, fields, cells) => {
    expect(await cellsOf(fields, vmid)).toEqual(cells);
  });

  test('a container whose configuration is hidden still reports its addresses', async () => {
    expect(await cellsOf(['ip', 'onboot'], 200)).toEqual([expect.stringContaining('192.0.2.20/24 (reported)'), 'unknown']);
  });

  test('takes the names that people guess, and answers under them', async () => {
    expect(await cellsOf(['MAC-Addresses', 'ram', 'start_on_boot', 'description'], 100)).toEqual(
      await cellsOf(['mac', 'memory', 'onboot', 'notes'], 100),
    );
  });

  test('reads only what the columns need', async () => {
    expect(await pathsOf({ fields: ['vmid', 'ram'] })).toEqual([]);
    expect(await pathsOf({ fields: ['mac', 'cpu_type', 'storage', 'clone_of', 'onboot'] })).toEqual(['config']);
    expect(await pathsOf({ fields: ['os', 'agent'] })).toEqual(['agent/get-osinfo', 'config']);
    expect(await pathsOf({ fields: ['firewall'] })).toEqual(['config', 'firewall/options']);
    expect(await pathsOf({ list: 'nics' })).toEqual(['config']);
  });

  test('an unknown name gets the nearest ones, before any guest is read', async () => {
    const { text, isError } = await h.call('list_guests', { fields: ['ip', 'onbot'] });
    expect([isError, text]).toEqual([true, expect.stringContaining('Did you mean onboot?')]);
    expect(await pathsOf({ fields: ['ip', 'constructor'] })).toEqual([]);
  });

  test('the cursor alone continues with the same columns', async () => {
    const cursor = cursorOf((await h.call('list_guests', { fields: ['vmid', 'onboot'], limit: 2 })).text);
    expect(Object.keys(tableOf((await h.call('list_guests', { cursor })).text)[0] ?? {})).toEqual(['vmid', 'onboot']);
  });

  test.each([
    [true, 'unknown'],
    [false, 'none found'],
  ])('a guest has no backup only if all lists show none (a dead storage: %s)', async (hasDead, cell) => {
    const lab = await openHarness({ role: 'full' });
    const { world } = lab.demo;
    Object.assign(world, { storages: world.storages.filter(({ storage }) => hasDead || storage !== 'pbs-offsite') });
    const { text } = await lab.call('list_guests', { fields: ['vmid', 'last_backup'], query: '105' });
    await lab.close();
    expect(tableOf(text)).toContainEqual(expect.objectContaining({ vmid: '105', last_backup: cell }));
  });

  test('a secret stays hidden', async () => {
    expect(await cellsOf(['cipassword'], 100)).toEqual(['[redacted]']);
    expect((await h.call('list_guests', { fields: ['digest'] })).errorKind).toBe('bad-argument');
  });

  test('the backups are those of check_backup_coverage, and only for a caller who has it', async () => {
    const judged = tableOf((await h.call('check_backup_coverage', { fields: ['vmid', 'state', 'last_backup'] })).text);
    const listed = tableOf((await h.call('list_guests', { fields: ['vmid', 'backup_state', 'last_backup'] })).text);
    expect(judged.length).toBeGreaterThan(20);
    for (const { vmid, state, last_backup: time } of judged)
      expect(listed).toContainEqual({
        vmid,
        backup_state: state,
        last_backup: time || expect.stringMatching(/^(?:none|unknown)/),
      });
    const missing = { names: new Set(['check_backup_coverage']), everywhere: false, settings: new Map(), scopes: new Map() };
    expect(await cellsOf(['last_backup'], 100, { missing })).toEqual(['unknown']);
  });

  test('settings are columns for several clusters too', async () => {
    const fields = ['onboot'];
    const answer = await listGuests.prepare({ fields }).run(createCallContext([h.session]), { after: undefined, asked: 0 });
    const merged = mergeAnswers(listGuests.output, [{ cluster: 'a', answer }]);
    const [section] = resolveSections(merged.output ?? {}, merged, { fields });
    expect(section?.form === 'table' && section.columns.map(([name]) => name)).toEqual(['cluster', 'vmid', 'name', 'onboot']);
  });
});

/** Twelve running VMs on one node, whose names sort against their vmids. Each configuration takes `ms` on the call's clock. */
function smallCluster(ms: number, agent: StubAnswer = () => ({ result: [] }), config = {}) {
  const vmids = Array.from({ length: 12 }, (_, index) => 100 + index);
  const guests = vmids.map((vmid) => ({ type: 'qemu', vmid, name: `vm${999 - vmid}`, node: 'n1', status: 'running' }));
  const resources = [{ type: 'node', node: 'n1', status: 'online' }, ...guests];
  let [clock, started] = [0, 0];
  const { session } = stubCall(async (path, params, query) => {
    if (path === '/cluster/resources') return resources;
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: { 'VM.Audit': 1, 'VM.GuestAgent.Audit': 1 } };
    if (path.includes('/agent/')) return agent(path, params, query);
    if (path.endsWith('/sdn/zones')) return [{ zone: 'site', type: 'vlan' }];
    if (path.endsWith('/sdn/vnets')) return [{ vnet: 'office', zone: 'site', tag: 20 }];
    if (!path.endsWith('/config')) return [];
    await setImmediate();
    if (clock - started > 18_000) return new ApiError('timeout', 'late');
    clock += ms;
    return {
      agent: 1,
      onboot: 1,
      scsi0: 'a:one,size=1G',
      scsi1: 'a:two,size=2G',
      net0: 'virtio=BC:24:11:00:00:01,bridge=office',
      ...config,
    };
  });
  return (args: Record<string, unknown>) => {
    started = clock;
    return runTool(listGuests, args, { ...session, clock: clockShowing(() => clock) }, { form: 'text', maxChars: 9_000 });
  };
}

describe('limits', () => {
  test.each([
    [{ fields: ['name', 'onboot'], sort: 'name' }, 12],
    [{ fields: ['name', 'onboot'], limit: 5 }, 12],
    [{ fields: ['vmid', 'key'], list: 'disks' }, 24],
    [{ fields: ['vmid', 'key'], list: 'disks', limit: 3 }, 24],
  ])('a call that runs out of time continues without a gap: %j', async (args, count) => {
    const ask = smallCluster(4_000);
    const pages = [(await ask(args)).text];
    for (let cursor = cursorOf(pages[0] ?? ''); cursor !== undefined; cursor = cursorOf(pages.at(-1) ?? ''))
      pages.push((await ask({ ...args, cursor })).text);
    const rows = pages.flatMap((page) => tableOf(page, page.includes('## disks') ? 'disks' : undefined));
    expect([rows.length, new Set(rows.map((row) => JSON.stringify(row))).size]).toEqual([count, count]);
    expect(rows.filter((row) => row['onboot'] === 'unknown')).toEqual([]);
    if (!('limit' in args)) expect(linesOf(pages[0] ?? '', 'Note')[1]).toContain('5 of 12 guests read');
  });

  test("after a silent agent, a node's agents are asked one at a time, and each only once", async () => {
    let waiting = 0;
    const atOnce: number[] = [];
    const ask = smallCluster(0, async () => {
      waiting += 1;
      atOnce.push(waiting);
      for (let turn = 0; turn < 5; turn += 1) await setImmediate();
      waiting -= 1;
      return new ApiError('timeout', 'QEMU guest agent is not running', { status: 500 });
    });
    await ask({ fields: ['ip', 'os', 'agent'] });
    expect(atOnce).toEqual([1, 2, ...Array(10).fill(1)]);
  });
});

test('a total size is blank if a disk has no size', async () => {
  const sizeWith = async (config: object) =>
    tableOf((await smallCluster(0, undefined, config)({ fields: ['vmid', 'disk_size'] })).text)[0]?.['configured_size'] ?? '';
  expect([await sizeWith({}), await sizeWith({ scsi2: '/dev/sdb' })]).toEqual(['3 GiB', '']);
});

describe('list=', () => {
  test('the disks are those of get_guest_config, and the totals add them up', async () => {
    const { structured } = await h.call('list_guests', { list: 'disks' }, { form: 'structured', maxChars: 90_000 });
    const { disks, storages } = JSON.parse(JSON.stringify(structured));
    const own = await h.call('get_guest_config', { vmid: 101 }, { form: 'structured' });
    const drives = JSON.parse(own.text).disks.filter(({ volume }) => volume !== 'none');
    expect(disks.filter(({ vmid }) => vmid === 101)).toMatchObject(drives);
    const [{ storage, node, size_bytes: total }] = storages;
    const there = disks.filter((disk) => disk.storage === storage && (node ?? disk.node) === disk.node && disk.kind !== 'cdrom');
    expect(there.reduce((sum, { size_bytes: size = 0, kind }) => sum + (kind === 'cloud-init' ? 0 : size), 0)).toBe(total);
  });

  test('the totals say how many guests they lack', async () => {
    const { text } = await smallCluster(4_000)({ list: 'disks' });
    expect(linesOf(text, 'Coverage').join()).toContain('lack the disks of 7 guests');
  });

  test.each([{}, { list: 'nics' }])("a card on a VNet has the VNet's VLAN: %j", async (args) => {
    const { text } = await smallCluster(0)({ ...args, fields: ['vmid', 'vlan'], limit: 1 });
    expect(tableOf(text)).toEqual([{ vmid: '100', nic: 'list' in args ? 'net0' : undefined, vlan: '20' }]);
  });

  test.each([
    ['', 'connected'],
    [',link_down=1', 'disconnected'],
  ])('a card with "%s" is %s', async (option, link) => {
    const { text } = await smallCluster(0, undefined, { net0: `virtio=BC:24:11:00:00:01,bridge=vmbr0${option}` })({
      list: 'nics',
    });
    expect(tableOf(text)[0]).toMatchObject({ nic: 'net0', link });
  });

  test("passthrough=true lists a node's disks, with or without list=disks", async () => {
    const { text } = await smallCluster(0, undefined, { scsi2: '/dev/sdb' })({ list: 'disks', passthrough: true });
    expect(tableOf(text)[0]).toMatchObject({ vmid: '100', devices: 'scsi2: /dev/sdb' });
  });

  test('storage= selects disks, and sort=disk puts the largest first', async () => {
    const args = { storage: 'local-lvm', sort: 'disk', fields: ['storage', 'size', 'discard'] };
    const { disks } = JSON.parse((await h.call('list_guests', args, { form: 'structured' })).text);
    const sizes = disks.map(({ size_bytes: size = 0 }) => size);
    expect(new Set(disks.map(({ storage }) => storage))).toEqual(new Set(['local-lvm']));
    expect(sizes).toEqual(sizes.toSorted((a, b) => b - a));
    expect(disks.map(({ discard }) => discard)).toContain('not set');
    expect((await h.call('list_guests', { storage: 'local-lvn' })).errorKind).toBe('not-found');
  });

  test('a network card has its own addresses', async () => {
    const { text } = await h.call('list_guests', { list: 'nics', query: '204', fields: ['nic', 'tag', 'ip'] });
    expect(tableOf(text)).toEqual([
      { vmid: '204', name: 'docker-host', nic: 'net0', tag: '30', ip: '198.51.100.33/24 (reported)' },
      { vmid: '204', name: 'docker-host', nic: 'net1', tag: '', ip: '10.30.0.14/24 (reported)' },
    ]);
  });

  test.each([
    { list: 'nics', sort: 'name' },
    { list: 'nics', storage: 'local' },
    { storage: 'local', passthrough: true },
  ])('refuses what it would ignore: %j', async (args) =>
    expect((await h.call('list_guests', args)).errorKind).toBe('bad-argument'),
  );
});
