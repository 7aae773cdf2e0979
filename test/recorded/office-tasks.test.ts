/** Tasks, replication, notifications and firewalls of the recorded cluster "office". */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Office, openOffice } from './office.ts';

let audit: Office;
let two: Office;
beforeAll(async () => {
  [audit, two] = await Promise.all([openOffice('audit'), openOffice('two')]);
});
afterAll(() => Promise.all([audit.close(), two.close()]));

async function ask(office: Office, tool: string, args: Record<string, unknown>, section: string) {
  const { structured } = await office.call(tool, args, { form: 'structured', maxChars: 40_000 });
  return [structured?.[section] ?? []].flat() as Record<string, unknown>[];
}

test('an update that fails at a random time each night is one row, and a migration names its obstacle', async () => {
  const tasks = await ask(audit, 'list_recent_tasks', { state: 'problem', since: '14d' }, 'tasks');
  expect(tasks.filter(({ type }) => type === 'aptupdate')).toMatchObject([
    { node: 'hv01', times: 41, why: expect.stringMatching(/ceph-quincy.* 401 /) },
  ]);
  expect(tasks.find(({ type }) => type === 'qmigrate')?.['why']).toMatch(
    /^can't migrate local disk .*cdrom image; .*eject it; target hv02$/,
  );
});

test('a week lists what people did, then routine that failed, then routine that succeeded', async () => {
  const tasks = await ask(audit, 'list_recent_tasks', { since: '7d' }, 'tasks');
  expect(tasks[0]).toMatchObject({ type: 'vncproxy', user: 'mbrandt@pve' });
  expect(tasks.slice(10).map(({ type, state, times }) => [type, state, times])).toEqual([
    ['aptupdate', 'failed', 7],
    ['vzdump', 'failed', 7],
    ['vzdump', 'ok', 22],
    ['vzdump', 'ok', 7],
    ['aptupdate', 'ok', 7],
  ]);
  expect(await ask(audit, 'list_recent_tasks', { since: '7d', type: 'aptupdate' }, 'tasks')).toHaveLength(14);
});

test('a backup job that died shows where its log stops', async () => {
  const upid = 'UPID:hv02:00009487:0CC52018:6B1DFC25:vzdump::root@pam:';
  expect(await ask(audit, 'get_task', { upid }, 'why')).toEqual([{ log_stops_at: expect.stringMatching(/^28% /) }]);
});

test("a guest's timeline begins with the first backup job that missed it", async () => {
  const [first] = await ask(audit, 'get_incident_timeline', { vmid: 552, since: '14d' }, 'events');
  expect(first).toMatchObject({ time: expect.stringMatching(/^2026-12-13T02:00/), severity: 'error', vmid: 552 });
});

test.each([
  ['2026-12-16', 'error'],
  ['2026-12-19', 'warning'],
])('the timeline of %s shows that replication had stopped', async (day, severity) => {
  const events = await ask(audit, 'get_incident_timeline', { since: `${day}T12:00Z`, until: `${day}T20:00Z` }, 'events');
  expect(events.filter(({ source }) => source === 'replication')).toMatchObject([{ vmid: 502, severity }]);
});

test('a token that sees only some replicated guests learns that its own job fails', async () => {
  expect(await ask(two, 'list_replication', {}, 'jobs')).toMatchObject([{ job: '502-0', state: 'failing', failures: 439 }]);
  expect(await ask(two, 'check_health', { check: ['R01'] }, 'findings')).toMatchObject([
    { severity: 'critical', remark: expect.stringMatching(/only then remove the named volumes from the target/) },
  ]);
});

test("a guest's firewall filters nothing without firewall=1 on an interface", async () => {
  expect(await ask(audit, 'get_firewall_rules', { vmid: 550 }, 'state')).toMatchObject([
    { firewall: expect.stringContaining('filters nothing') },
  ]);
});

test.each([
  ['M06', /replication, fencing; matcher backup-errors .*default-matcher/],
  ['M07', /m\.brandt@/],
  ['F04', /net0/],
  ['F08', /8006/],
  ['T01', /enterprise\.proxmox\.com.* 401 /],
])('%s is a warning that names its cause', async (check, cause) => {
  const findings = await ask(audit, 'check_health', { check: [check] }, 'findings');
  expect(findings).toContainEqual(expect.objectContaining({ severity: 'warning', evidence: expect.stringMatching(cause) }));
});
