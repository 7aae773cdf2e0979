/** A health check reads a lot, so it must be a good guest. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import type { HealthSkip } from '../../config/settings.ts';

const DATA = { form: 'structured', maxChars: 40_000 } as const;
let h: Harness;
let late = 0;
beforeEach(async () => {
  late = 0;
  h = await openHarness({ role: 'full', clock: () => h.demo.now() + late });
});
afterEach(() => h.close());

/** Calls check_health, and returns the answer and the paths that it requested. */
async function sent(args: Record<string, unknown>, on = h) {
  const before = h.demo.requests.length;
  const { structured = {} } = await on.call('check_health', args, DATA);
  return { answer: structured, paths: h.demo.requests.slice(before).map(({ path }) => path) };
}
const CONFIG = '/nodes/pve1/qemu/100/pending';
const SILENT_AGENT = /\/qemu\/113\/agent\//;

test('a follow-up within a minute reuses the configurations and says how old they are', async () => {
  const args = { area: ['guests'] };
  const first = await sent(args);
  expect(first.paths).toContain(CONFIG);
  late = 30_000;
  const second = await sent(args);
  expect(second.paths.filter((path) => path.endsWith('/pending') && !path.includes('/200/'))).toEqual([]);
  expect(second.answer['notes']).toContainEqual(expect.stringMatching(/^Read earlier: .*guest configurations.* 3\d s ago/));
  late = 70_000;
  expect((await sent(args)).paths).toContain(CONFIG);
});

test('a silent agent stays a finding without being asked again, until a deep check asks', async () => {
  const args = { area: ['guests'] };
  expect((await sent(args)).paths).toContainEqual(expect.stringMatching(SILENT_AGENT));
  late = 120_000;
  const { answer, paths } = await sent(args);
  expect(paths.filter((path) => SILENT_AGENT.test(path))).toEqual([]);
  expect(answer['findings']).toContainEqual(expect.objectContaining({ id: 'PVE-G14' }));
  expect((await sent({ ...args, deep: true })).paths).toContainEqual(expect.stringMatching(SILENT_AGENT));
});

test.each<[HealthSkip, RegExp, string]>([
  ['smart', /\/disks\/(?:list|smart)$/, 'D01'],
  ['storage-content', /\/(?:content|prunebackups)$/, 'B09'],
  ['agents', /\/agent\//, 'G14'],
])('skipping %s sends no such request, and counts as not looked at', async (skip, request, check) => {
  const sparing = await openHarness({
    demo: h.demo,
    role: 'full',
    settings: { health: { ignore: [], thresholds: {}, skip: [skip] } },
  });
  const { paths } = await sent({ deep: true }, sparing);
  expect(paths.filter((path) => request.test(path))).toEqual([]);
  const { answer } = await sent({ check: [check] }, sparing);
  expect(answer).toMatchObject({ coverage: 'partial', incomplete_checks: [{ checks: check, run: 'no' }] });
  expect((await sent({ check: [check] })).paths).toContainEqual(expect.stringMatching(request));
  await sparing.close();
});
