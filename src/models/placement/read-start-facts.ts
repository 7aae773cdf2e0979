/**
 * Reads what could explain why a stopped guest can't start. `start-obstacles.ts` puts it into words:
 *
 *     fact             what is read                             the reason that it can give
 *     missingVolumes   the storages' lists of disks and ISOs    ide2 local:iso/gone.iso does not exist
 *     devicesInUse     the running VMs' PCI devices             hostpci0 (01:00) is in use by 101
 *     failure          the log of the last start                its last start failed 24 min ago: …
 *
 * A *volume* is a disk or an image on a storage. A *mapping* is a cluster-wide name for a host device, with an entry for each
 * node that has it. Each reader returns its data with its *gaps*: what is missing, and why.
 */

import { shortList } from '../../answer/units.ts';
import { attemptReading } from '../../api/attempt.ts';
import { fanOut } from '../../api/fan-out.ts';
import { capGaps, hiddenDetailGaps, unreadGaps } from '../../api/make-gaps.ts';
import { coverageOf, gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type ClaimedDevice, claimedDevices, hostAddressOf } from '../../pve/guests/claimed-devices.ts';
import { type ConfigScan, readCurrentConfigs } from '../../pve/guests/config-scan.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { pciDevicesAt, readPciDevices } from '../../pve/hardware/read-hardware.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { type MappingEntry, readMappings } from '../../pve/nodes/read-mappings.ts';
import { readZfsCaches } from '../../pve/nodes/read-zfs-caches.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { mergeStorages, readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { parseVolumes } from '../../pve/storage/read-storage-content.ts';
import { readCauses } from '../../pve/tasks/read-causes.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { isEssentialDisk } from './guest-dependencies.ts';
import { findFailedLastStart } from './read-failed-starts.ts';
import { freeMemoryIfShort, type StartFacts, type TakenDevice } from './start-obstacles.ts';

/** Maximum number of running VMs to check for a PCI device conflict with this guest. */
const MAX_OTHER_VMS = 40;
type ConfiguredGuest = ConfigScan['configs'][number];

/**
 * Reads the data that could explain why a stopped guest can't start: the storages, the guest's disks and images, and the log of
 * its last start if that failed. If the guest needs PCI devices, also reads the node's devices, the mappings, and the
 * configurations of the VMs running on that node.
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
  const node = inventory.nodes.find((entry) => entry.node === guest.node);
  const failedStart = findFailedLastStart(guest, tasks);
  const definitionsRead = attemptReading(() => readStorageDefinitions(call));
  // The node's ZFS cache counts as free memory, so it is read only if memory seems short without it.
  const seemsShortOfMemory = freeMemoryIfShort({ guest, node }) !== undefined;
  const { data, ...gaps } = await gather({
    definitions: definitionsRead,
    missingDisks: readMissingDisks(call, guest, inventory, config),
    missingImages: readMissingImages(call, inventory, listInsertedImages([{ guest, config }])),
    devicesInUse: readOwnDevicesInUse(call, guest, inventory, config),
    caches: readZfsCaches(call, seemsShortOfMemory ? [guest.node] : []),
    causes: failedStart === undefined ? NOT_ASKED : readCauses(call, [failedStart], inventory.guests),
  });
  const { definitions, missingDisks, missingImages, devicesInUse, caches, causes } = data;
  // `gather` has merged the gaps of all reads. Only this read's own gaps show whether the list of storages is complete.
  const areAllStoragesListed = coverageOf(await definitionsRead) === 'complete';
  // If the log wasn't read or shows no cause, the task's status stands in for it.
  const failure = failedStart && { start: failedStart.start, why: causes?.get(failedStart.upid) ?? failedStart.status };
  return withGaps(
    {
      guest,
      config,
      node,
      zfsCaches: caches,
      missingVolumes: [...missingDisks, ...(missingImages.lostImages.get(guest.vmid) ?? [])],
      definitions: areAllStoragesListed ? definitions : undefined,
      storages: mergeStorages(inventory, definitions ?? []),
      devicesInUse,
      failure,
    },
    gaps,
  );
}

/** Finds a guest's own disks that are missing from their storages. */
async function readMissingDisks(call: Call, guest: Guest, inventory: Inventory, config: GuestConfig) {
  const { vmid } = guest;
  const essentialDisks = config.disks.filter(isEssentialDisk);
  if (essentialDisks.length > 0 && !(await call.rights.has('VM.Config.Disk', `/vms/${vmid}`))) {
    const hidden = { what: "whether the guest's disks exist", privilege: 'VM.Config.Disk', path: `/vms/${vmid}` };
    return withGaps([], hiddenDetailGaps([hidden]));
  }
  // The storage is asked only for this guest's volumes, so only those named after it, such as `vm-100-disk-0`, can be checked.
  const ownDisks = essentialDisks
    .filter((disk) => volumeName(disk.volume).includes(`-${vmid}-`))
    .map((disk) => ({ guest, disk }));
  const { data, ...gaps } = await readMissingVolumes(call, inventory, ownDisks, {
    content: guest.type === 'qemu' ? 'images' : 'rootdir',
    vmid,
  });
  return withGaps(
    data.missing.map(({ disk }) => disk),
    gaps,
  );
}

