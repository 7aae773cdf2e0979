import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { toolNamed } from '../../support/tool-named.ts';

async function listWith(own: object, args: Record<string, unknown>) {
  const guest = { type: 'qemu', node: 'n1', status: 'running' };
  const resources = [
    ...['n1', ...('node' in own ? [own.node] : [])].map((node) => ({ type: 'node', node, status: 'online', maxcpu: 1 })),
    { ...guest, vmid: 100, name: 'web', ...own },
    { ...guest, vmid: 101, name: 'db' },
  ];
  return (await askSmall({ nodes: { n1: {} } }, 'list_guests', args, { '/cluster/resources': resources })).structured;
}

test.each([
  ['node', { node: 'all' }],
  ['pool', { pool: 'all' }],
  ['tag', { tags: 'all' }],
  ['query', { name: 'all-in-one' }],
])('%s=all is no filter, unless a guest has %j', async (key, own) => {
  const args = { [key]: 'all', status: 'all', guest_type: 'all' };
  expect(await listWith({}, args)).toMatchObject({ guests: [{ vmid: 100 }, { vmid: 101 }] });
  expect(await listWith(own, args)).toMatchObject({ guests: [{ vmid: 100 }] });
});

test('"all" is every section, and keeps its other meanings', () => {
  expect(toolNamed('list_node_disks').prepare({ sections: 'all' }).args['sections']).toHaveLength(5);
  expect(toolNamed('get_node_status').prepare({ sections: 'all' }).args).toEqual({ sections: ['all'] });
  expect(toolNamed('check_health').prepare({ severity: 'all' }).args).toEqual({ severity: 'info' });
  expect(() => toolNamed('get_metrics').prepare({ timeframe: 'all' })).toThrow('timeframe');
});

test('a status and a type make a plain sentence', async () => {
  expect((await listWith({}, { status: 'stopped', guest_type: 'lxc' }))?.['summary']).toContain('no stopped containers');
});

test('a guest called firewall is not named "all"', async () => {
  expect(await listWith({ name: 'firewall' }, { query: 'all' })).toMatchObject({ guests: [{ vmid: 100 }, { vmid: 101 }] });
});

const RENAME = {
  guest: (lab: HomeLab) => lab.addGuest(101, { row: { name: 'all' } }),
  storage: (lab: HomeLab) => Object.assign(lab.storages[1], { storage: 'all' }),
  user: (lab: HomeLab) => {
    lab.responses['/access/users'] = [{ userid: 'all@pve', enable: 1 }];
    lab.tasks[0].user = 'all@pve';
  },
};

test.each([
  ['list_snapshots', 'vmid', 'guest'],
  ['list_storage_content', 'storage', 'storage'],
  ['list_storage_content', 'name', 'storage'],
  ['review_access', 'user', 'user'],
  ['list_recent_tasks', 'user', 'user'],
])('%s %s=all is no filter, unless a %s has that name', async (tool, key, kind) => {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.addTask('qmstop', 100, 90);
  lab.addTask('qmstart', 100, 60);
  const read = async (args: object) => (await lab.ask(tool, args, { form: 'structured' })).structured;
  expect(await read({ [key]: 'all' })).toEqual(await read({}));
  RENAME[kind](lab);
  const named = await read({ [key]: 'all' });
  expect(named.summary).toMatch(/\ball\b/);
  expect(named).not.toEqual(await read({}));
});
