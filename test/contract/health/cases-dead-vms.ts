import type { Guest } from '../../../src/pve/inventory/inventory.ts';
import { DAY, detail, details, guest, NOW } from '../../support/health-facts.ts';
import type { Cases } from './case.ts';

const ALIVE = { readAt: NOW, wasRunning: true, isMonitorSilent: false, reportedAt: NOW - 1, disksIdle: 2000 };

function vms(vmids: readonly number[], vitals: Partial<typeof ALIVE>, part: Partial<Guest> = {}) {
  const list = vmids.map((vmid) => guest(vmid, { uptime: DAY, cpu: 0, vitals: { ...ALIVE, ...vitals }, ...part }));
  return {
    liveStatus: details(...list.map((vm) => detail(vm, {}))),
    agents: details(...list.map((vm) => detail(vm, {}, { agent: 'silent' }))),
    reportClocks: new Map([['n1', 0]]),
  };
}

const FROZEN = { isMonitorSilent: true };
const PANICKED = { reportedAt: NOW - 1200 };

/** dead-vms.test.ts has more of their innocent twins. */
export const deadVmCases: Cases = {
  'PVE-G40': {
    fires: vms([100], FROZEN),
    on: ['100'],
    near: [vms([100], {}), vms([100], FROZEN, { lock: 'backup' })],
    second: vms([100, 101], FROZEN),
  },
  'PVE-G41': {
    fires: vms([100], PANICKED),
    on: ['100'],
    near: [vms([100], {}), vms([100], PANICKED, { status: 'paused' })],
    second: vms([100, 101], PANICKED),
  },
};
