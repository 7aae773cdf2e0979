/** Lets a real fault arrive while something that can't have caused it is off. Its alarm must come as early as without that. */
import { ApiError } from '../../../src/api/errors.ts';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { isNewOrWorseAlarm } from '../../../src/report/compare/classify-changes.ts';
import { ReportWorld } from '../../support/report-world.ts';
import type { Trial } from './sweeps.ts';

const MAX_MORNINGS = 4;

const ofGuest = (change) => (world) => Object.assign(world.guest(100), change);

/** Each fault with the check that reports it. Guest 100 is on n1. */
const FAULTS = {
  'all backup jobs are disabled': [CHECK.noBackupJob, (world) => world.jobs.map((job) => Object.assign(job, { enabled: false }))],
  "a job's NAS dies": [CHECK.storageUnreachable, (world) => Object.assign(world.nas, { state: 'dead' })],
  "a guest's backups fail": [CHECK.backupJobFailing, ofGuest({ fails: true })],
  'a disk is left out of backups': [CHECK.diskExcludedFromBackups, ofGuest({ savesData: false })],
  'a lock is left behind': [CHECK.staleLock, ofGuest({ lock: 'snapshot' })],
  'HA gives up on a guest': [CHECK.haResourceInError, ofGuest({ ha: 'error' })],
  'a port is opened to everyone': [CHECK.guestPortExposed, ofGuest({ firewall: { isOn: true, isExposed: true } })],
};

const OUTAGES = {
  'the spare node is off': (world) => world.offline.add('n3'),
  'a node with other guests is off': (world) => world.offline.add('n2'),
  'an unused backup storage is off': (world) => Object.assign(world.archive, { state: 'dead' }),
  "another guest's configuration fails"(world) {
    const usual = world.override;
    world.override = (path, params, query) =>
      String(params.vmid) === '104' && /pending|config/.test(path)
        ? new ApiError('upstream', 'it broke')
        : usual(path, params, query);
  },
};

/** Plays the mornings after a fault, and returns the one that announces it. The outage begins in the night before morning `from`. */
async function announcementOf(fault: string, { outage = undefined, from = 0 } = {}) {
  const [check, plant] = FAULTS[fault];
  const isOfFault = ({ finding }) => finding.check === check && finding.on !== 'archive';
  const world = new ReportWorld();
  world.nights(7);
  await world.morning();
  plant(world);
  for (let morning = 1; morning <= MAX_MORNINGS; morning += 1) {
    if (morning === from) OUTAGES[outage](world);
    const alarm = (await world.morning()).comparison.changes.filter(isNewOrWorseAlarm).find(isOfFault);
    if (alarm !== undefined) return { morning, words: `${alarm.finding.severity} on morning ${morning}` };
  }
  return { words: `not within ${MAX_MORNINGS} mornings` };
}

/** Each outage begins just before the alarm is due, because a report doubts most what comes together with a new gap. */
export async function realFaultTrials(): Promise<readonly Trial[]> {
  const trials = [];
  for (const fault of Object.keys(FAULTS)) {
    const usual = await announcementOf(fault);
    if (usual.morning === undefined) throw new Error(`even without an outage, no report says that ${fault}`);
    for (const outage of Object.keys(OUTAGES)) {
      async function faults() {
        const { words } = await announcementOf(fault, { outage, from: usual.morning });
        return words === usual.words ? [] : [`is announced ${words}, instead of ${usual.words}`];
      }
      trials.push({ name: `${fault}: ${outage}`, isChosen: true, faults });
    }
  }
  return trials;
}
