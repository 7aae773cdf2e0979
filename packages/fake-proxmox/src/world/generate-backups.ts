/** The backups of generated guests on the large backup server, and the runs that made them. */
import { serverBackup } from './backups-data.ts';
import { FIRST_GENERATED_VMID, generatedPoolNames } from './generate-guests.ts';
import { night } from './nights.ts';
import { createRandom } from './random.ts';
import type { DemoBackup, DemoGuest } from './types.ts';
import { DAY } from './units.ts';
import type { BackupRun } from './vzdump-log.ts';

/** Each of these pools has a job. A script backs up the other guests, by VMID. */
export const POOLS_WITH_JOB: readonly string[] = generatedPoolNames().slice(0, 8);

const JOB_NIGHTS = 4;
/** A node's runs start together, and then each holds its lock for this long. */
const RUN_S = 390;
const VERIFIED: Pick<DemoBackup, 'verification'> = {
  verification: { state: 'ok', upid: 'UPID:pbs2:00000001:0:0:65F00000:verify:bulk:root@pam:' },
};

/** How many nights ago each of a guest's backups was made. Most guests have recent ones, some only stale ones, and some none. */
function nightsOf(vmid: number, seed: string): number[] {
  const random = createRandom(`${seed}/backup/${vmid}`);
  if (random.chance(0.06)) return [];
  const age = random.chance(0.08) ? random.int(5, 60) : 0;
  return Array.from({ length: random.int(2, JOB_NIGHTS) }, (_, day) => age + day);
}

/** The runs on the node that has these guests, newest night first. */
export function generatedRuns(guests: readonly DemoGuest[], now: number, seed: string): BackupRun[] {
  const lastNight = night(now, 0, 4, 0);
  const plans = guests
    .filter(({ vmid }) => vmid >= FIRST_GENERATED_VMID)
    .map((guest) => ({ guest, nights: nightsOf(guest.vmid, seed) }));
  const days = [...new Set(plans.flatMap(({ nights }) => nights))].sort((left, right) => left - right);
  return days.flatMap((day) => {
    const starttime = lastNight - day * DAY;
    const due = plans.filter(({ nights }) => nights.includes(day));
    const jobOf = ({ pool }: DemoGuest): string | undefined =>
      day < JOB_NIGHTS ? POOLS_WITH_JOB.find((one) => one === pool) : undefined;
    return [...new Set(due.map(({ guest }) => jobOf(guest)))].map((pool, place): BackupRun => {
      const members = due.filter(({ guest }) => jobOf(guest) === pool);
      const each = RUN_S / members.length;
      const attempts = members.map(({ guest, nights }, index) => {
        const ctime = starttime + place * RUN_S + Math.floor(index * each);
        const backup = serverBackup('pbs-bulk', guest.vmid, guest.type, ctime, day === nights[0] ? {} : VERIFIED);
        return { backup, seconds: Math.floor(each) };
      });
      const selection = pool === undefined ? members.map(({ guest }) => guest.vmid).join(' ') : `--pool ${pool} --quiet 1`;
      const id = pool === undefined && members.length === 1 ? selection : undefined;
      return { starttime, id, command: `${selection} --storage pbs-bulk --mode snapshot`, waitsForLock: place > 0, attempts };
    });
  });
}
