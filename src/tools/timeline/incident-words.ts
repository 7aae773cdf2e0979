/** What an incident is called, and what it touched. */

import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { faultTypeOf, problemName } from '../../logs/faults.ts';
import { UNIT } from '../../logs/fold-lines.ts';
import type { Incident } from '../../models/incidents/incidents.ts';
import type { EventSource, TimelineEvent } from '../../models/incidents/timeline.ts';
import { unique } from '../../util/collections/unique.ts';

const CAUSE_CHARS = 150;

const BOOT_NAMES = { clean: 'reboot', abrupt: 'went down without a shutdown', unknown: 'boot' };
/** For events that have neither lines nor a name of their own. */
const SOURCE_NAMES: Partial<Record<EventSource, string>> = {
  ha: 'HA stopped responding',
  task: 'backup failed',
  replication: 'replication failed',
};

/** It quotes no log, so a report may keep it. */
export function incidentName(incident: Incident): string {
  if (incident.events.some(({ fencing }) => fencing !== undefined)) return 'fenced';
  const after = incident.boot?.after;
  return after === undefined ? causeName(incident) : BOOT_NAMES[after];
}

/** Like {@link incidentName}, without regard to a boot. */
export function causeName({ lead, events }: Incident): string {
  const lines = events.find((event) => event.lines?.fault !== undefined)?.lines ?? lead.lines;
  if (lines !== undefined) return problemName(lines);
  return lead.name ?? SOURCE_NAMES[lead.source] ?? 'an incident';
}

/** Its most telling line. A boot keeps its cause, ahead of whatever else its row says. */
export function incidentText({ boot, lead }: Incident): string {
  if (boot === undefined) return lead.what;
  if (lead.lines === undefined) return boot.what;
  const [booted, ...rest] = boot.what.split('; ');
  return [booted, ...loggedBefore(lead), ...rest].join('; ');
}

/** What it is about, and what happened to that. A line that is no known fault has no name, but what came of it may have one. */
export function incidentTitle(incident: Incident): string {
  const { lead, boot, events } = incident;
  const fencing = events.find((event) => event.fencing !== undefined);
  if (fencing !== undefined || boot !== undefined) {
    const cause = boot === undefined || boot === lead ? boot?.name : causeName(incident);
    const after = fencing !== undefined || cause === undefined ? '' : `, after ${cause}`;
    return `Node ${(fencing ?? boot)?.node}: ${incidentName(incident)}${after}`;
  }
  if (lead.source === 'log') return `Cluster log of ${lead.node}`;
  const hasFault = events.some(({ lines }) => lines?.fault !== undefined);
  if (hasFault || lead.lines === undefined) return `${subjectOf(lead)}: ${causeName(incident)}`;
  const outcome = events.find((event) => event.name !== undefined && isOutcomeOf(event, lead));
  return outcome === undefined ? subjectOf(lead) : `${subjectOf(lead)}: ${outcome.name}`;
}

function isOutcomeOf(event: TimelineEvent, { vmid, storages: [first] = [] }: TimelineEvent): boolean {
  // A task of the guest has its own reason, which needn't be this line.
  if (vmid !== undefined) return event.vmid === vmid && event.outage !== undefined;
  return event.storages?.some(({ storage }) => storage === first?.storage) === true;
}

function subjectOf(lead: TimelineEvent): string {
  const { vmid, guestName, node, lines, storages: [storage] = [] } = lead;
  if (vmid !== undefined) return guestName === undefined ? `Guest ${vmid}` : `${guestName} (${vmid})`;
  if (storage !== undefined) return `Storage ${storage.storage}`;
  if (lines === undefined || lines.fault !== undefined) return node ?? 'Cluster';
  const unit = lines.family === 'systemd' ? UNIT.exec(lines.example ?? '')?.[0] : undefined;
  return `${unit ?? lines.program} on ${node}`;
}

/** Why it happened, without what its title says. */
export function incidentReason(incident: Incident): string {
  const { lead, boot, events } = incident;
  const fencing = events.find((event) => event.fencing !== undefined);
  if (fencing !== undefined) return [fencing.what, ...loggedBefore(lead)].join('; ');
  return (boot === undefined ? lead.reason : undefined) ?? incidentText(incident);
}

function loggedBefore({ lines }: TimelineEvent): readonly string[] {
  return lines === undefined ? [] : [`it had logged ${shortenError(groupText(lines), CAUSE_CHARS)}`];
}

/** Tells an incident's events apart in a few words: by their fault, their program, or what their task did. */
export function kindOf({ lines, name, source }: TimelineEvent): string | undefined {
  return faultTypeOf(lines)?.name ?? lines?.program ?? name ?? SOURCE_NAMES[source];
}

export function guestsIn(events: readonly TimelineEvent[]): readonly number[] {
  return unique(events.flatMap(({ vmid, lines }) => lines?.vmids ?? vmid ?? []));
}

export function devicesIn(events: readonly TimelineEvent[]): readonly string[] {
  const ofNode = events.flatMap(({ lines }) => (lines === undefined || lines.vmids.length > 0 ? [] : [lines]));
  const names = ofNode.flatMap(({ names, alike, family, example = '' }) => [
    ...((family === 'systemd' && UNIT.exec(example)) || names),
    ...alike,
  ]);
  // corosync's `host: 2` and `link: 0` mean nothing outside their lines.
  return unique(names).filter((name) => !name.includes(': '));
}