/** Lists the inserted ISO images, except those in subdirectories: a storage doesn't list them, although a VM can use them. */
export function listInsertedImages(guests: readonly ConfiguredGuest[]): readonly UsedVolume[] {
  return guests.flatMap(({ guest, config }) =>
    config.disks.flatMap((disk) => (disk.kind === 'cdrom' && /:iso\/[^/]+$/.test(disk.volume) ? [{ guest, disk }] : [])),
  );
}

/** Finds the ISO images that are no longer on their storage, by vmid. Takes one request per storage. */
export async function readMissingImages(
  call: Call,
  inventory: Inventory,
  images: readonly UsedVolume[],
): Promise<Reading<{ lostImages: ReadonlyMap<number, readonly GuestDisk[]>; uncheckedImages: ReadonlySet<string> }>> {
  const { data, ...gaps } = await readMissingVolumes(call, inventory, images, { content: 'iso' });
  const byGuest = [...groupBy(data.missing, ({ guest }) => guest.vmid)];
  const lostImages = new Map(byGuest.map(([vmid, missingImages]) => [vmid, missingImages.map(({ disk }) => disk)]));
  return withGaps({ lostImages, uncheckedImages: new Set(data.unchecked.map(({ disk }) => disk.volume)) }, gaps);
}

interface UsedVolume {
  readonly guest: Guest;
  readonly disk: GuestDisk;
}

/**
 * Looks for the volumes in their storages' lists. Returns those that aren't listed as `missing`, and those whose list couldn't be
 * read as `unchecked`. A volume on an unavailable storage is in neither.
 */
async function readMissingVolumes(
  call: Call,
  inventory: Inventory,
  volumes: readonly UsedVolume[],
  query: { readonly content: string; readonly vmid?: number },
): Promise<Reading<Record<'missing' | 'unchecked', readonly UsedVolume[]>>> {
  // The inventory has a row for each storage on each node.
  const availableRows = inventory.storages.filter(({ status }) => status === 'available');
  const rowByNodeAndStorage = new Map(availableRows.map((row) => [`${row.node}/${row.storage}`, row]));
  const checkableVolumes = volumes.flatMap((volume) => {
    const row = rowByNodeAndStorage.get(`${volume.guest.node}/${volume.disk.storage}`);
    return row === undefined ? [] : [{ ...volume, row }];
  });
  // Each group takes one request: a shared storage is listed once, and a local one once per node.
  const volumeGroups = groupBy(checkableVolumes, ({ row }) => (row.shared ? row.storage : `${row.node}/${row.storage}`));
  const listings = await fanOut(
    call,
    [...volumeGroups.values()],
    ([{ row }]) => ({ node: row.node, storage: row.storage }),
    async (group) => {
      const { node, storage } = group[0].row;
      const { data } = await call.get('/nodes/{node}/storage/{storage}/content', { node, storage }, query);
      const listedNames = new Set(parseVolumes(data).map(({ volid }) => volumeName(volid)));
      return group.filter(({ disk }) => !listedNames.has(volumeName(disk.volume)));
    },
  );
  const { results, left: groupsWithoutTime } = listings;
  const unreadStorages = groupsWithoutTime.map(([{ row }]) => row.storage);
  const timeoutGaps = unreadGaps(unreadStorages.length > 0, `storage ${shortList(unreadStorages)} could not be read in time`);
  const missing = results.flatMap(({ data: unlistedVolumes }) => unlistedVolumes);
  const checked = new Set(results.flatMap(({ item: group }) => group));
  const unchecked = checkableVolumes.filter((volume) => !checked.has(volume));
  return withGaps({ missing, unchecked }, listings.gaps, timeoutGaps);
}

