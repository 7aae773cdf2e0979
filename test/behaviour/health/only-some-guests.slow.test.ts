/** What the health tools say if they have chosen to check only some guests in detail. */
import { describe, expect, test } from 'vitest';
import { MAX_GUESTS_ASKED } from '../../../src/health/backups/read-found-backups.ts';
import { checksOnlySomeGuests } from '../../../src/view/deep-check.ts';
import { summariseUnexpectedGaps } from '../../../src/view/gaps.ts';
import { failReads, labWithPool } from '../../support/limited-labs.ts';
import { linesOf } from '../../support/read-answer.ts';
import { askLabs } from '../../support/several-labs.ts';

const SPARED = 'To spare a large cluster, only some guests were checked in detail.';
const STRUCTURED = { form: 'structured' } as const;
const DEEP_STEP = expect.stringMatching(/^check_health deep=true /);

function labOfSize(guestCount: number) {
  const lab = labWithPool();
  for (let vmid = 103; vmid < 100 + guestCount; vmid += 1) lab.addGuest(vmid);
  return lab;
}

test.each([
  [100, false],
  [101, true],
])('whether the budget leaves out the firewalls of some of %i guests', async (guestCount, leavesOut) => {
  const { structured } = await labOfSize(guestCount).ask('check_health', {}, STRUCTURED);
  expect(structured.incomplete_checks.some(({ why }) => why.startsWith('guest firewalls were read for'))).toBe(leavesOut);
});

describe.each(['check_health', 'get_cluster_overview'])('%s', (tool) => {
  test('words the limit on lookups at a backup server as a choice too', async () => {
    const { text } = await labOfSize(MAX_GUESTS_ASKED + 1).ask(tool);
    expect(text.split('\n')[0]).toContain(SPARED);
    expect(linesOf(text, 'Next')).toContainEqual(DEEP_STEP);
  });

  test('says once in its first line, and once as its coverage, that it chose some guests', async () => {
    const { text } = await labOfSize(150).ask(tool);
    expect(text.split('\n')[0]).toContain(SPARED);
    expect(text).not.toContain("Couldn't");
    expect(linesOf(text, 'Coverage')).toEqual(['partial - only some guests were checked in detail']);
    expect(linesOf(text, 'Next')).toContainEqual(DEEP_STEP);
  });

  test('gives programs no all-clear, and the call that checks all', async () => {
    const { structured } = await labOfSize(101).ask(tool, {}, STRUCTURED);
    expect(structured).toMatchObject({ coverage: 'partial', verdict: { all_clear: false } });
    expect(structured.unexpected_gaps).toHaveLength(1);
    expect(structured.next).toContainEqual(DEEP_STEP);
  });

  test('tells the view what it chose apart from what failed', async () => {
    const [healthy, failing] = [labOfSize(150), failReads(labOfSize(150), /\/cluster\/replication$/)];
    const seen = [];
    for (const lab of [healthy, failing]) {
      const { viewData: answer } = await lab.ask(tool);
      seen.push([checksOnlySomeGuests(answer), summariseUnexpectedGaps({ Health: { answer } })]);
    }
    expect(seen).toEqual([
      [true, undefined],
      [true, expect.stringContaining('replication')],
    ]);
  });

  test('still opens with a read that failed', async () => {
    const lab = labOfSize(101);
    failReads(lab, /\/services$/);
    const [firstLine] = (await lab.ask(tool)).text.split('\n');
    expect(firstLine).toMatch(/^Couldn't read system services on \w+\. /);
    expect(firstLine).toContain(SPARED);
  });

  test('names each large cluster among several, apart from one that lacks data', async () => {
    const failing = labOfSize(3);
    failReads(failing, /\/services$/);
    const labs = { east: labOfSize(101), failing, north: labOfSize(3), west: labOfSize(101) };
    // These alarms make the headlines too long to quote them all.
    labs.north.guests[2].backupAges = [];
    labs.east.guests[0].backupAges = [];
    labs.west.guests[1].backupAges = [];
    const { firstLine } = await askLabs(labs, tool);
    expect(firstLine).toMatch(/Some data of failing is missing\. Only some guests of east and west were checked in detail\.$/);
  });
});

test("without quorum, the unread guests aren't put down to the cluster's size", async () => {
  const lab = labOfSize(3);
  lab.nodes.push('pve2');
  lab.offlineNodes = ['pve2'];
  const members = lab.nodes.map((name) => ({
    type: 'node',
    name,
    online: Number(name === 'pve1'),
    local: Number(name === 'pve1'),
  }));
  lab.responses['/cluster/status'] = [{ type: 'cluster', name: 'lab', quorate: 0 }, ...members];
  const { text, viewData } = await lab.ask('check_health');
  expect(checksOnlySomeGuests(viewData)).toBe(false);
  expect(text).toMatch(/^.*Couldn't (?:read|check) .*details of 3 guests/);
  expect(text).not.toContain('only some guests');
});
