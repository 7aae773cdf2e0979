import type { DemoWorld } from 'fake-proxmox/world/types.ts';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { NOW } from '../../../test/support/home-lab.ts';
import { VolumeLab } from '../../../test/support/volume-lab.ts';
import { DAY } from '../../util/time/durations.ts';

const STRUCTURED = { form: 'structured', maxChars: 400_000 } as const;

/** The ways in which a VM can use an ISO image. Each changes the simulated guest, and `nothing` leaves the image unused. */
const USES = {
  nothing: () => undefined,
  drive: ({ config }, key, volid) => Object.assign(config, { [key]: `${volid},media=cdrom` }),
  pending: ({ changes }, key, volid) => changes.set(key, { pending: `${volid},media=cdrom` }),
  snapshot: ({ snapshots }, key, volid) => snapshots.push({ name: key, snaptime: 1, config: { [key]: `${volid},media=cdrom` } }),
};
const planted = fc.record({
  kind: fc.constantFrom(...Object.keys(USES), 'unused disk', 'orphan'),
  guest: fc.nat(),
  node: fc.nat(),
  isShared: fc.boolean(),
});

/** Adds the volumes to the world, and returns those that nothing uses, as `volid node`. */
function plant(world: DemoWorld, plans): string[] {
  const vms = [...world.guests.values()].filter(({ type, template, lock }) => type === 'qemu' && !template && !lock);
  const nodes = world.nodes.filter(({ online }) => online);
  const added = [];
  const unused = plans.flatMap(({ kind, isShared, ...picks }, at) => {
    const guest = vms[picks.guest % vms.length];
    const content = kind in USES ? 'iso' : 'images';
    const { storage } = world.storages.find(
      (one) => Boolean(one.shared) === isShared && one.content.includes(content) && !one.nodes && one.use(guest.node).active,
    );
    // An image of a local storage can lie on another node than that of the guest which names it.
    const node = isShared ? undefined : content === 'iso' ? nodes[picks.node % nodes.length].node : guest.node;
    const volid = content === 'iso' ? `${storage}:iso/planted-${at}.iso` : `${storage}:vm-${guest.vmid}-disk-${50 + at}`;
    // The simulator lists a disk by itself once a configuration names it.
    if (kind === 'unused disk') Object.assign(guest.detail.config, { [`unused${50 + at}`]: volid });
    else
      added.push({
        volid,
        storage,
        node,
        content,
        format: 'raw',
        size: 1 + at,
        ctime: 1,
        vmid: kind === 'orphan' ? guest.vmid : undefined,
      });
    USES[kind]?.(guest.detail, `scsi${10 + at}`, volid);
    const isReached = isShared || node === guest.node || guest.hastate !== undefined;
    return content === 'iso' && kind !== 'nothing' && isReached ? [] : `${volid} ${node}`;
  });
  const volumes = world.volumes.bind(world);
  world.volumes = (storage, node) => [
    ...volumes(storage, node),
    ...added.filter((one) => one.storage === storage && (one.node ?? node) === node),
  ];
  return unused;
}

test('on generated clusters, exactly the volumes that nothing uses are listed', async () => {
  const listedWith = async (plans) => {
    const h = await openHarness({ role: 'full', nodes: 3, guests: 12 });
    const truth = plant(worldOf(h.demo), plans);
    const { structured } = await h.call('list_storage_content', { unused: true }, STRUCTURED);
    await h.close();
    // Whatever else the simulator has lying about, nothing that is listed is in a drive or is a living guest's backup.
    const { guests } = worldOf(h.demo);
    for (const { volid, node, content, vmid } of structured.volumes) {
      const near = [...guests.values()].filter((one) => (node ?? one.node) === one.node);
      const settings = near.flatMap(({ detail }) => Object.entries(detail.config));
      expect(settings.filter(([key, value]) => !key.startsWith('unused') && String(value).split(',')[0] === volid)).toEqual([]);
      if (content === 'backup') expect(guests.has(vmid), volid).toBe(false);
    }
    return { truth, listed: structured.volumes.map(({ volid, node }) => `${volid} ${node ?? undefined}`) };
  };
  const { listed: usual } = await listedWith([]);
  await fc.assert(
    fc.asyncProperty(fc.array(planted, { minLength: 4, maxLength: 12 }), async (plans) => {
      const { truth, listed } = await listedWith(plans);
      expect(listed.toSorted()).toEqual([...usual, ...truth].toSorted());
    }),
    { numRuns: 20, endOnFailure: true },
  );
});

