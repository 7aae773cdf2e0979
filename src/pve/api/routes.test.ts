import { expect, test } from 'vitest';
import { routeOf } from './routes.ts';

test.each([
  [routeOf('/nodes/{node}/status', { node: 'pve1' }), { node: 'pve1', part: 'status on node pve1' }],
  [
    routeOf('/nodes/{node}/storage/{storage}/content', { node: 'pve1', storage: 'nfs' }),
    { node: 'pve1', part: 'storage nfs on node pve1' },
  ],
  [
    routeOf('/nodes/{node}/qemu/{vmid}/agent/get-osinfo', { node: 'pve1', vmid: 102 }),
    { node: 'pve1', part: 'the guest agent of 102 on node pve1' },
  ],
  [routeOf('/nodes/{node}/qemu/{vmid}/config', { node: 'pve1', vmid: 102 }), { node: 'pve1', part: 'guest 102 on node pve1' }],
  [
    routeOf('/nodes/{node}/qemu/{vmid}/status/current', { node: 'pve1', vmid: 102 }),
    { node: 'pve1', part: 'the status of guest 102 on node pve1' },
  ],
  [routeOf('/nodes/{node}/ceph/osd', { node: 'pve1' }), { node: 'pve1', part: 'Ceph on node pve1' }],
  [routeOf('/cluster/ceph/status', {}), { part: 'Ceph' }],
  [routeOf('/cluster/status', {}), { part: '/cluster/status' }],
  // Metric history is replicated, so the entry node handles this request itself.
  [routeOf('/nodes/{node}/rrddata', { node: 'pve1' }), { part: '/nodes/*/rrddata' }],
])('route %# names what a request depends on', ({ node, part }, expected) => {
  expect({ node, part: String(part) }).toEqual(expected);
});
