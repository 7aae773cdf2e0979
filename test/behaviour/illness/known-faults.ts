/**
 * The false answers that the sweeps find, and that aren't fixed yet. Their trials are expected to fail, and only as `shows` says.
 * A trial that passes, or a name that no trial has, fails its test. So whoever fixes one of these deletes its entry.
 */
export const KNOWN_FAULTS = [
  {
    what: 'A guest that HA could only have recovered to hv3 "shows no problems" once hv3 is off.',
    shows: /good news: The guest itself/,
    trials: { 'answers in the barn': { 'get_guest {"vmid":100}': ['node hv3 is off'] } },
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
    what: "A failed read takes a guest's clock out of an answer that has no gap.",
    shows: /clock_offset\w+ changes in silence/,
    trials: {
      'answers on the company': { 'get_guest {"vmid":100,"sections":["agent"]}': ['deadline 13'] },
    },
  },
];
