import { storage } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';
import { withFurtherFaults } from './further-faults.ts';

const backups = storage('backups', { content: ['backup'] });

const firstFaults: Cases = {
  'PVE-S20': {
    fires: {
      silentStorages: [
        { node: 'n1', how: 'inactive', suspects: [storage('disks')] },
        { node: 'n2', how: 'hangs', suspects: [backups] },
        { node: 'n3', how: 'hangs', suspects: [storage('disks'), backups] },
      ],
    },
    on: ['disks', 'backups:warning', 'n3:warning'],
    repaired: { silentStorages: [], storages: [storage('disks')] },
    near: [{ silentStorages: [] }],
  },
};

export const SILENT_STORAGE_CASES = withFurtherFaults(firstFaults, {
  'PVE-S20': { silentStorages: [{ node: 'n4', how: 'hangs', suspects: [backups] }] },
});
