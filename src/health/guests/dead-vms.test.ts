import { describe, expect, test } from 'vitest';
import {
  askLive,
  findingsIn,
  type LiveCluster,
  type LiveVm,
  MISSED,
  now,
  quietFor,
  SILENT,
  UPTIME,
} from '../../../test/support/live-cluster.ts';
import { rowsOf } from '../../api/lenient.ts';

const FROZEN: LiveVm = { cached: { ...MISSED, cpu: 0 }, live: SILENT, agent: 'silent' };
const LATE: LiveVm = { cached: MISSED, live: SILENT, config: { scsi0: 'local:vm-100-disk-0' } };
const OWN_DISK = { hostpci0: '0000:02:00.0', boot: 'order=hostpci0' };
const PANICKED: LiveVm = { live: quietFor(1300, 1700), agent: 'silent' };

async function found(cluster: LiveCluster, tool = 'check_health', args: Record<string, unknown> = { check: ['G40', 'G41'] }) {
  const { answer } = await askLive(cluster, tool, args);
  const dead = findingsIn(answer).filter(({ id }) => /G4[01]$/.test(String(id)));
  return dead.map(({ id, severity }) => `${id} ${severity}`);
}

const changed = (vm: LiveVm, cached: object, live: object): LiveVm => ({
  ...vm,
  cached: { ...vm.cached, ...cached },
  live: { ...vm.live, ...live },
});

describe('a dead VM', () => {
  test.each<[string, LiveVm[], string]>([
    ['is frozen', [FROZEN], 'PVE-G40 critical'],
    ['is frozen with all others on its storage', [FROZEN, FROZEN, FROZEN], 'PVE-G40 critical'],
    ['spins while the others answer', [LATE, {}], 'PVE-G40 critical'],
    ['spins, and has a silent agent', [{ ...LATE, agent: 'silent' }], 'PVE-G40 critical'],
    ['has panicked', [PANICKED], 'PVE-G41 critical'],
    ['has panicked while booting', [{ ...PANICKED, live: quietFor(UPTIME - 20, UPTIME - 20) }], 'PVE-G41 critical'],
    ['wrote a crash dump', [{ ...PANICKED, live: quietFor(36_000, 35_940) }], 'PVE-G41 critical'],
    ['wrote a crash dump, and has no agent', [{ live: quietFor(36_000, 35_940) }], 'PVE-G41 warning'],
    ['wrote once, hours after its crash', [{ ...PANICKED, live: quietFor(36_000, 20_000) }], 'PVE-G41 critical'],
    ['has panicked without an agent', [{ live: quietFor(1300, 1298) }], 'PVE-G41 warning'],
  ])('is found if it %s', async (_, vms, finding) => {
    expect(await found({ vms })).toEqual([finding]);
  });

  test('is found if its node has a clock that is ahead', async () => {
    const vms = [{ ...PANICKED, live: quietFor(1300 - 3600, 1700) }];
    expect(await found({ vms, clockAhead: 3600 })).toEqual(['PVE-G41 critical']);
  });

  test('is found by the overview', async () => {
    const findings = await found({ vms: [FROZEN, PANICKED] }, 'get_cluster_overview', {});
    expect(findings).toEqual(['PVE-G40 critical', 'PVE-G41 critical']);
  });

  test('is found by get_guest, also in a cluster', async () => {
    expect(await found({ vms: [PANICKED] }, 'get_guest', { vmid: 100 })).toContain('PVE-G41 critical');
  });

  test('leads from get_guest_status to the finding', async () => {
    const nextOf = async (vm: LiveVm) => (await askLive({ vms: [vm] }, 'get_guest_status', { vmid: 100 })).answer['next'] ?? [];
    expect(await nextOf(PANICKED)).toHaveLength(1);
    expect(await nextOf({ live: quietFor(36_000, 20_000) })).toHaveLength(1);
    expect(await nextOf({ live: quietFor(1300, 5) })).toHaveLength(0);
  });

  test('explains its silent agent', async () => {
    const { answer } = await askLive({ vms: [PANICKED] }, 'check_health', { check: ['G14', 'G41'] });
    expect(answer['findings']).toMatchObject([{ id: 'PVE-G41' }, { id: 'PVE-G14', caused_by: ['PVE-G41'] }]);
  });

  test("costs one status request with vmid=, and a frozen one's agent isn't asked", async () => {
    const { asked } = await askLive({ vms: [FROZEN, {}] }, 'check_health', { vmid: 100 });
    expect(asked.filter((request) => /^(current|info) \d/.test(request))).toEqual(['current 100']);
  });

  test('is read first in a cluster that exceeds the budget', async () => {
    const vms = [...Array.from({ length: 400 }, () => ({})), FROZEN];
    const { answer, asked } = await askLive({ vms }, 'check_health', { area: ['guests'] });
    const statuses = asked.filter((request) => /^current \d/.test(request));
    expect(statuses[0]).toBe('current 500');
    const gaps = rowsOf(answer['incomplete_checks']).map(({ why }) => why);
    expect(gaps).toContain(`live states of guests were read for ${statuses.length} of 401 guests`);
  });
});

