import { expect, test } from 'vitest';
import { DAY, scopeOf } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { examine } from '../run/examine.ts';
import { selectChecks } from '../run/select-checks.ts';

test.each([
  [20, 'warning', 12],
  [2, 'info', 0],
  [40, 'warning', 0],
])(
  'a question about a guest without onboot that has run for %i days gives a %s, and reads %i others',
  async (days, severity, others) => {
    const inventory = parseInventory([
      { type: 'node', node: 'n1', status: 'online', maxmem: 1, uptime: (days + 1) * DAY },
      ...Array.from({ length: 30 }, (_, i) => ({
        type: 'qemu',
        vmid: 100 + i,
        node: 'n1',
        status: 'running',
        uptime: days * DAY,
      })),
    ]);
    const read = new Set<unknown>();
    const call = stubCall((path, { vmid }) => {
      if (!path.endsWith('/config')) return [];
      read.add(vmid);
      return { onboot: 1 };
    });
    const request = { checks: selectChecks({ check: ['G23'] }), vmid: 100, nodeToQuery: 'n1', isAboutAll: false };
    const { verdict } = await examine(call, { ...scopeOf([]).base, inventory }, request);
    expect([verdict.findings.map((found) => found.severity), read.size]).toEqual([[severity], others]);
  },
);
