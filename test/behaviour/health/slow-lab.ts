/** A home lab with 25 guests and planted alarms, in which one kind of endpoint is as slow as it can be on a real node. */
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

/** The planted alarms, and the kinds of slowness that may cost them. */
const PLANTED = {
  'PVE-G37 101': [], // Down after a failed start
  'PVE-G30 102': ['storage content'], // A missing ISO image
  'PVE-G03 103': [], // A full container
  'PVE-G28 100': ['stuck VMs'], // A full file system in the first VM, whose agent queues behind the statuses
  'PVE-B09 104': [], // An old backup
  'PVE-D01 pve1 /dev/sda': [],
  'PVE-D03 pve1 tank': [],
  'PVE-N18 pve1': ['backup lists'], // The journal is read after them
};

/** An ordinary request takes this long, in milliseconds. */
const USUAL_MS = 30;

export function slowLab() {
  const lab = new HomeLab();
  lab.addGuest(100, { fileSystems: [{ share: 0.99 }] });
  lab.addGuest(101, { status: 'stopped' });
  lab.addTask('qmstart', 101, 3 * DAY, 'start failed: QEMU exited with code 1');
  lab.addGuest(102, { config: { ide2: 'local:iso/gone.iso,media=cdrom' } });
  lab.addGuest(103, { type: 'lxc', row: { disk: 8.5e9 } });
  lab.addGuest(104, { backupAges: [5 * DAY] });
  for (let vmid = 105; vmid < 125; vmid += 1) lab.addGuest(vmid);
  lab.disks[0].health = 'FAILED';
  lab.pools[0].health = 'DEGRADED';
  lab.privileges.push('Sys.Syslog');
  const entry = (age: number, msg: string) => ({ t: 1e6 * (NOW - age), id: 'kernel', p: 3, msg });
  const cursor = (age: number, i: number) => ({ ty: 'cursor', c: `s=1;i=${i};b=1;t=${(1e6 * (NOW - age)).toString(16)}` });
  const lines = [entry(9 * DAY, 'eno1: link is up'), entry(HOUR, 'igc 0000:0b:00.0 eno1: PCIe link lost, device now detached')];
  lab.responses['/nodes/{node}/journal'] = [cursor(9 * DAY, 1), ...lines, cursor(HOUR, 2)];
  lab.takes = () => USUAL_MS;
  return lab;
}

/** Slows down the requests to a path: those of the last `guestCount` guests, or else all. */
export function slowDown(lab: HomeLab, path: RegExp, ms: number, guestCount?: number) {
  const { takes } = lab;
  const isAffected = (job) => guestCount === undefined || lab.guests.slice(-guestCount).includes(lab.guestOf(job));
  lab.takes = (job) => (path.test(job.path) && isAffected(job) ? ms : takes(job));
}

export function silenceAgents(lab: HomeLab, count: number) {
  for (const guest of lab.guests.slice(-count)) guest.agent = 'silent';
  slowDown(lab, /\/agent\//, 3_000, count);
}

export function alarmsOf({ viewData: { details } }) {
  const rows = (details?.check ?? []).map((_, at) =>
    Object.fromEntries(Object.keys(details).map((key) => [key, details[key][at]])),
  );
  return rows.filter(({ severity }) => severity !== 'info');
}

/** Returns the planted alarms that an answer lacks, although they don't need the slow data. */
export function missedAlarms(answer, tool: string, slowness?: string) {
  const found = alarmsOf(answer).map(({ check, on }) => `${check} ${on}`);
  // The overview reads no journal.
  const expected = Object.keys(PLANTED).filter((alarm) => tool === 'check_health' || !alarm.startsWith('PVE-N18'));
  return expected.filter((alarm) => !PLANTED[alarm].includes(slowness) && !found.includes(alarm));
}