describe('no VM is called dead', () => {
  describe.each([
    ['QEMU', FROZEN],
    ['the guest', PANICKED],
  ])('if %s is silent while it', (_, vm) => {
    test.each([
      ['is paused', { status: 'paused' }, { qmpstatus: vm === FROZEN ? 'running' : 'paused' }],
      ['sleeps', { status: 'suspended' }, { qmpstatus: vm === FROZEN ? 'running' : 'suspended' }],
      ['was paused seconds ago', { status: 'paused' }, {}],
      ['boots', { uptime: 20 }, { uptime: 25 }],
      ['is backed up', {}, { lock: 'backup' }],
      ['is snapshotted', {}, { lock: 'snapshot' }],
      ['migrates', {}, { lock: 'migrate' }],
    ])('%s', async (_state, cached, live) => {
      expect(await found({ vms: [changed(vm, cached, live)] })).toEqual([]);
    });

    test.each(['qmresume', 'qmreset', 'qmigrate'])('has just had a %s', async (type) => {
      const task = { upid: `UPID:n1:1:1:1:${type}:100:root@pam:`, node: 'n1', type, id: '100', status: 'OK' };
      const responses = { '/cluster/tasks': [{ ...task, starttime: now() - 2, endtime: now() - 1 }] };
      expect(await found({ vms: [vm], responses })).toEqual([]);
    });
  });

  test.each<[string, LiveVm[]]>([
    ['only pvestatd missed its answer', [{ cached: MISSED }, {}]],
    ['it missed only our request', [{ live: SILENT, agent: 'silent' }, {}]],
    ['its agent answers through the slow QEMU', [{ ...LATE, agent: 'answers' }, {}]],
    ['the whole node is slow', [LATE, { ...LATE, agent: 'silent' }, LATE]],
    ['nothing shows whether it or the node is slow', [LATE]],
    ['it has no balloon driver', [changed(PANICKED, {}, { ballooninfo: { actual: 1 } })]],
    ['it is late once, and QEMU counts none of its disks', [{ ...LATE, config: OWN_DISK, agent: 'silent' }, {}]],
    ['its last report was empty', [changed(PANICKED, {}, { ballooninfo: { last_update: now() - 1300 } })]],
    [
      'its idle disk was never used',
      [{ live: { ...quietFor(1300, 0), blockstat: { scsi0: { rd_bytes: 0, wr_bytes: 0, idle_time_ns: 2e12 } } } }],
    ],
    ['it has no agent, and used a disk hours after its driver went', [{ live: quietFor(36_000, 4_000) }]],
    ['it reboots', [{ ...PANICKED, live: quietFor(90, 90) }]],
    ['it has used a disk since its driver went', [{ ...PANICKED, live: quietFor(1300, 1200) }]],
    ['its driver reported only at the boot', [{ live: quietFor(UPTIME - 20, UPTIME - 25) }]],
    ['an old report is the only sign', [{ live: { ...quietFor(1300, 0), blockstat: {} } }]],
    ['its last report is older than its process', [{ ...PANICKED, live: quietFor(2 * UPTIME, 2 * UPTIME) }]],
    ['its agent answers', [{ ...PANICKED, agent: 'answers' }]],
  ])('if %s', async (_, vms) => {
    expect(await found({ vms })).toEqual([]);
  });

  test("if its node's clock is behind", async () => {
    expect(await found({ vms: [PANICKED], clockAhead: -1300 })).toEqual([]);
  });
});
