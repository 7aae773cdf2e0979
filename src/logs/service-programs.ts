/** Connects systemd's services with the programs that log for them. */

import { groupBy } from '../util/collections/group-by.ts';
import type { Bucket } from './tally.ts';
import { isProblem, isTransient } from './tone.ts';

const FAILED = /^([\w.-]+)(?:@\S*)?\.service: Failed with result/;
const LAST_SECONDS = 10;

/** The daemons that log under another name than that of their service. */
const PROGRAMS: ReadonlyMap<string, string> = new Map([
  ['pve-cluster', 'pmxcfs'],
  ['ssh', 'sshd'],
  ['rpc-statd', 'rpc.statd'],
  ['nfs-idmapd', 'rpc.idmapd'],
  ['chrony', 'chronyd'],
  ['zfs-zed', 'zed'],
  ['smartmontools', 'smartd'],
  ['mdmonitor', 'mdadm'],
  ['dm-event', 'dmeventd'],
  ['pve-daily-update', 'pveupdate'],
  ['nut-monitor', 'upsmon'],
  ['nut-server', 'upsd'],
  ['nut-driver', 'usbhid-ups'],
]);

/** systemd only says that a service failed. Why it did is in what its daemon said just before. */
export function lastWordsIn(buckets: readonly Bucket[]): ReadonlySet<Bucket> {
  const ofSystemd = buckets.filter(({ template }) => template.family === 'systemd');
  const failures = groupBy(ofSystemd, ({ template }) => programOf(FAILED.exec(template.text)?.[1] ?? ''));
  return new Set(
    buckets.filter(({ template: { program, tone, text }, first, last }) => {
      const ofService = failures.get(program);
      if (ofService === undefined || !isProblem(tone) || isTransient(text)) return false;
      return ofService.some((failure) => failure.last >= first && failure.first - last < LAST_SECONDS);
    }),
  );
}

/** The services that a program logs for under another name. */
export function servicesOf(program: string): readonly string[] {
  return [...PROGRAMS.keys()].filter((service) => programOf(service) === program);
}

/** @param service without `.service` and without an instance */
export function programOf(service: string): string {
  return PROGRAMS.get(service) ?? service;
}
