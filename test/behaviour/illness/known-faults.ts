/**
 * The false answers that the sweeps find, and that aren't fixed yet. Their trials are expected to fail, and only as `shows` says.
 * A trial that passes, or a name that no trial has, fails its test. So whoever fixes one of these deletes its entry.
 */
const deadlines = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => `deadline ${first + at}`);

const CEPH = ['/storage', '/cluster/ceph/status', ...['crush', 'osd', 'pool'].map((list) => `/nodes/{node}/ceph/${list}`)];

export const KNOWN_FAULTS = [
  {
    what: "A Ceph pool, even a full one, shows more free space than it can take if Ceph can't be read, and nothing says so.",
    shows: /free_bytes changes/,
    trials: {
      'answers in the barn': {
        'check_capacity {}': [...CEPH, ...deadlines(26, 27)],
        'check_capacity {"node":"hv1"}': [...CEPH, ...deadlines(19, 21)],
        'list_storage {}': [...CEPH, 'deadline 11', ...deadlines(14, 15)],
      },
    },
  },
  {
    what: 'A guest that HA could only have recovered to hv3 "shows no problems" once hv3 is off.',
    shows: /good news: The guest itself/,
    trials: { 'answers in the barn': { 'get_guest {"vmid":100}': ['node hv3 is off'] } },
  },
  {
    what: "A node's crash of three days ago becomes a guest's warning, only because a request to that node is interrupted.",
    shows: /PVE-N17 pve1\] becomes warning/,
    trials: {
      'answers on the company': {
        'check_health {"vmid":100}': ['/nodes/{node}/disks/zfs', '/nodes/{node}/disks/zfs/{name}'],
        'get_guest {"vmid":100,"guest_type":"qemu"}': [
          '/nodes/{node}/disks/zfs/{name}',
          '/nodes/{node}/sdn/zones/{zone}/bridges',
        ],
      },
    },
  },
  {
    what: "VMs that are paused on purpose are said to have stopped responding if their configuration can't be read.",
    shows: /^(?:events|incidents).* is added/,
    trials: {
      'answers on the simulator': {
        'get_incident_timeline {}': ['/nodes/{node}/qemu/{vmid}/pending'],
        'get_incident_timeline {"node":"pve1"}': ['/nodes/{node}/qemu/{vmid}/pending'],
      },
    },
  },
  {
    what: 'The data has an unexpected gap, but the first line names none.',
    shows: /has a gap, but says/,
    trials: {
      'answers on the company': {
        'check_health {"node":"pve1"}': ['node pve3 is off'],
        'list_guests {"sort":"disk"}': ['/nodes/{node}/lxc/{vmid}/pending'],
      },
    },
  },
  {
    what: "A failed read takes a guest's clock, or some of the journal's warnings, out of an answer that has no gap.",
    shows: /clock_offset\w+ changes in silence|figure: \d+ of those shown/,
    trials: {
      'answers on the company': { 'get_guest {"vmid":100,"sections":["agent"]}': ['deadline 12'] },
      'answers in the barn': { 'get_node_log {"node":"hv1"}': ['/nodes/{node}/version'] },
    },
  },
];