/** Reads the configurations of the node's other running VMs, and finds this guest's PCI devices that they hold. */
async function readOwnDevicesInUse(call: Call, guest: Guest, inventory: Inventory, config: GuestConfig) {
  if (!claimedDevices(config).some(isExclusive)) return withGaps([]);
  const otherVms = inventory.guests.filter(
    (other) => other.node === guest.node && other.type === 'qemu' && other.vmid !== guest.vmid && isActive(other),
  );
  const { data: configs, ...gaps } = await readCurrentConfigs(call, otherVms.slice(0, MAX_OTHER_VMS));
  const taken = await readDevicesInUse(call, { guest, config }, configs);
  const why = `only ${MAX_OTHER_VMS} of ${otherVms.length} running VMs were checked for its PCI devices`;
  return withGaps(taken.data, taken, gaps, capGaps(otherVms.length > MAX_OTHER_VMS, 'the other VMs', why));
}

/**
 * Finds PCI devices that a guest needs but one of `others` is using. Ignores mediated devices (vGPUs and the like), because
 * guests can share the card. Sends no request unless two guests of the node have such devices.
 */
export async function readDevicesInUse(
  call: Call,
  { guest, config }: ConfiguredGuest,
  others: readonly ConfiguredGuest[],
): Promise<Reading<readonly TakenDevice[]>> {
  const neededDevices = claimedDevices(config).filter(isExclusive);
  if (neededDevices.length === 0) return withGaps([]);
  const heldDevices = others
    .filter((other) => other.guest.node === guest.node && other.guest.vmid !== guest.vmid && isActive(other.guest))
    .flatMap((other) =>
      claimedDevices(other.config).flatMap((device) => (isExclusive(device) ? [{ device, by: other.guest }] : [])),
    );
  if (heldDevices.length === 0) return withGaps([]);
  const { data, ...gaps } = await gather({
    pci: attemptReading(async () => withGaps(await readPciDevices(call, guest.node))),
    mappings: attemptReading(() => readMappings(call)),
  });
  const nodeMappings = (data.mappings ?? []).filter((entry) => entry.node === guest.node);
  const addresses = (device: ClaimedDevice) => addressesOf(device, nodeMappings, data.pci ?? []);
  const taken = neededDevices.flatMap((device) => {
    const neededAddresses = addresses(device);
    const holder = heldDevices.find((other) => addresses(other.device).some((address) => neededAddresses.includes(address)));
    return holder === undefined ? [] : [{ device, by: holder.by }];
  });
  return withGaps(taken, gaps);
}

/** Whether only one guest can use the device at a time: a PCI device that isn't mediated. */
function isExclusive({ key, device }: ClaimedDevice): boolean {
  return key.startsWith('hostpci') && !/(?:^|,)mdev=/.test(device);
}

/** Returns the PCI addresses that a guest's device takes, directly or through a mapping. */
function addressesOf(
  device: ClaimedDevice,
  nodeMappings: readonly MappingEntry[],
  nodePciDevices: Parameters<typeof pciDevicesAt>[1],
): readonly string[] {
  const { mapping } = device;
  const mappedPaths = nodeMappings.filter(({ id }) => id === mapping).flatMap(({ path }) => path ?? []);
  const paths = mapping === undefined ? [hostAddressOf(device)] : mappedPaths;
  // If a mapping lists several devices, the guest can use any free one, so no conflict is reported.
  if (paths.length > 1) return [];
  // A path such as `01:00` stands for all the functions of that card: `0000:01:00.0`, `0000:01:00.1` and so on.
  return paths.flatMap((path) => pciDevicesAt(path, nodePciDevices).flat()).map(({ address }) => address);
}
