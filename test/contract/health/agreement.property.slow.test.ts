/** What a detail tool can see, check_health knows: both judge the same random guests and storages, and must agree. */
import { buildStorage } from 'fake-proxmox/world/storages-data.ts';
import { GIB } from 'fake-proxmox/world/units.ts';
import fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { z } from 'zod';
import { HEALTH_THRESHOLDS } from '../../../src/config/health-thresholds.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

const Rows = z.array(z.record(z.string(), z.unknown())).default([]);
const RUNS = { seed: 1, numRuns: 15 };
const VMID = 100;
const START_CHECKS = ['G24', 'G29', 'G30'];

const open = () => openHarness({ nodes: 1, guests: 1, frozenClock: true, role: 'full' });
let h: Harness;
beforeEach(async () => {
  h = await open();
});
afterEach(() => h.close());

async function ask(tool: string, args: Record<string, unknown>) {
  const { structured, text } = await h.call(tool, args, { form: 'structured', maxChars: 40_000 });
  if (structured === undefined) throw new Error(text);
  return { summary: String(structured['summary']), rows: (section: string) => Rows.parse(structured[section]) };
}

/** Returns the findings of these checks that are more than information. */
async function troubles(...check: string[]) {
  return (await ask('check_health', { check, severity: 'warning', fields: ['id', 'names'] })).rows('findings');
}

/** Gives the only guest this configuration, a backup job and a fresh backup. */
function configure(config: Record<string, string | number>, power: 'running' | 'stopped'): void {
  const world = worldOf(h.demo);
  const guest = world.guests.get(VMID);
  if (guest === undefined) throw new Error(`no guest ${VMID}`);
  const state = { power, hastate: undefined, ...(power === 'stopped' ? { pid: undefined, startedAt: undefined } : {}) };
  Object.assign(guest, state);
  Object.assign(guest.detail, { config, changes: new Map(), snapshots: [] });
  const job = {
    id: 'all',
    enabled: true,
    schedule: '02:00',
    all: true,
    vmids: [],
    exclude: [],
    storage: 'nas-backup',
    options: {},
  };
  const ctime = world.now / 1000 - 3_600;
  const volid = `nas-backup:backup/vzdump-qemu-${VMID}-${ctime}.vma.zst`;
  const backup = { volid, storage: 'nas-backup', vmid: VMID, subtype: 'qemu', ctime, size: 5e9, format: 'vma.zst' };
  Object.assign(world, {
    backupJobs: [job],
    tasks: new Map(),
    backups: (storage: string) => (storage === backup.storage ? [backup] : []),
  });
  h.session.clearCache();
}

/** Runs the property, which returns whether there was trouble, and makes sure that it met both cases. */
async function holds<T>(worlds: fc.Arbitrary<T>, agree: (world: T) => Promise<boolean>): Promise<void> {
  const met = new Set<boolean>();
  await fc.assert(
    fc.asyncProperty(worlds, async (world) => void met.add(await agree(world))),
    RUNS,
  );
  expect(met).toEqual(new Set([true, false]));
}

test('a backup is incomplete exactly if it lacks a disk, and check_health warns exactly of a large one', () =>
  holds(fc.array(fc.record({ gib: fc.constantFrom(1, 4, 32, 400), saved: fc.boolean() }), { maxLength: 3 }), async (extra) => {
    const disks = [{ gib: 32, saved: true }, ...extra].map(({ gib, saved }, i) => [
      `scsi${i}`,
      `local-lvm:vm-${VMID}-disk-${i},size=${gib}G${saved ? '' : ',backup=0'}`,
    ]);
    configure({ boot: 'order=scsi0', ...Object.fromEntries(disks) }, 'running');
    const coverage = await ask('check_backup_coverage', { vmid: VMID });
    const isFound = (await troubles('B13')).length > 0;
    expect(coverage.rows('guests')).toMatchObject([{ state: extra.every(({ saved }) => saved) ? 'covered' : 'incomplete' }]);
    expect(isFound).toBe(extra.some(({ gib, saved }) => !saved && gib > 16));
    return isFound;
  }));

test("check_health names every guest that get_guest says can't start, and no other", () =>
  holds(
    fc.record({
      storage: fc.constantFrom('local-lvm', 'local-lvm', 'local-lvm', 'nas-media', 'nosuchstore'),
      image: fc.constantFrom('none', 'none', 'local:iso/deleted.iso'),
      cores: fc.constantFrom(2, 2, 2, 512),
    }),
    async ({ storage, image, cores }) => {
      configure({ cores, onboot: 1, scsi0: `${storage}:vm-${VMID}-disk-0,size=32G`, ide2: `${image},media=cdrom` }, 'stopped');
      const isStuck = (await ask('get_guest', { vmid: VMID })).summary.includes("It can't start");
      expect((await troubles(...START_CHECKS)).length > 0).toBe(isStuck);
      return isStuck;
    },
  ));

test('check_health names every storage that check_capacity expects to be full soon', () =>
  holds(
    fc.record({ used: fc.integer({ min: 500, max: 700 }), perDay: fc.constantFrom(0, 2, 10, 14) }),
    async ({ used, perDay }) => {
      // The simulated cluster keeps its list of storages and their history, so each world needs a cluster of its own.
      await h.close();
      h = await open();
      const name = 'filling';
      const data = buildStorage({
        storage: name,
        type: 'nfs',
        content: ['images'],
        fill: [used + 150, used],
        growthPerDay: perDay * GIB,
      });
      const world = worldOf(h.demo);
      Object.assign(world, { storages: [...world.storages, data] });
      const [outlook] = (await ask('check_capacity', { storage: name })).rows('storages');
      const isSoon =
        Number(outlook?.['full_in_s'] ?? Number.POSITIVE_INFINITY) <= HEALTH_THRESHOLDS['forecast-warning'].default * 86_400;
      expect(JSON.stringify(await troubles('S03', 'S08')).includes(name)).toBe(isSoon);
      return isSoon;
    },
  ));