const OLD = { ctime: NOW - 400 * DAY };
const NEW = { ctime: NOW - DAY };
const backup = (storage, type, vmid, day) => `${storage}:backup/vzdump-${type}-${vmid}-2025_01_0${day}-02_00_00.vma.zst`;
const file = (storage, vmid) => `${storage}:${vmid}/vm-${vmid}-disk-1.qcow2`;
const disk = (vmid) => `tank:vm-${vmid}-disk-1`;

/** Each situation has a VMID of its own. It may add a guest, and returns its volumes, each with what must become of it. */
const SITUATIONS = {
  'a guest was removed long ago': (_, vmid, on) => [
    [backup(on, 'qemu', vmid, 1), OLD, 'listed'],
    [file(on, vmid), OLD, 'listed'],
  ],
  'another host saves its VM': (_, vmid, on) => [
    [backup('nas', 'qemu', vmid, 2), NEW, 'apart'],
    [backup(on, 'qemu', vmid, 1), OLD, 'apart'],
    [file(on, vmid), OLD, 'apart'],
  ],
  'another host runs its VM': (_, vmid, on) => [
    [file('nas', vmid), NEW, 'apart'],
    [backup(on, 'qemu', vmid, 1), OLD, 'apart'],
  ],
  'a clone failed yesterday': (_, vmid) => [[disk(vmid), NEW, 'listed']],
  'a VM was rebuilt'(lab, vmid, on) {
    lab.addGuest(vmid, { config: { meta: `ctime=${NOW - 2 * DAY}` } });
    lab.addTask('qmcreate', vmid, 2 * DAY);
    return [[backup(on, 'qemu', vmid, 1), OLD, 'apart']];
  },
  'a folder has two names'(lab, vmid) {
    lab.addGuest(vmid, { config: { scsi1: file('nas', vmid) } });
    return [
      [file('nas', vmid), OLD, 'used'],
      [file('local', vmid), OLD, 'apart'],
    ];
  },
  'a move kept its source'(lab, vmid) {
    lab.addGuest(vmid, { config: { scsi1: file('nas', vmid), unused0: file('local', vmid) } });
    return [
      [file('nas', vmid), NEW, 'used'],
      [file('local', vmid), OLD, 'listed'],
    ];
  },
  'a move is running'(lab, vmid) {
    lab.addGuest(vmid);
    lab.addTask('qmmove', vmid, 60, 'running');
    return [[disk(vmid), NEW, 'apart']];
  },
  'a guest was made from files': (_, vmid, on) => [
    [`${on}:vztmpl/${vmid}.tar.zst`, OLD, 'listed'],
    [`${on}:import/${vmid}.ova`, NEW, 'listed'],
  ],
  'an ESXi host has a VM': (_, vmid) => [[`nas-esxi:import/${vmid}.vmx`, OLD, 'used']],
};

test('in generated situations, each volume is listed, counted apart or in use, whatever the filter', async () => {
  const situation = fc.tuple(fc.constantFrom(...Object.keys(SITUATIONS)), fc.constantFrom('nas', 'local'));
  const filter = fc.record(
    { storage: fc.constantFrom('nas', 'local', 'tank'), content: fc.constantFrom('images', 'backup', 'import') },
    { requiredKeys: [] },
  );
  await fc.assert(
    fc.asyncProperty(fc.array(situation, { minLength: 3, maxLength: 10 }), filter, async (situations, args) => {
      const lab = new VolumeLab();
      lab.storages.push({ storage: 'nas-esxi', type: 'esxi', shared: 1, content: 'import', total: 0, used: 0 });
      const planned = situations.flatMap(([name, storage], at) => SITUATIONS[name](lab, 300 + at, storage));
      for (const [volid, row] of planned) lab.addVolume(volid, row);
      const isAsked = ({ volid, content }) => volid.startsWith(args.storage ?? '') && content === (args.content ?? content);
      const expected = (fate) =>
        planned.filter(([, , own], at) => own === fate && isAsked(lab.volumes[at])).map(([volid]) => volid);
      const { volumes, users_unknown = [] } = await lab.list({ unused: true, ...args });
      expect(volumes.map(({ volid }) => volid).sort()).toEqual(expected('listed').sort());
      expect(users_unknown.reduce((sum, row) => sum + (row.reason ? row.volumes : 0), 0)).toBe(expected('apart').length);
    }),
    { numRuns: 100, endOnFailure: true },
  );
});

