import { describe, expect, it } from 'vitest';
import { createHandlerClient } from './area-request.fixture.ts';

const asker = createHandlerClient();
const { ask, reply, rows, row, world } = asker;

/** Collects all OSDs in a CRUSH tree. */
function osds(tree: unknown): Record<string, unknown>[] {
  if (typeof tree !== 'object' || tree === null) return [];
  const children = 'children' in tree && Array.isArray(tree.children) ? tree.children.flatMap(osds) : [];
  return 'type' in tree && tree.type === 'osd' ? [{ ...tree }] : children;
}

describe('Ceph', () => {
  it('reports a down OSD consistently in the status, the tree and the metadata', () => {
    expect(row('/nodes/pve2/ceph/status')).toMatchObject({
      health: { status: 'HEALTH_WARN' },
      osdmap: { num_osds: 4, num_up_osds: 3, num_in_osds: 4 },
    });
    const tree = osds(row('/nodes/pve1/ceph/osd').root);
    expect(tree.filter((osd) => osd.status === 'down').map((osd) => osd.name)).toEqual(['osd.3']);
    expect(tree.find((osd) => osd.name === 'osd.3')).toMatchObject({ total_space: world.areas.ceph.osds[3]?.total });
    expect(row('/cluster/ceph/metadata').osd).toContainEqual(expect.objectContaining({ id: 3, hostname: 'pve2' }));
    expect(Object.keys(row('/cluster/ceph/metadata', { query: { scope: 'versions' } }))).toEqual(['node']);
  });

  it('an OSD that is down and out raises no health check, and has a placeholder for its size', () => {
    const other = createHandlerClient();
    Object.assign(other.world.areas.ceph.osds[3] ?? {}, { in: false });
    expect(other.row('/cluster/ceph/status')).not.toHaveProperty('health.checks.OSD_DOWN');
    expect(osds(other.row('/nodes/pve1/ceph/osd').root)[3]).toMatchObject({ total_space: 1024, reweight: 0 });
  });

  it("OSD ids are strings in the tree, and Ceph's own flags are JSON booleans", () => {
    expect(osds(row('/nodes/pve1/ceph/osd').root).map((osd) => osd.id)).toEqual(['0', '1', '2', '3']);
    expect(row('/nodes/pve1/ceph/pool/vm-pool/status').fast_read).toBe(false);
    expect(rows('/nodes/pve1/ceph/pool').map((pool) => pool.pg_num_min)).toEqual([null, null, null, null]);
  });

  it('individual settings are read from the configuration file and the configuration database', () => {
    const secret = world.canaries.find((canary) => canary.place.includes('restful'))?.value;
    expect(
      ask('/nodes/pve1/ceph/cfg/value', { query: { 'config-keys': 'global:fsid;mgr:mgr/restful/admin/key;osd:nope' } }),
    ).toEqual({
      global: { fsid: world.areas.ceph.fsid },
      mgr: { 'mgr/restful/admin/key': secret },
    });
  });

  it('the log is paged, and missing on a node without a monitor', () => {
    expect(reply('/nodes/pve1/ceph/log', { query: { limit: '2', start: '1' } })).toMatchObject({
      data: [{ n: 2 }, { n: 3 }],
      extra: { total: 6 },
    });
    expect(rows('/nodes/pve3/ceph/log')).toEqual([{ n: 1, t: 'unable to open file - No such file or directory' }]);
  });

  it('can be absent, or installed but not initialised', () => {
    const other = createHandlerClient();
    other.world.areas.ceph.state = 'absent';
    expect(() => other.ask('/nodes/pve1/ceph/osd')).toThrow(
      expect.objectContaining({ status: 500, message: 'binary not installed: /usr/bin/ceph-mon' }),
    );
    other.world.areas.ceph.state = 'bare';
    expect(() => other.ask('/cluster/ceph/status')).toThrow('pveceph configuration not initialized');
    expect(other.rows('/nodes/pve1/ceph').length).toBeGreaterThan(5);
  });

  it('an unknown OSD or pool gives a 500', () => {
    expect(() => ask('/nodes/pve1/ceph/osd/77/metadata')).toThrow(/OSD '77'/);
    expect(() => ask('/nodes/pve1/ceph/pool/nope/status')).toThrow(expect.objectContaining({ status: 500 }));
    expect(() => ask('/nodes/pve1/ceph/osd/2/lv-info')).toThrow(
      /^OSD '2' not found in 'ceph-volume lvm list' on node 'pve1'\.\n/,
    );
  });
});
