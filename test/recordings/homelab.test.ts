/** The first recorded cluster: every tool is called with three tokens, and each answer is compared with the raw data. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { HOMELAB_QUESTIONS } from './homelab-questions.ts';
import { type Asked, compareWithRaw } from './raw-truth.ts';
import { RECORDED_AT, RECORDED_ROLES, type RecordedRole } from './recording-set.ts';
import { openReplaySessions, type ReplaySessions } from './replay-session.ts';

let sessions: ReplaySessions;
const answers = new Map<RecordedRole, Asked[]>();
beforeAll(async () => {
  sessions = await openReplaySessions(() => RECORDED_AT * 1000);
  for (const role of RECORDED_ROLES) {
    const asked: Asked[] = [];
    // `noacl` sees nothing, so one call per tool is enough.
    for (const [tool, list] of Object.entries(HOMELAB_QUESTIONS))
      for (const args of role === 'noacl' ? list.slice(0, 1) : list)
        asked.push({ tool, args, ...(await sessions.ask(role, tool, args)) });
    answers.set(role, asked);
  }
}, 120_000);
afterAll(() => sessions.close());

it.each(RECORDED_ROLES)('as %s every answer agrees with the raw data', (role) => {
  const { wrong, compared } = compareWithRaw(role, answers.get(role) ?? []);
  expect(wrong).toEqual([]);
  expect(compared).toBeGreaterThan(300);
});

it('a job fails only if one of its guests would use the missing storage', () => {
  const asked = answers.get('full')?.find(({ tool }) => tool === 'list_backup_jobs');
  // `backup-dir` is unavailable on pve2, but the guests of its job are on pve1.
  expect(asked?.text).toContain('\tbackup-dir\tguests 100, 200\t');
  expect(asked?.text).not.toContain("can't be reached");
});

it('a storage that only one node has lost affects the guests there', () => {
  const asked = answers.get('full')?.find(({ args }) => args['depends_on'] === 'storage:ceph-rbd');
  // The storage's only guest is on pve1, so none is named here.
  expect(asked?.text).toContain("can't be reached from pve2 now: guests there that use it are already affected");
});

it('HA that is not armed fences no node', () => {
  const asked = answers.get('full') ?? [];
  const said = (tool: string) => asked.filter((a) => a.tool === tool).map(({ text }) => text);
  expect(said('get_ha_status').join()).toContain('standby');
  expect(said('get_cluster_overview').join()).toContain('3 guests stop; quorum lost');
  expect([...said('get_cluster_overview'), ...said('search_inventory')].join()).not.toMatch(/HA \w* ?fences/);
});
