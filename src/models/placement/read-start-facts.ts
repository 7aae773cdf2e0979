import { shortList } from '../../answer/units.ts';
import { fanOut } from '../../api/fan-out.ts';
import { attemptReading, capGaps, gather, NO_GAPS, NOT_ASKED, type Reading, unreadGaps, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type ClaimedDevice, claimedDevices } from '../../pve/guests/claimed-devices.ts';
import { type ConfigScan, readCurrentConfigs } from '../../pve/guests/config-scan.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { pciDevicesAt, readPciDevices } from '../../pve/hardware/read-hardware.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';
import { type MappingEntry, readMappings } from '../../pve/nodes/read-mappings.ts';
import { readZfsCaches } from '../../pve/nodes/read-zfs-caches.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { mergeStorages, readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { parseVolumes } from '../../pve/storage/read-storage-content.ts';
import { readCauses } from '../../pve/tasks/read-causes.ts';
import { withoutRefusedRequests } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { isNeeded } from './guest-dependencies.ts';
import { type StartFacts, shortMemory, type TakenDevice, volumesToStart } from './start-obstacles.ts';

/** Maximum number of running VMs to check for a PCI device conflict with this guest. */
const MAX_OTHER_VMS = 40;
type Configured = ConfigScan['configs'][number];

/**
 * Reads the data that could explain why a stopped guest can't start: the storages, the guest's disks and images, and the log of its
 * last start if that failed. If the guest needs PCI devices, also reads the node's devices, the mappings, and the configurations of
 * the VMs running on that node.
 *
 * Source: GET /storage, .../storage/{storage}/content (disks need VM.Config.Disk), .../tasks/{upid}/log, .../config.
 */
export async function readStartFacts(
  call: Call,
  guest: Guest,
  inventory: Inventory,
  config: GuestConfig,
  tasks: readonly Task[],
): Promise<Reading<StartFacts>> {
  const node = inventory.nodes.find((n) => n.node === guest.node);
  const last = withoutRefusedRequests(guest, tasks).find((task) => isTaskType(task, 'start', 'resume', 'ha-start'));
  const failed = last?.state === 'failed' ? last : undefined;
  const definitions = attemptReading(() => readStorageDefinitions(call));
  const { data, ...gaps } = await gather({
    defined: definitions,
    disks: readMissingDisks(call, guest, inventory, config),
    images: readMissingImages(call, inventory, [{ guest, config }]),
    taken: readOwnDevicesInUse(call, guest, inventory, config),
    caches: readZfsCaches(call, shortMemory({ guest, node }) === undefined ? [] : [guest.node]),
    causes: failed === undefined ? NOT_ASKED : readCauses(call, [failed], inventory.guests),
  });
  const { defined, disks, images, taken, caches, causes } = data;
  return withGaps(
    {
      guest,
      config,
      node,
      zfsCaches: caches,
      lost: [...disks, ...(images.get(guest.vmid) ?? [])],
      definitions: (await definitions).coverage === 'complete' ? defined : undefined,
      storages: mergeStorages(inventory, defined ?? []),
      taken,
      failure: failed === undefined ? undefined : { start: failed.start, why: causes?.get(failed.upid) ?? failed.status },
    },
    gaps,
  );
}

/** Finds a guest's own disks that are missing from their storages. */
async function readMissingDisks(call: Call, guest: Guest, inventory: Inventory, config: GuestConfig) {
  const { vmid } = guest;
  const needed = config.disks.filter(isNeeded);
  if (needed.length > 0 && !(await call.rights.has('VM.Config.Disk', `/vms/${vmid}`))) {
    const hidden = { what: "whether the guest's disks exist", privilege: 'VM.Config.Disk', path: `/vms/${vmid}` };
    return withGaps([], { ...NO_GAPS, hidden: [hidden] });
  }
  const own = needed.filter((disk) => volumeName(disk.volume).includes(`-${vmid}-`)).map((disk) => ({ guest, disk }));
  const { data, ...gaps } = await readMissing(call, inventory, own, {
    content: guest.type === 'qemu' ? 'images' : 'rootdir',
    vmid,
  });
  return withGaps(
    data.map(({ disk }) => disk),
    gaps,
  );
}

/** Finds the ISO images that are inserted but no longer on their storage, by vmid. Takes one request per storage. */
export async function readMissingImages(
  call: Call,
  inventory: Inventory,
  guests: readonly Configured[],
): Promise<Reading<ReadonlyMap<number, readonly GuestDisk[]>>> {
  // A storage doesn't list images in subdirectories, although a VM can use them.
  const inserted = guests.flatMap(({ guest, config }) =>
    volumesToStart(config).flatMap((disk) =>
      disk.kind === 'cdrom' && /:iso\/[^/]+$/.test(disk.volume) ? [{ guest, disk }] : [],
    ),
  );
  const { data, ...gaps } = await readMissing(call, inventory, inserted, { content: 'iso' });
  const byGuest = [...groupBy(data, ({ guest }) => guest.vmid)];
  return withGaps(new Map(byGuest.map(([vmid, lost]) => [vmid, lost.map(({ disk }) => disk)])), gaps);
}

