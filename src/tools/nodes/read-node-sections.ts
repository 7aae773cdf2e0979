/** Reads the sections of get_node_status that take a request or two each, and turns them into records and notes. */

import { attempt, mergeGaps, NOT_ASKED } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { readServices } from '../../pve/inventory/read-services.ts';
import { clockFault } from '../../pve/nodes/clock-fault.ts';
import {
  readBackupDefaults,
  readDns,
  readHosts,
  readNetstat,
  readNodeClock,
  readNodeConfig,
  readNodeStatus,
  readPressure,
  readSubscription,
} from '../../pve/nodes/read-node-status.ts';
import { readNodeVersions } from '../../pve/nodes/read-node-versions.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';
import {
  clockRecord,
  packageRows,
  pressureRecord,
  serviceNote,
  serviceRows,
  subscriptionRecord,
  versionNotes,
  versionRecord,
} from './node-records.ts';

export const SECTIONS = [
  'status',
  'services',
  'time',
  'versions',
  'subscription',
  'dns',
  'pressure',
  'config',
  'notes',
  'hosts',
  'netstat',
  'backup_defaults',
] as const;
type Section = (typeof SECTIONS)[number];

/** The default sections, which are cheap to read and the first ones an administrator checks. */
const DEFAULT_SECTIONS: readonly Section[] = ['status', 'services', 'time'];

/** `all` leaves out `reboot`, which reads every guest of the node. */
export function wantedSections(asked: readonly (Section | 'all' | 'reboot')[] | undefined): readonly Section[] {
  if (asked === undefined || asked.length === 0) return DEFAULT_SECTIONS;
  return asked.includes('all') ? SECTIONS : SECTIONS.filter((s) => asked.includes(s));
}

export async function readNodeSections(call: Call, node: string, wanted: readonly Section[]) {
  const readIf = <T>(isWanted: boolean, reader: (c: Call, n: string) => Promise<T>) =>
    isWanted ? attempt({ node }, () => reader(call, node)) : NOT_ASKED;
  const wants = (section: Section): boolean => wanted.includes(section);
  const readings = await Promise.all([
    readIf(wants('status'), readNodeStatus),
    readIf(wants('services'), readServices),
    readIf(wants('time'), readNodeClock),
    readIf(wants('versions'), readNodeVersions),
    readIf(wants('subscription'), readSubscription),
    readIf(wants('dns'), readDns),
    readIf(wants('pressure'), readPressure),
    readIf(wants('config') || wants('notes'), readNodeConfig),
    readIf(wants('hosts'), readHosts),
    readIf(wants('netstat'), readNetstat),
    readIf(wants('backup_defaults'), readBackupDefaults),
  ]);
  const [status, services, clock, versions, subscription, dns, pressure, config, hosts, netstat, backup] = readings;
  return {
    status: status.data,
    services: services.data,
    clock: clock.data,
    clockFault: clock.data && clockFault(clock.data, (name) => thresholdOf(call.session.health.thresholds, name)),
    sections: {
      services_not_running: services.data && serviceRows(services.data),
      time: clock.data && clockRecord(clock.data),
      versions: versions.data && versionRecord(versions.data),
      packages: versions.data && packageRows(versions.data),
      subscription: subscription.data && subscriptionRecord(subscription.data),
      dns: dns.data,
      pressure: pressure.data && pressureRecord(pressure.data),
      config: config.data && wants('config') ? Object.fromEntries(config.data.values.entries()) : undefined,
      notes: config.data && wants('notes') ? scrubFreeText(config.data.notes ?? '').text : undefined,
      hosts: hosts.data,
      netstat: netstat.data,
      backup_defaults: backup.data && Object.fromEntries(backup.data),
    },
    notes: [
      ...(services.data === undefined ? [] : [serviceNote(services.data)]),
      ...(versions.data === undefined ? [] : versionNotes(versions.data)),
      ...(wants('pressure') && pressure.data === undefined && pressure.problems.length === 0
        ? ['Pressure: no samples on this node. Releases before 9.0 never have any.']
        : []),
    ],
    gaps: mergeGaps(...readings),
  };
}
