import { type GivenFacts, HOUR, NOW } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const LVM = { resources: ['lvm'], what: 'LVM', since: NOW - HOUR, state: 'hangs' } as const;

function hangs(own = {}): GivenFacts {
  return {
    hangs: new Map([
      [
        'n1',
        {
          requests: [],
          isShutOut: false,
          isStatdKnown: true,
          clearingStep: 'restart mcp-proxmox',
          stuckStatd: undefined,
          ...own,
        },
      ],
    ]),
  };
}

export const hangCases: Cases = {
  'PVE-N19': {
    fires: hangs({ requests: [LVM] }),
    on: ['n1'],
    near: [hangs()],
    second: hangs({ requests: [LVM, { ...LVM, resources: ['zfs'], what: 'ZFS' }] }),
  },
};