interface UsedVolume {
  readonly guest: Guest;
  readonly disk: GuestDisk;
}

/** Returns the volumes that their storage doesn't list. Storages that aren't available or can't be read are skipped. */
async function readMissing(
  call: Call,
  inventory: Inventory,
  volumes: readonly UsedVolume[],
  query: { readonly content: string; readonly vmid?: number },
): Promise<Reading<readonly UsedVolume[]>> {
  const available = new Map(inventory.storages.flatMap((s) => (s.status === 'available' ? [[`${s.node}/${s.storage}`, s]] : [])));
  const placed = volumes.flatMap((volume) => {
    const row = available.get(`${volume.guest.node}/${volume.disk.storage}`);
    return row === undefined ? [] : [{ ...volume, row }];
  });
  const out = await fanOut(
    call,
    [...groupBy(placed, ({ row }) => (row.shared ? row.storage : row)).values()],
    ([{ row }]) => ({ node: row.node, storage: row.storage }),
    async (wanted) => {
      const { node, storage } = wanted[0].row;
      const { data } = await call.get('/nodes/{node}/storage/{storage}/content', { node, storage }, query);
      const listed = new Set(parseVolumes(data).map(({ volid }) => volumeName(volid)));
      return wanted.filter(({ disk }) => !listed.has(volumeName(disk.volume)));
    },
  );
  const unread = out.left.map(([{ row }]) => row.storage);
  const late = unreadGaps(unread.length > 0, `storage ${shortList(unread)} could not be read in time`);
  return withGaps(
    out.results.flatMap(({ data }) => data),
    out.gaps,
    late,
  );
}

async function readOwnDevicesInUse(call: Call, guest: Guest, inventory: Inventory, config: GuestConfig) {
  if (!claimedDevices(config).some(isExclusive)) return withGaps([]);
  const otherVms = inventory.guests.filter((g) => g.node === guest.node && g.type === 'qemu' && g !== guest && isActive(g));
  const { data: configs, ...gaps } = await readCurrentConfigs(call, otherVms.slice(0, MAX_OTHER_VMS));
  const taken = await readDevicesInUse(call, { guest, config }, configs);
  const why = `only ${MAX_OTHER_VMS} of ${otherVms.length} running VMs were checked for its PCI devices`;
  return withGaps(taken.data, taken, gaps, capGaps(otherVms.length > MAX_OTHER_VMS, 'the other VMs', why));
}

/**
 * Finds PCI devices that a guest needs but one of `others` is using. Ignores mediated devices, because guests can share the card.
 * Sends no request unless two guests of the node have such devices.
 */
export async function readDevicesInUse(
  call: Call,
  { guest, config }: Configured,
  others: readonly Configured[],
): Promise<Reading<readonly TakenDevice[]>> {
  const wanted = claimedDevices(config).filter(isExclusive);
  if (wanted.length === 0) return withGaps([]);
  const held = others
    .filter((other) => other.guest.node === guest.node && other.guest.vmid !== guest.vmid && isActive(other.guest))
    .flatMap((other) =>
      claimedDevices(other.config).flatMap((device) => (isExclusive(device) ? [{ device, by: other.guest }] : [])),
    );
  if (held.length === 0) return withGaps([]);
  const { data, ...gaps } = await gather({
    pci: attemptReading(async () => withGaps(await readPciDevices(call, guest.node))),
    mappings: attemptReading(() => readMappings(call)),
  });
  const entries = (data.mappings ?? []).filter((m) => m.node === guest.node);
  const addresses = (claim: ClaimedDevice) => addressesOf(claim, entries, data.pci ?? []);
  const taken = wanted.flatMap((device) => {
    const own = addresses(device);
    const holder = held.find((other) => addresses(other.device).some((address) => own.includes(address)));
    return holder === undefined ? [] : [{ device, by: holder.by }];
  });
  return withGaps(taken, gaps);
}

function isExclusive({ key, device }: ClaimedDevice): boolean {
  return key.startsWith('hostpci') && !/(?:^|,)mdev=/.test(device);
}

function addressesOf(
  { device, mapping }: ClaimedDevice,
  entries: readonly MappingEntry[],
  pci: Parameters<typeof pciDevicesAt>[1],
): readonly string[] {
  const paths =
    mapping === undefined ? [device.split(',')[0] ?? ''] : entries.flatMap((m) => (m.id === mapping ? (m.path ?? []) : []));
  // If a mapping lists several devices, the guest can use any free one, so no conflict is reported.
  return paths.length > 1 ? [] : paths.flatMap((path) => pciDevicesAt(path, pci).flatMap((found) => found.map((d) => d.address)));
}
