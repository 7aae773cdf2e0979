import { giveJournal } from 'fake-proxmox/world/journal.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { bootText } from '../../logs/digest-lines.ts';
import type { NodeFacts } from './node-headline.ts';
import { nextForNode } from './node-next.ts';
import { lastBootText, pastSections } from './read-node-past.ts';

let h: Harness;
beforeAll(async () => {
  h = await openHarness({ role: 'logs', coarseHistory: true });
  giveJournal(h.demo.world, 'pve1', [
    [9_000, 'kernel: mce: [Hardware Error]: Machine check events logged', 3],
    [8_000, 'kernel: Linux version 6.17.4-2-pve'],
    [700, "pvestatd[912]: storage 'nas-media' is not online", 4],
    [600, "pvestatd[912]: unable to activate storage 'nas-media-2' - directory is expected to be a mount point", 4],
    [500, 'watchdog-mux[700]: watchdog open failed: No such file or directory', 3],
  ]);
  giveJournal(h.demo.world, 'pve2', [[600, 'systemd[1]: Started cron.service.', 6]]);
});
afterAll(() => h.close());

async function journalOf(tool: string, args = {}): Promise<unknown> {
  return (await h.call(tool, args, { form: 'structured' })).structured?.['journal'];
}

test("a node shows its journal's faults and its boot, and nothing if it was quiet", async () => {
  expect(await journalOf('get_node_status', { node: 'pve1' })).toMatch(/Hardware Error.*\n.*abrupt/);
  expect(await journalOf('get_node_status', { node: 'pve2' })).toBeUndefined();
});

test('a clean reboot takes one line, and no section', () => {
  const boot = { time: 1_000, previousEnd: 'clean', lastSeen: 900, askedBy: undefined, lastLines: [] } as const;
  const past = { history: [], journal: { lines: [], boots: [boot], isWhole: true } };
  expect(pastSections(past, 2_000_000).journal).toBeUndefined();
  expect(lastBootText(past)).toBe(bootText(boot));
  const again = { history: [], journal: { lines: [], boots: [boot, boot], isWhole: true } };
  expect([pastSections(again, 2_000_000).journal, lastBootText(again)]).toEqual([expect.stringContaining('2 boots'), undefined]);
});

test("a journal that wasn't all read leads to the timeline, which reads further", () => {
  const stepsIf = (isWhole: boolean) => {
    const past = { history: [], journal: { lines: [], boots: [], isWhole } };
    // The cast leaves out what doesn't bear on the next step.
    const diagnosis = { past, runningTasks: [], examination: { findings: [], isWrong: true, subject: { isNode: true } } };
    return nextForNode({ node: { node: 'a' }, inventory: { guests: [] }, diagnosis } as unknown as NodeFacts).map(String);
  };
  expect([stepsIf(true), stepsIf(false)]).toEqual([[], [expect.stringMatching(/^get_incident_timeline node=a /)]]);
});

test('a storage that is away, and HA in trouble, show only their own lines', async () => {
  expect(await journalOf('list_storage')).toMatch(/^pve1, .*'nas-media' is not online$/);
  expect(await journalOf('get_ha_status')).toMatch(/^pve1, .*watchdog open failed.*$/);
});

test("a degraded pool has the lines about its node's disks, and a node without trouble isn't asked", async () => {
  giveJournal(h.demo.world, 'pve1', [
    [800, 'kernel: ata9: COMRESET failed (errno=-16)', 3],
    [700, 'kernel: eno2: Link is Down', 4],
  ]);
  expect(await journalOf('list_node_disks', { node: 'pve1' })).toMatch(/^pve1, .*ata9: COMRESET.*$/);
  expect(await journalOf('list_node_disks', { node: 'pve1', sections: ['disks'], health: true })).toMatch(/ata9/);
  const before = h.demo.requests.length;
  await h.call('list_node_disks', { node: 'pve1', sections: ['lvm'] });
  expect(h.demo.requests.slice(before).filter(({ path }) => path.endsWith('/journal'))).toEqual([]);
});
