import { createScene, type Scene } from 'fake-proxmox/incidents/scene.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type HarnessOptions, openHarness } from '../../../test/support/harness.ts';
import { askLive, type LiveVm, MISSED, now, quietFor, SILENT } from '../../../test/support/live-cluster.ts';
import { rowsOf } from '../../api/lenient.ts';
import { callForViewData } from '../../server/serve-view.ts';
import { HOUR } from '../../util/time/durations.ts';
import { answerOf, record, rows, time } from '../../view/answers.ts';

describe('a guest that went down', () => {
  const START = { type: 'qmstart', id: '301', ago: 30 * HOUR, seconds: 2 };
  const ended = (ago: number) => [ago, 'systemd[1]: 301.scope: Deactivated successfully.', 6] as const;
  const KILLED: Scene = {
    guests: { 301: { power: 'stopped' } },
    tasks: [START],
    journal: [ended(HOUR), [HOUR - 20, 'qmeventd[9]: Starting cleanup for 301', 6]],
    history: { 301: (ago) => (ago <= HOUR ? 'off' : undefined) },
  };

  async function open(scene: Scene, role: HarnessOptions['role']) {
    const harness = await openHarness({ demo: await createLocalCluster({ frozenClock: true }, createScene(scene)), role });
    onTestFinished(() => harness.close());
    return harness;
  }

  async function ask(scene: Scene, role: HarnessOptions['role'], tool: string, args: Record<string, unknown>) {
    const harness = await open(scene, role);
    return answerOf((await callForViewData(harness.runtime, { tool, args }, {})).reply) ?? {};
  }

  async function deathsIn(scene: Scene, role: HarnessOptions['role'], args = {}) {
    const answer = await ask(scene, role, 'get_incident_timeline', args);
    const minutesAgo = (at = 0) => Math.round(((time(answer, 'as_of') ?? 0) - at) / 60);
    const deaths = rows(answer, 'incidents').filter(({ fault }) => fault === 'went down');
    return deaths.map((row) => [row['title'], minutesAgo(time(row, 'time')), row['times']]);
  }

  test.each([
    ['logs', {}],
    ['logs', { vmid: 301 }],
    ['auditor', {}],
  ] as const)('is an incident for the role %s, with %j', async (role, args) => {
    expect(await deathsIn(KILLED, role, args)).toEqual([['Guest 301 (shop) went down', 60, 1]]);
  });

  test.each(['logs', 'auditor'] as const)('is none for the role %s if a task shut it down', async (role) => {
    const tasks = [START, { type: 'qmshutdown', id: '301', ago: HOUR + 8, seconds: 10 }];
    expect(await deathsIn({ ...KILLED, tasks }, role)).toEqual([]);
  });

  test.each([
    ['logs', '6h'],
    ['auditor', '6h'],
    ['auditor', '70m'],
  ] as const)('is none for the role %s in %s if it was off, and ran only for its backup', async (role, since) => {
    const scene: Scene = {
      ...KILLED,
      tasks: [START, { type: 'vzdump', ago: 2 * HOUR, seconds: HOUR + 600 }],
      journal: [[2 * HOUR - 30, 'systemd[1]: Started 301.scope.', 6], ended(HOUR)],
      history: { 301: (ago) => (ago > HOUR && ago < 2 * HOUR - 30 ? undefined : 'off') },
    };
    expect(await deathsIn(scene, role, { since })).toEqual([]);
  });

  test.each(['logs', 'auditor'] as const)('is an incident for the role %s if it died during a backup', async (role) => {
    const tasks = [START, { type: 'vzdump', ago: HOUR + 600, seconds: 900 }];
    expect(await deathsIn({ ...KILLED, tasks }, role)).toHaveLength(1);
  });

  test('is none if the period ends while a backup keeps a container stopped', async () => {
    const scene: Scene = {
      tasks: [{ type: 'vzdump', ago: HOUR + 100, seconds: 900 }],
      journal: [
        [HOUR, 'systemd[1]: pve-container@401.service: Deactivated successfully.', 6],
        [HOUR - 600, 'systemd[1]: Started pve-container@401.service - PVE LXC Container: 401.', 6],
      ],
    };
    expect(await deathsIn(scene, 'logs', { until: '55m' })).toEqual([]);
  });

  test('is none without the journal if it went down with its node', async () => {
    expect(await deathsIn({ ...KILLED, uptime: HOUR - 120, journal: [] }, 'auditor')).toEqual([]);
  });

  test('stands once with each time, although it runs again', async () => {
    const times = [3 * HOUR, HOUR];
    const journal = times.flatMap((ago) => [ended(ago), [ago - 600, 'systemd[1]: Started 301.scope.', 6] as const]);
    const tasks = times.map((ago) => ({ ...START, ago: ago - 599 }));
    expect(await deathsIn({ journal, tasks }, 'logs')).toEqual([['Guest 301 (shop) went down', 180, 2]]);
  });

  test.each([
    [1, 'warning'],
    [0, 'info'],
  ])('with onboot=%i is graded %s, is named, and leads to the lines around its end', async (onboot, severity) => {
    const scene: Scene = { ...KILLED, guests: { 301: { power: 'stopped', config: { onboot } } } };
    const args = { vmid: 301, since: '70m' };
    const answer = await ask(scene, 'logs', 'get_incident_timeline', args);
    expect(rows(answer, 'incidents')).toMatchObject([{ title: 'Guest 301 (shop) went down', severity }]);
    const { text } = await (await open(scene, 'logs')).call('get_incident_timeline', args);
    expect(text).toMatch(/^Guest 301.* went down/);
    expect(text).toMatch(/^Next: get_incident_timeline node=\w+ grep='\*' since=/m);
  });

  test('has that condition in get_guest', async () => {
    expect(record((await ask(KILLED, 'logs', 'get_guest', { vmid: 301 }))['subject'])['condition']).toBe('went down');
  });
});

