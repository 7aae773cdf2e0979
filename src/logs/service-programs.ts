/** Connects systemd's services with the programs that log for them. */

import { groupBy } from '../util/collections/group-by.ts';
import type { Bucket } from './tally.ts';
import { isProblem, isTransient } from './tone.ts';

const FAILED = /^([\w.-]+)(?:@\S*)?\.service: Failed with result/;
const MAX_SECONDS_BEFORE_FAILURE = 10;

/** The daemons that log under another name than that of their service. */
const PROGRAM_BY_SERVICE: ReadonlyMap<string, string> = new Map([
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

/**
 * Returns the errors and warnings that daemons logged just before their service failed. systemd itself doesn't say why it
 * failed.
 */
export function findServiceFailureReasons(buckets: readonly Bucket[]): ReadonlySet<Bucket> {
  const systemdLines = buckets.filter(({ template }) => template.family === 'systemd');
  const failuresByProgram = groupBy(systemdLines, ({ template }) => programOf(FAILED.exec(template.text)?.[1] ?? ''));
  return new Set(
    buckets.filter(({ template: { program, tone, text }, first, last }) => {
      const serviceFailures = failuresByProgram.get(program);
      if (serviceFailures === undefined || !isProblem(tone) || isTransient(text)) return false;
      return serviceFailures.some((failure) => failure.last >= first && failure.first - last < MAX_SECONDS_BEFORE_FAILURE);
    }),
  );
}

/** The services that a program logs for under another name. */
export function servicesOf(program: string): readonly string[] {
  return [...PROGRAM_BY_SERVICE.keys()].filter((service) => programOf(service) === program);
}

/** @param service without `.service` and without an instance */
export function programOf(service: string): string {
  return PROGRAM_BY_SERVICE.get(service) ?? service;
}
