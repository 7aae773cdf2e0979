/**
 * Calls every tool against the recorded "homelab" cluster with each of three tokens, and compares the answers with the raw data.
 */

import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { linesOf } from '../support/read-answer.ts';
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
    // The `noacl` token has no privileges, so one call per tool is enough.
    for (const [tool, list] of Object.entries(HOMELAB_QUESTIONS))
      for (const args of role === 'noacl' ? list.slice(0, 1) : list)
        asked.push({ tool, args, ...(await sessions.ask(role, tool, args)) });
    answers.set(role, asked);
  }
});
afterAll(() => sessions.close());

it.each(RECORDED_ROLES)('as %s every answer agrees with the raw data', (role) => {
  const { wrong, compared } = compareWithRaw(role, answers.get(role) ?? []);
  expect(wrong).toEqual([]);
  expect(compared).toBeGreaterThan(300);
});

it('a job fails only if one of its guests would use the missing storage', () => {
  const asked = answers.get('full')?.find(({ tool }) => tool === 'list_backup_jobs');
  // `backup-dir` is unavailable on pve2, but that doesn't matter because only guests on pve1 are backed up to it.
  expect(asked?.text).toContain('\tbackup-dir\tguests 100, 200\t');
  expect(linesOf(asked?.text ?? '', 'Note')).toMatchInlineSnapshot(`
    [
      "Storage's disk seems not to be mounted (warning), pve1/backup-dir: /mnt/backup has the size and usage of the root file system.",
    ]
  `);
});

it("a storage that is unreachable from only one node affects that node's guests", () => {
  const asked = answers.get('full')?.find(({ args }) => args['depends_on'] === 'storage:ceph-rbd');
  // The only guest that uses this storage is on pve1, so the warning about pve2 names no guests.
  expect(asked?.text).toContain("can't be reached from pve2 now: guests there that use it are already affected");
});

it("HA doesn't fence any node unless it is armed", () => {
  const asked = answers.get('full') ?? [];
  const said = (tool: string) => asked.filter((a) => a.tool === tool).map(({ text }) => text);
  expect(said('get_ha_status').join()).toContain('standby');
  // On pve1, guests 100 and 200 are running, and 102 is in the prelaunch state.
  expect(said('get_cluster_overview').join()).toContain(
    '2 guests would stop; 1 paused or waiting guest would be down; quorum would be lost',
  );
  // Guest 105 was already waiting for pve3 to be fenced; nothing else may speak of fencing.
  const clauses = [...said('get_cluster_overview'), ...said('search_inventory')].flatMap((text) => text.split(/; |[\t\n]/));
  expect(clauses.filter((clause) => clause.includes('fence'))).toEqual(['HA resource waiting for its node to be fenced']);
});

function answer(role: RecordedRole, name: string, given: Asked['args']): string {
  const found = answers.get(role)?.find(({ tool, args }) => tool === name && isDeepStrictEqual(args, given));
  if (found === undefined) throw new Error(`${name} ${JSON.stringify(given)} is not among the questions`);
  return found.text;
}

it('a disk on a directory storage has no replica, even if its guest has a replication job', () => {
  expect(answer('full', 'search_inventory', { depends_on: 'node:pve1' })).toMatch(/\t100\t.*HA can't start it elsewhere/);
  expect(answer('full', 'check_health', { deep: true })).toMatch(/PVE-G18\t.*100 web-01/);
});

it('HA is not expected to recover a resource in the error state', () => {
  expect(answer('full', 'search_inventory', { depends_on: 'node:pve2' })).toMatch(
    /\t203\t.*would be down; HA can't start it elsewhere \(HA won't move the guest until its error state is cleared/m,
  );
});

it('the timeline includes failed tasks that appear only in the cluster log', () => {
  expect(answer('full', 'get_incident_timeline', { since: '24h' })).toMatch(/\terror\tlog\t.*:qmstart:110:/);
});

it('a guest agent is not blamed when its node is unreachable', () => {
  expect(answer('full', 'check_health', { deep: true })).not.toMatch(/104.*agent/i);
});

it("a guest on an offline node isn't reported as lost if the backup server can't be read", () => {
  expect(answer('readonly', 'get_node_status', { node: 'pve3' })).toMatch(/^105\t.*not checked/m);
  expect(answer('full', 'get_node_status', { node: 'pve3' })).toContain('found on the storages that could be read');
});

it('a configuration shows the boot disk and labels the source of its notes', () => {
  expect(answer('full', 'get_guest_config', { vmid: 103 })).toContain('bootdisk: virtio0');
  expect(answer('full', 'get_guest_config', { vmid: 101, snapshot: 'before-upgrade' })).toContain(
    'The snapshot has a description',
  );
});
