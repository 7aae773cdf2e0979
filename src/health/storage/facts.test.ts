import { expect, test } from 'vitest';
import { HOUR, scopeOf } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { examine } from '../run/examine.ts';
import { selectChecks } from '../run/select-checks.ts';

test('the history is read of absent storages that take backups or can be detached, and of no others', async () => {
  const definitions = [
    { storage: 'backups', type: 'nfs' },
    { storage: 'usb', type: 'dir', is_mountpoint: 1, path: '/mnt/usb' },
    { storage: 'images', type: 'nfs' },
    { storage: 'present', type: 'pbs' },
  ];
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    ...definitions.map(({ storage, type }) => {
      return { type: 'storage', node: 'n1', storage, plugintype: type, status: storage === 'present' ? 'available' : 'unknown' };
    }),
  ]);
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: { 'Sys.Audit': 1, 'Datastore.Audit': 1 } };
    if (path === '/storage') return definitions;
    if (path === '/cluster/backup') return [{ id: 'nightly', all: 1, storage: 'backups', schedule: '02:00' }];
    return path.endsWith('/rrddata') ? [1, 2, 3].map((step) => ({ time: step * 12 * HOUR, used: 1 })) : [];
  });
  const request = { checks: selectChecks({ check: ['S01'] }), isAboutAll: false };
  const { facts } = await examine(call, { ...scopeOf([]).base, inventory }, request);
  const absences = ['backups', 'usb'].map((storage) => ({ storage, node: 'n1', isUsual: false, isOfNewNode: false, lasted: 0 }));
  expect(facts.absences.data).toEqual(absences);
});