describe('without the journal', () => {
  const STOPPED: LiveVm = { cached: { status: 'stopped' } };
  const node = { uptime: 30 * HOUR };

  test('the stopped guests that are left unchecked are counted', async () => {
    const { answer } = await askLive({ vms: Array(25).fill(STOPPED), node }, 'get_incident_timeline');
    expect(answer['coverage_why']).toContain('20 of 25 stopped guests');
  });

  test('a guest that a task shut down costs no request', async () => {
    const shutdown = { upid: 'UPID:n1:00000001:00000001:00000001:qmshutdown:100:root@pam:', status: 'OK' };
    const responses = { '/nodes/{node}/tasks': [{ ...shutdown, starttime: now() - 70, endtime: now() - 60 }] };
    const { asked } = await askLive({ vms: [STOPPED, STOPPED], node, responses }, 'get_incident_timeline');
    expect(asked.filter((request) => request.startsWith('rrddata '))).toEqual(['rrddata 101']);
  });
});

describe('a VM that hangs', () => {
  const FROZEN: LiveVm = { cached: { ...MISSED, cpu: 0 }, live: SILENT, agent: 'silent' };
  const PANICKED: LiveVm = { live: quietFor(1300, 1700), agent: 'silent' };

  async function hangsIn(...vms: LiveVm[]) {
    const { answer, asked } = await askLive({ vms }, 'get_incident_timeline');
    return { events: rowsOf(answer['events']).filter(({ source }) => source === 'guest'), asked, why: answer['coverage_why'] };
  }

  test.each<[string, LiveVm]>([
    ['is frozen', FROZEN],
    ['has panicked', PANICKED],
    ["is paused, although pvestatd's cache says that it runs", { live: { qmpstatus: 'io-error' } }],
  ])('is an error if it %s', async (_, vm) => {
    expect((await hangsIn(vm, {})).events).toMatchObject([{ vmid: 100, severity: 'error' }]);
  });

  test("stands at its balloon driver's last report", async () => {
    const { events } = await hangsIn(PANICKED);
    expect(now() - Date.parse(String(events[0]?.['time'])) / 1000).toBeGreaterThanOrEqual(1300);
  });

  test('is none if it is paused on purpose', async () => {
    expect((await hangsIn({ cached: { status: 'paused' }, live: { qmpstatus: 'paused' } })).events).toEqual([]);
  });

  test('is none if the checks find it alive', async () => {
    expect((await hangsIn({ ...PANICKED, agent: 'answers' })).events).toEqual([]);
  });

  test("get_guest doesn't open by calling it running", async () => {
    const { answer } = await askLive({ vms: [FROZEN] }, 'get_guest', { vmid: 100 });
    expect(answer['summary']).toContain('n1 is not responding');
  });

  test('is found behind many VMs that are paused on purpose', async () => {
    const inState = (status: string): LiveVm => ({ cached: { status }, live: { qmpstatus: status } });
    const { events } = await hangsIn(...Array(9).fill(inState('paused')), inState('io-error'));
    expect(events).toContainEqual(expect.objectContaining({ vmid: 109, severity: 'error' }));
  });

  test.each([
    [30, FROZEN, 8],
    [70, {}, 60],
  ])('of %d VMs like %j, %d are asked, and the answer counts the rest', async (count, vm, most) => {
    const { asked, why } = await hangsIn(...Array(count).fill(vm));
    const ofVms = new Set(asked.filter((request) => request.startsWith('current ')));
    expect(ofVms.size).toBe(most);
    expect(why).toContain(`${count - most} of ${count} running VMs`);
  });

  test("its node's pools aren't listed, which could hang too", async () => {
    const { asked } = await hangsIn({ live: { qmpstatus: 'io-error' }, config: { scsi0: 'tank:vm-100-disk-0' } });
    expect(asked).toContain('pending 100');
    expect(asked.filter((request) => ['storage', 'zfs', 'lvm'].includes(request))).toEqual([]);
  });

  test('a healthy VM costs one request, and its agent is left alone', async () => {
    const { asked } = await hangsIn(FROZEN, { agent: 'answers' });
    expect(asked.filter((request) => request.endsWith(' 101'))).toEqual(['current 101']);
  });
});
