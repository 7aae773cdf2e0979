import { detail, details, guest } from '../../support/health-facts.ts';
import { MODEL_TIME, nodeRule, reviewFrom, type SmallCluster, type SmallGuest } from '../../support/small-cluster.ts';
import type { Cases } from './case.ts';

const given = (cluster: SmallCluster) => ({ placement: reviewFrom(cluster) });
const managed = (part: SmallGuest, rest: SmallCluster = {}) => given({ guests: { 100: { ha: 'started', ...part } }, ...rest });
const onTank = { scsi0: 'tank:vm-100-disk-0' };
const voice = { scsi0: 'nas:100/vm-100-disk-0.raw', net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=40' };
const narrow = { vmbr0: { bridge_vids: '10 20' } };
const failing = { fail_count: 400, last_sync: MODEL_TIME - 9 * 86_400 };
const unmanaged = (config: Record<string, unknown>, nodes: NonNullable<SmallCluster['nodes']>) => ({
  ...given({ nodes, guests: { 100: {} } }),
  details: details(detail(guest(100), config)),
});
const unrecoverable = (config: Record<string, unknown>) =>
  given({
    nodes: { n1: {}, n2: narrow, n3: narrow },
    guests: {
      100: { ha: 'started', config },
      101: { ha: 'started' },
      102: { ha: 'started', config: voice },
      103: { ha: 'started', config: onTank },
    },
    rules: [nodeRule('vm:101,vm:103', 'n1', { strict: 1 })],
  });
const pair = (part: SmallGuest, nodes?: SmallCluster['nodes']) =>
  given({ guests: { 100: { ha: 'started', ...part }, 101: { ha: 'started', ...part } }, ...(nodes && { nodes }) });
const withLocalDisks = (config: Record<string, unknown>) =>
  given({
    guests: {
      100: { ha: 'started', config },
      101: { ha: 'started', config: { scsi0: 'tank:a' }, replicas: { n2: { last_sync: 0 } } },
      102: { ha: 'started', config: { scsi0: 'tank:a', scsi1: 'tank:b,replicate=0' }, replicas: { n2: {} } },
      103: { ha: 'started', config: { scsi0: 'tank:a', scsi1: 'lvm:c' }, replicas: { n2: {} } },
    },
  });

export const cases: Cases = {
  'PVE-H13': {
    fires: unrecoverable(onTank),
    on: ['100', '101', '102', '103:info', '103:info'],
    second: unrecoverable({ ...onTank, hostpci0: '0000:01:00.0' }),
    near: [
      managed({}),
      managed({ ha: 'stopped', status: 'stopped', config: onTank }),
      managed({ config: onTank }, { nodes: { n1: {} } }),
      // Other checks report a quorum that would be lost, and nodes that are down.
      managed({}, { nodes: { n1: {}, n2: { offline: true } } }),
      managed({}, { nodes: { n1: {}, n2: {} } }),
    ],
  },
  'PVE-H14': {
    fires: managed({ config: onTank, replicas: { n2: failing } }, { nodes: { n1: {}, n2: {} } }),
    on: ['100'],
    second: pair({ config: onTank, replicas: { n2: failing } }, { n1: {}, n2: {} }),
    near: [managed({ config: onTank, replicas: { n2: {}, n3: {} } }), managed({ replicas: { n2: failing } })],
  },
  'PVE-H15': {
    fires: managed({ config: onTank, replicas: { n2: {} } }),
    on: ['100'],
    second: pair({ config: onTank, replicas: { n2: {} } }),
    near: [managed({ config: onTank, replicas: { n2: {} } }, { rules: [nodeRule('vm:100', 'n1,n2', { strict: 1 })] })],
  },
  'PVE-H16': {
    fires: managed({ memory: 50 }, { nodes: { n1: {}, n2: { free: 43 } } }),
    on: ['n1'],
    second: given({
      guests: { 100: { ha: 'started', memory: 50 }, 101: { ha: 'started', memory: 50, node: 'n2' } },
      nodes: { n1: { free: 43 }, n2: { free: 43 } },
    }),
    near: [
      managed({ memory: 43 }, { nodes: { n1: {}, n2: { free: 43 } } }),
      given({ guests: { 100: { memory: 50 } }, nodes: { n1: {}, n2: { free: 43 } } }),
    ],
  },
  'PVE-H17': {
    fires: managed({ haRow: { group: 'g' } }, { groups: [{ group: 'g', nodes: 'n2:2,n1:1', nofailback: 1 }] }),
    on: ['100'],
    second: given({
      guests: { 100: { ha: 'started', haRow: { group: 'g' } }, 101: { ha: 'started', haRow: { group: 'g' } } },
      groups: [{ group: 'g', nodes: 'n2:2,n1:1', nofailback: 1 }],
    }),
    near: [
      managed({}, { rules: [nodeRule('vm:100', 'n2,n1')] }),
      managed({}, { rules: [nodeRule('vm:100', 'n2:2,n1:1')], nodes: { n1: {}, n2: { lrm: 'maintenance mode' }, n3: {} } }),
      managed({ ha: 'migrate' }, { rules: [nodeRule('vm:100', 'n2:2,n1:1')] }),
    ],
  },
  'PVE-G16': {
    fires: given({
      guests: {
        100: { ha: 'started', config: { hostpci0: '0000:01:00.0' } },
        200: { ha: 'started', type: 'lxc', config: { dev0: '/dev/ttyUSB0' } },
        201: { ha: 'started', type: 'lxc', config: { mp0: '/srv/x,mp=/x' } },
      },
    }),
    on: ['100', '200', '201'],
    second: given({
      guests: {
        100: { ha: 'started', config: { hostpci0: '0000:01:00.0' } },
        200: { ha: 'started', type: 'lxc', config: { dev0: '/dev/ttyUSB0', dev1: '/dev/ttyUSB1' } },
        201: { ha: 'started', type: 'lxc', config: { mp0: '/srv/x,mp=/x' } },
      },
    }),
    near: [
      given({ guests: { 100: { config: { hostpci0: '0000:01:00.0' } } } }),
      managed({ config: { hostpci0: 'mapping=gpu', usb0: 'spice,usb3=1' } }),
    ],
  },
  'PVE-G18': {
    // No replication job, a job that never succeeded, a disk with `replicate=0`, and a disk that can't be replicated.
    fires: withLocalDisks(onTank),
    on: ['100', '101', '102', '103'],
    second: withLocalDisks({ ...onTank, scsi1: 'tank:vm-100-disk-1' }),
    near: [
      managed({ config: { ide2: 'local:iso/a.iso,media=cdrom' } }),
      managed({ config: onTank, replicas: { n2: {} } }),
      managed({ config: { scsi1: '/dev/mapper/lun7,shared=1' } }),
      // A storage that the token can't see might be shared.
      managed({ config: { scsi0: 'hidden:100/a.raw' } }),
    ],
  },
  'PVE-W20': {
    fires: unmanaged(voice, { n1: {}, n2: narrow }),
    on: ['100'],
    second: unmanaged({ ...voice, net1: 'virtio=BC:24:11:00:00:02,bridge=vmbr0,tag=50' }, { n1: {}, n2: narrow }),
    near: [
      unmanaged(voice, { n1: {}, n2: { vmbr0: { bridge_vids: '10 30-50' } } }),
      unmanaged(voice, { n1: narrow, n2: narrow }),
      unmanaged({ ...voice, ...onTank }, { n1: {}, n2: narrow }),
    ],
  },
};