/** The last guest has `used.iso` in its drive. Each request takes 40 ms, so that one call can't read all guests. */
function largeLab(guestCount: number) {
  const lab = new VolumeLab();
  for (let at = 0; at < guestCount; at++) lab.addGuest(100 + at, { row: { node: lab.nodes[at % 2] } });
  lab.guests.at(-1).config.ide2 = 'nas:iso/used.iso,media=cdrom';
  lab.guestOf = ({ path }) => lab.guests[Number(/\/(?:qemu|lxc)\/(\d+)\//.exec(path)?.[1]) - 100];
  for (const volid of ['nas:iso/used.iso', 'nas:iso/spare.iso', 'tank:vm-100-disk-1']) lab.addVolume(volid);
  lab.takes = () => 40;
  return lab;
}

test('on 5,000 guests, each page comes in time, and the cursor leads to the whole list', async () => {
  const lab = largeLab(5_000);
  const server = lab.serve();
  const pages = [await server.ask('list_storage_content', { unused: true }, STRUCTURED)];
  // A disk that is attached between two pages must not pass for an orphan.
  lab.guests[0].config.scsi1 = 'tank:vm-100-disk-1';
  while (pages.at(-1).structured.cursor && pages.length < 9)
    pages.push(await server.ask('list_storage_content', { cursor: pages.at(-1).structured.cursor }, STRUCTURED));
  await server.close();
  expect(pages.length).toBeGreaterThan(1);
  expect(Math.max(...pages.map(({ ms }) => ms))).toBeLessThanOrEqual(20_000);
  expect(pages.flatMap(({ structured }) => structured.volumes.map(({ volid }) => volid))).toEqual(['nas:iso/spare.iso']);
  expect(pages.at(-1).structured).toMatchObject({ coverage: 'complete' });
});

test("on a large cluster, a container's second request is sent only for a disk that it could still have mounted", async () => {
  const lab = largeLab(400);
  const volid = 'tank:vm-900-disk-0';
  lab.addGuest(500, { type: 'lxc', config: { mp0: `${volid},mp=/data` }, pending: { mp0: null } });
  const paths = [];
  lab.fails = ({ path }) => void paths.push(path);
  const listed = async () => (await lab.list({ unused: true, content: 'images' })).volumes.map((row) => row.volid);
  expect(await listed()).toEqual(['tank:vm-100-disk-1']);
  expect(paths.filter((path) => path.includes('/lxc/500/'))).toHaveLength(1);
  lab.addVolume(volid);
  expect(await listed()).toEqual(['tank:vm-100-disk-1']);
});

test.each([
  [true, false],
  [false, true],
])('a token that lists disks (%s) reads guests before the storages are listed: %s', async (listsDisks, isEarly) => {
  const lab = largeLab(200);
  if (!listsDisks) lab.privileges.splice(-2);
  const paths = [];
  lab.fails = ({ path }) => void paths.push(path);
  await lab.list({ unused: true });
  expect(paths.findIndex((path) => path.endsWith('/pending')) < paths.findLastIndex((path) => path.endsWith('/content'))).toBe(
    isEarly,
  );
});

test('without a server that keeps what it has read, paging ends with the volumes counted apart', async () => {
  const lab = largeLab(200);
  lab.takes = ({ path }) => (path.includes('/qemu/') ? 1_000 : 0);
  const first = await lab.list({ unused: true, storage: 'nas' });
  const second = await lab.list({ cursor: first.cursor });
  expect([first.volumes, second.volumes, second.cursor]).toEqual([[], [], undefined]);
  expect(second).toMatchObject({ coverage: 'partial', users_unknown: [{ volumes: 2 }] });
});
