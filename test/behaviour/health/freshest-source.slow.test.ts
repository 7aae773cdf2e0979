import { describe, expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { rawOf, rowsOf } from '../../../src/api/lenient.ts';
import { askLive, findingsIn, MISSED, SILENT, UPTIME } from '../../support/live-cluster.ts';
import { tableOf } from '../../support/read-answer.ts';
import { GIB } from '../../support/small-cluster.ts';

const ids = (answer: Record<string, unknown>) => findingsIn(answer).map(({ id }) => id);
const gaps = (answer: Record<string, unknown>) => rowsOf(answer['incomplete_checks']).map(({ why }) => why);

describe("a guest's live status beats pvestatd's cache", () => {
  test.each(['check_health', 'get_cluster_overview'])('%s finds a paused VM that is listed as running', async (tool) => {
    const { answer } = await askLive({ vms: [{ cached: MISSED, live: { qmpstatus: 'io-error' } }, {}] }, tool);
    expect(ids(answer)).toContain('PVE-G02');
    if (tool === 'get_cluster_overview')
      expect(answer['nodes']).toContainEqual(expect.objectContaining({ node: 'n1', running: 1 }));
  });

  test("the overview doesn't count a VM that has stopped among those that a node's failure would stop", async () => {
    const stopped = { status: 'stopped', qmpstatus: 'stopped' };
    const [stale, fresh] = await Promise.all(
      [{}, stopped].map((cached) => askLive({ vms: [{ cached, live: stopped }, {}] }, 'get_cluster_overview')),
    );
    const losses = (answer: Record<string, unknown> = {}) => rowsOf(answer['nodes']).map((row) => row['if_node_fails']);
    expect(losses(fresh?.answer)).toContainEqual(expect.stringMatching(/^1 guest/));
    expect(losses(stale?.answer)).toEqual(losses(fresh?.answer));
  });

  test("get_guest_status doesn't bring up the host's view of memory", async () => {
    const [missed, usual] = await Promise.all(
      [MISSED, {}].map((cached) => askLive({ vms: [{ cached }] }, 'get_guest_status', { vmid: 100 })),
    );
    expect(missed?.answer).toEqual(usual?.answer);
  });

  test('get_guest_status reports a stale cache, and takes no CPU usage from it', async () => {
    const { answer } = await askLive({ vms: [{ cached: { uptime: UPTIME - 180 } }] }, 'get_guest_status', { vmid: 100 });
    expect(answer['problems']).toMatchObject([{ where: [{ node: 'n1' }] }]);
    expect(answer['status']).not.toHaveProperty('cpu');
  });

  test('a stale cache gives way to what the node and its guests report', async () => {
    const container = { type: 'lxc', disk: 1, maxdisk: 100 };
    const vms = [
      { cached: { status: 'paused' } },
      { cached: { cpu: 1 } },
      { cached: container, live: { ...container, disk: 99 } },
    ];
    const node = { disk: 1, maxdisk: 100, uptime: UPTIME - 180 };
    const responses = { '/nodes/{node}/status': { uptime: UPTIME, rootfs: { used: 99, total: 100 } } };
    const { answer } = await askLive({ vms, node, responses }, 'check_health');
    const watched = ['PVE-G02', 'PVE-G03', 'PVE-G05', 'PVE-N02'];
    expect(watched.filter((id) => ids(answer).includes(id))).toEqual(['PVE-G03', 'PVE-N02']);
  });

  test("the overview doesn't vouch for the running tasks of a node that isn't reporting", async () => {
    const task = { upid: 'UPID:n1:1:1:1:vzdump::root@pam:', node: 'n1', type: 'vzdump' };
    const busy = async (status: string) => {
      const { answer } = await askLive(
        { vms: [{}], node: { status }, responses: { '/cluster/tasks': [task] } },
        'get_cluster_overview',
      );
      return rawOf(answer['guests'])['busy'];
    };
    expect([await busy('online'), await busy('unknown')]).toMatchInlineSnapshot(`
      [
        [
          "vzdump n1",
        ],
        [
          "vzdump n1, unless it has ended since",
        ],
      ]
    `);
  });

  test.each([{}, { area: ['backups'] }])(
    "a template isn't missed by backup jobs while its node doesn't report: %j",
    async (args) => {
      const unknown = { status: 'unknown' };
      const vms = [{ cached: unknown }, { cached: unknown, live: { status: 'stopped', template: 1 }, config: { template: 1 } }];
      const responses = { '/cluster/backup': [{ id: 'nightly', vmid: '999', schedule: '02:00', storage: 'nas' }] };
      const { answer } = await askLive({ vms, node: unknown, responses }, 'check_health', args);
      expect(rowsOf(answer['findings']).find(({ id }) => id === 'PVE-B01')).toMatchObject({ on: ['100'] });
    },
  );

  test.each([{}, { state: 'no-job' }])('nor does check_backup_coverage take it for a guest: %j', async (args) => {
    const unknown = { status: 'unknown' };
    const vms = [{ cached: unknown }, { cached: unknown, config: { template: 1 } }];
    const { answer } = await askLive({ vms, node: unknown }, 'check_backup_coverage', args);
    expect(answer['guests']).toMatchObject([{ vmid: 100 }]);
  });

  test('a state that QEMU has not confirmed is a gap', async () => {
    const { answer } = await askLive({ vms: [{ live: SILENT }] }, 'check_health', { check: ['G40'] });
    expect(answer['incomplete_checks']).toMatchObject([{ run: 'partly' }]);
  });
});

describe('gaps are called what they are', () => {
  test("an abandoned request isn't a silent agent", async () => {
    const { answer } = await askLive({ vms: [{ agent: 'abandoned' }, { agent: 'answers' }] }, 'check_health', { check: ['G28'] });
    expect([gaps(answer), answer['problems']]).toMatchObject([[], [{ kind: 'timeout' }]]);
  });

  test('coverage counts only the running VMs whose file systems were read', async () => {
    const vms = Array.from({ length: 400 }, (_, i) =>
      i < 300 ? { agent: i % 2 ? ('answers' as const) : ('abandoned' as const) } : { cached: { status: 'stopped' } },
    );
    const { answer, asked } = await askLive({ vms }, 'check_health', { area: ['guests'] });
    const read = asked.filter((request) => request.startsWith('get-fsinfo')).length;
    expect(gaps(answer)).toContain(`file systems of running VMs were read for ${read} of 300 guests`);
  });

  test('a node that is unreachable is one problem, whatever was asked about its guests', async () => {
    const down = new ApiError('node-unreachable', 'Node n1 is refusing connections.');
    const paths = ['qemu/{vmid}/status/current', 'qemu/{vmid}/pending'];
    const responses = Object.fromEntries(paths.map((path) => [`/nodes/{node}/${path}`, down]));
    const vms = [{}, { cached: { status: 'stopped' } }];
    const { answer } = await askLive({ vms, responses }, 'check_health', { check: ['G15', 'G40'] });
    expect(answer['problems']).toMatchObject([{ where: [{ node: 'n1' }] }]);
  });

  test("the overview shows three findings, however much couldn't be read", async () => {
    const parts = [
      'status',
      'services',
      'dns',
      'network',
      'rrddata',
      'time',
      'subscription',
      'storage',
      'tasks',
      'disks/list',
      'disks/zfs',
      'apt/versions',
    ];
    const responses = Object.fromEntries(
      parts.map((part) => [`/nodes/{node}/${part}`, new ApiError('upstream', `${part} `.repeat(60))]),
    );
    const vms = [{ live: { qmpstatus: 'io-error' } }, { cached: { cpu: 0 }, live: SILENT }];
    const cluster = { vms, node: { disk: 99, maxdisk: 100 }, responses };
    const { answer } = await askLive(cluster, 'get_cluster_overview');
    const { text } = await askLive({ ...cluster, form: 'text' }, 'get_cluster_overview');
    expect(ids(answer).length).toBeGreaterThan(3);
    expect(tableOf(text, 'findings')).toHaveLength(3);
  });

  test("a storage that fails isn't reported as its node", async () => {
    const storage = { storage: 'usb', type: 'dir', content: 'backup' };
    const responses = {
      '/storage': [storage],
      '/cluster/resources': [
        { type: 'node', node: 'n1', status: 'online' },
        { type: 'qemu', node: 'n1', vmid: 100, status: 'stopped' },
        { ...storage, type: 'storage', node: 'n1', status: 'unknown' },
      ],
      '/nodes/{node}/storage/{storage}/content': new ApiError('upstream', 'Not mounted'),
    };
    const { answer } = await askLive({ vms: [{}], responses }, 'check_health', { area: ['backups'] });
    expect(answer['problems']).toMatchObject([{ kind: 'unreachable', where: [{ node: 'n1', storage: 'usb' }] }]);
  });
});

test.each([
  [GIB, 1],
  [GIB / 2, 0],
])('get_guest_config notes that a VM without a valid memory line runs with %i bytes', async (maxmem, notes) => {
  const { answer } = await askLive({ vms: [{ live: { maxmem } }] }, 'get_guest_config', { vmid: 100 });
  expect(JSON.stringify(answer).split('100.conf').length - 1).toBe(notes);
});
