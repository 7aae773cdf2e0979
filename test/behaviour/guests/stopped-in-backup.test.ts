/** To back up a stopped VM, Proxmox VE starts its process, halted. The VM is as stopped as before. */
import { expect, test } from 'vitest';
import { DAY, HOUR, HomeLab } from '../../support/home-lab.ts';

const STRUCTURED = { form: 'structured' };

/** VM 100 was started yesterday and has crashed since. Its stopped clone, 101, has the same MAC address as the running 102. */
function labInBackup({ lock = 'backup', live = {} } = {}) {
  const lab = new HomeLab();
  const halted = { status: 'prelaunch', uptime: 190, live: { status: 'running', 'running-qemu': '10.0.2', pid: 5100, ...live } };
  const sharedNic = { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0' };
  lab.addGuest(100, { ...halted, config: { lock } });
  lab.addGuest(101, { ...halted, config: { lock, onboot: 0, ...sharedNic } });
  lab.addGuest(102, { config: sharedNic });
  lab.addTask('qmstart', 100, DAY);
  lab.addTask('vzdump', 100, HOUR / 10, 'running');
  lab.addTask('vzdump', 101, HOUR / 10, 'running');
  return lab;
}

test('it is stopped in lists and in its live status, which has no uptime', async () => {
  const lab = labInBackup();
  const { structured: list } = await lab.ask('list_guests', { status: 'stopped' }, STRUCTURED);
  expect(list.guests.map(({ vmid }) => vmid)).toEqual([100, 101]);
  const { structured } = await lab.ask('get_guest_status', { vmid: 100 }, STRUCTURED);
  expect(structured.status).toMatchObject({ status: 'stopped', lock: 'backup' });
  expect(Object.keys(structured.status).filter((key) => key.startsWith('uptime'))).toEqual([]);
});

test('it stays stopped if QEMU is too busy to answer the live request', async () => {
  const lab = labInBackup({ live: { qmpstatus: 'running', 'running-qemu': undefined } });
  expect((await lab.ask('get_guest_status', { vmid: 100 }, STRUCTURED)).structured.status.status).toBe('stopped');
});

test('with another lock, its state is the one that QEMU gives', async () => {
  const { structured } = await labInBackup({ lock: 'migrate' }).ask('get_guest_status', { vmid: 100 }, STRUCTURED);
  expect(structured.status.status).toBe('prelaunch');
});

test('the checks judge it as they do before its backup', async () => {
  const { structured } = await labInBackup().ask('check_health', { check: ['G02', 'G20', 'G37'] }, STRUCTURED);
  const grades = structured.findings.map(({ id, severity }) => `${id} ${severity}`);
  expect(grades.sort()).toEqual(['PVE-G20 info', 'PVE-G37 warning']);
});
