/** What else goes down with a storage's server, or with the node whose guest serves it. */
import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const ask = async (lab, tool, args = {}) => (await lab.ask(tool, args, { form: 'structured', maxChars: 1e6 })).structured;

describe('the other storages at one address', () => {
  /** The job writes to `nas`. On `nas-vm`, VM 100 has a disk, and VM 101 an ISO image. */
  function labWith(neighbour = {}, own = {}) {
    const lab = new HomeLab();
    const share = { type: 'nfs', server: '192.0.2.50', shared: 1, total: 900 * GIB, used: 90 * GIB };
    lab.storages.push(
      { ...share, storage: 'nas', export: '/backups', content: 'backup', ...own },
      { ...share, storage: 'nas-vm', export: '/vms', content: 'images,iso', ...neighbour },
    );
    lab.jobs[0].storage = 'nas';
    lab.addGuest(100, { config: { scsi1: 'nas-vm:100/vm-100-disk-1.qcow2,size=8G' } });
    lab.addGuest(101, { config: { ide2: 'nas-vm:iso/debian.iso,media=cdrom' } });
    return lab;
  }
  const neighboursIn = ({ summary }) => /fails, (.*) would go down too/.exec(summary)?.[1];
  const askAbout = (lab, storage) => ask(lab, 'search_inventory', { depends_on: `storage:${storage}` });

  test('are named with what they hold, but are no dependents', async () => {
    const answer = await askAbout(labWith(), 'nas');
    expect(neighboursIn(answer)).toBe('nas-vm (data of 100)');
    expect(answer.dependents.map(({ kind }) => kind)).toEqual(['backup job']);
    expect(neighboursIn(await askAbout(labWith(), 'nas-vm'))).toBe('nas (backups)');
  });

  test('include the guests of nodes that lack the storage itself', async () => {
    const lab = labWith({}, { nodes: 'pve2' });
    lab.nodes.push('pve2');
    expect(neighboursIn(await askAbout(lab, 'nas'))).toBe('nas-vm (data of 100)');
  });

  test("hold at least those guests' data if another guest wasn't read", async () => {
    const lab = labWith();
    lab.fails = ({ path }) => (path.includes('/101/') ? { status: 500, reason: 'it broke' } : undefined);
    expect(neighboursIn(await askAbout(lab, 'nas'))).toBe('nas-vm (data of at least 100)');
  });

  test("hold at least those guests' data if others may be hidden", async () => {
    const lab = labWith();
    lab.privileges = lab.privileges.filter((privilege) => privilege !== 'VM.Audit');
    expect(neighboursIn(await askAbout(lab, 'nas'))).toBe('nas-vm (data of at least 100)');
  });

  test.each([
    ['has another address', { server: '192.0.2.51' }, {}],
    ['is disabled', { disable: 1 }, {}],
    ['is on each node itself', { server: 'localhost' }, { server: 'localhost' }],
  ])('leave out one that %s', async (_, neighbour, own) => {
    expect(neighboursIn(await askAbout(labWith(neighbour, own), 'nas'))).toBeUndefined();
  });
});

test.each([
  ['10.0.0.40', [true, false]],
  ['10.0.0.41', [false, false]],
])('if a container has the address %s, the overview says on these nodes that backups go down: %o', async (address, expected) => {
  const lab = new HomeLab();
  lab.nodes.push('pve2');
  lab.addGuest(101, { type: 'lxc', address, config: { net0: `name=eth0,bridge=vmbr0,ip=${address}/24` } });
  const { nodes } = await ask(lab, 'get_cluster_overview');
  expect(nodes.map((row) => /pbs.*backups included/.test(row.if_node_fails))).toEqual(expected);
});

test("the overview names no backups on a guest's share that holds none", async () => {
  const lab = new HomeLab();
  lab.nodes.push('pve2');
  lab.storages.push({ storage: 'media', type: 'nfs', server: '10.0.0.41', export: '/iso', content: 'iso', shared: 1 });
  lab.addGuest(101, { type: 'lxc', config: { net0: 'name=eth0,bridge=vmbr0,ip=10.0.0.41/24' } });
  const [{ if_node_fails }] = (await ask(lab, 'get_cluster_overview')).nodes;
  expect(['media', 'backups'].map((word) => if_node_fails.includes(word))).toEqual([true, false]);
});
