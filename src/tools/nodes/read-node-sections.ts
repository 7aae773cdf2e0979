/** Reads the sections of get_node_status that take a request or two each, and turns them into records and summaries. */

import { formatDuration, inSentence } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { gather, NOT_ASKED } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { clockFault } from '../../health/nodes/clock-fault.ts';
import type { Call } from '../../pve/api/call.ts';
import { readServices } from '../../pve/inventory/read-services.ts';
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
import { notesSection, withheldNotice } from '../common/withheld-notes.ts';
import {
  clockRecord,
  packageRows,
  pressureRecord,
  serviceClauses,
  serviceRows,
  subscriptionRecord,
  versionClauses,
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

/** Resolves `sections=`. `all` leaves out `reboot`, which reads every guest of the node. */
export function wantedSections(requested: readonly (Section | 'all' | 'reboot')[] | undefined): readonly Section[] {
  if (requested === undefined || requested.length === 0) return DEFAULT_SECTIONS;
  return requested.includes('all') ? SECTIONS : SECTIONS.filter((s) => requested.includes(s));
}

export async function readNodeSections(call: Call, node: string, wanted: readonly Section[]) {
  const readIf = <T>(isWanted: boolean, reader: (call: Call, node: string) => Promise<T>) =>
    isWanted ? attempt({ node }, () => reader(call, node)) : NOT_ASKED;
  const wants = (section: Section): boolean => wanted.includes(section);
  const pressureRead = readIf(wants('pressure'), readPressure);
  const { data, ...gaps } = await gather({
    status: readIf(wants('status'), readNodeStatus),
    services: readIf(wants('services'), readServices),
    clock: readIf(wants('time'), readNodeClock),
    versions: readIf(wants('versions'), readNodeVersions),
    subscription: readIf(wants('subscription'), readSubscription),
    dns: readIf(wants('dns'), readDns),
    pressure: pressureRead,
    config: readIf(wants('config') || wants('notes'), readNodeConfig),
    hosts: readIf(wants('hosts'), readHosts),
    netstat: readIf(wants('netstat'), readNetstat),
    backup: readIf(wants('backup_defaults'), readBackupDefaults),
  });
  const { status, services, clock, versions, subscription, dns, pressure, config, hosts, netstat, backup } = data;
  const fault = clock && clockFault(clock, (name) => thresholdOf(call.session.health.thresholds, name));
  const lacksPressure = wants('pressure') && pressure === undefined && (await pressureRead).problems.length === 0;
  // With the status, the health checks judge the services and the clock, so those need no summary.
  const lacksHealthChecks = !wants('status');
  const notes = config && wants('notes') ? (config.notes ?? '') : undefined;
  return {
    status,
    services,
    clock,
    clockFault: fault,
    sections: {
      services_not_running: services && serviceRows(services),
      time: clock && clockRecord(clock),
      versions: versions && versionRecord(versions),
      packages: versions && packageRows(versions),
      subscription: subscription && subscriptionRecord(subscription),
      dns,
      pressure: pressure && pressureRecord(pressure),
      config: config && wants('config') ? Object.fromEntries(config.values.entries()) : undefined,
      notes: notesSection(call, notes),
      hosts,
      netstat,
      backup_defaults: backup && Object.fromEntries(backup),
    },
    summaries: [
      ...(versions === undefined ? [] : versionClauses(versions)),
      subscription?.status && describeSubscription(subscription.status),
      dns && describeNameServers(dns.servers),
      ...(lacksHealthChecks && services !== undefined ? serviceClauses(services) : []),
      lacksHealthChecks && fault === undefined && describeCorrectClock(clock?.ahead),
      lacksPressure && 'it has no pressure samples, which only release 9.0 and later record',
    ].filter((clause) => typeof clause === 'string'),
    withheld: withheldNotice(call, Boolean(notes)),
    gaps,
  };
}

function describeSubscription(status: string): string {
  return status === 'notfound' ? 'it has no subscription' : `its subscription is ${status}`;
}

function describeNameServers(servers: readonly string[]): string {
  return servers.length === 0 ? 'it has no name server' : `it resolves names with ${inSentence(servers)}`;
}

function describeCorrectClock(secondsAhead: number | undefined): string | undefined {
  if (secondsAhead === undefined) return undefined;
  return `its clock is within ${formatDuration(Math.max(1, Math.abs(secondsAhead)))} of this MCP server's`;
}
