/**
 * Words an incident's name, title and reason, and lists what it affected. An incident is a group of related events; its
 * `lead` is the most informative of them. An event from the journal has `lines`, and `lines.fault` is set if those report a
 * known kind of failure.
 */

import { groupText } from '../../logs/digest-lines.ts';
import { shortenError } from '../../logs/error-line.ts';
import { faultTypeOf, problemName } from '../../logs/faults.ts';
import { SYSTEMD_UNIT } from '../../logs/fold-lines.ts';
import type { Incident } from '../../models/incidents/incident.ts';
import {
  type EventSource,
  findFencing,
  type JournalEvent,
  linesOf,
  type TimelineEvent,
} from '../../models/incidents/timeline.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import { unique } from '../../util/collections/unique.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { findCephDaemonCrash } from './daemon-crash.ts';

const CAUSE_CHARS = 150;

/** Keyed by how the node went down before the boot. */
const BOOT_NAMES = { clean: 'reboot', abrupt: 'went down without a shutdown', unknown: 'boot' };
const BOOT_VERBS = { clean: 'rebooted', abrupt: BOOT_NAMES.abrupt, unknown: 'started' };
export const OUTAGE_VERBS = { down: 'went down', 'left off': 'stayed off after a backup', hung: 'stopped responding' };
/** Fallback names for events that have neither journal lines nor a name of their own. */
const SOURCE_NAMES: Partial<Record<EventSource, string>> = {
  ha: 'HA stopped responding',
  task: 'backup failed',
  replication: 'replication failed',
};

/** Returns a short name, such as `fenced` or `reboot`. The name quotes no log, so a report can save it. */
export function incidentName(incident: Incident): string {
  if (findFencing(incident.events) !== undefined) return 'fenced';
  return incident.boot === undefined ? causeName(incident) : BOOT_NAMES[incident.boot.previousEnd];
}

/** Like {@link incidentName}, without regard to a boot. */
export function causeName({ lead, events }: Incident): string {
  const lines = events.map(linesOf).find((group) => group?.fault !== undefined) ?? linesOf(lead);
  if (lines !== undefined) return problemName(lines);
  return lead.name ?? SOURCE_NAMES[lead.source] ?? 'an incident';
}

/** Returns the text of the lead event or, for a boot, the boot's text with the logged cause inserted after its first clause. */
export function incidentText({ boot, lead }: Incident): string {
  if (boot === undefined) return lead.what;
  if (lead.kind !== 'journal') return boot.what;
  const [bootClause, ...otherClauses] = boot.what.split('; ');
  return [bootClause, ...loggedBefore(lead), ...otherClauses].join('; ');
}

/** What happened, as a sentence without its full stop. It heads the incident on the page, and begins the tool's headline. */
export function incidentTitle(incident: Incident): string {
  const { lead, boot, events } = incident;
  const fencing = findFencing(events)?.fencing;
  if (fencing !== undefined) return `Node ${fencing.node} was ${fencing.isLogged ? '' : 'probably '}fenced`;
  if (boot !== undefined) {
    // A boot leads its incident if no problem preceded it. Its own `name` then says what forced the shutdown, if anything did.
    const cause = boot === lead ? boot.name : causeName(incident);
    return `Node ${boot.node} ${BOOT_VERBS[boot.previousEnd]}${cause === undefined ? '' : `, after ${cause}`}`;
  }
  return titleFromLead(incident);
}

/** Words the title of an incident that has neither a boot nor a fencing. */
function titleFromLead(incident: Incident): string {
  const { lead, events } = incident;
  const { node = 'the cluster', vmid, guestName } = lead;
  if (lead.source === 'log') return `The cluster log shows a problem on ${node}`;
  const guest = vmid === undefined ? undefined : `guest ${labelInSentence({ vmid, name: guestName })}`;
  if (events.some((event) => linesOf(event)?.fault !== undefined))
    return `${node} logged ${causeName(incident)}${guest === undefined ? '' : `, for ${guest}`}`;
  const outage = events.filter((event) => event.kind === 'outage').find((event) => event.vmid === vmid)?.outage;
  if (guest !== undefined && outage !== undefined) return `${capitalise(guest)} ${OUTAGE_VERBS[outage]}`;
  const crash = findCephDaemonCrash(incident);
  if (crash !== undefined) return crash.title;
  const problemWords = incident.level === 'error' ? 'a problem with' : 'a warning about';
  if (lead.kind === 'journal') return `${node} logged ${problemWords} ${guest ?? nameAffectedPart(lead)}`;
  return `${capitalise(causeName(incident))} ${guest === undefined ? `on ${node}` : `for ${guest}`}`;
}

/** Names the storage, systemd unit, device, OSD or program that the lines are about. */
function nameAffectedPart({ lines: { family, program, names, example = '' }, storages = [] }: JournalEvent): string {
  const [storage] = storages;
  if (storage !== undefined) return `storage ${storage.storage}`;
  if (family === 'systemd') return SYSTEMD_UNIT.exec(example)?.[0] ?? program;
  if (program === 'kernel') return names[0] ?? 'the kernel';
  if (program !== 'ceph-osd') return program;
  // An OSD's line begins with its name (`osd.3`), or contains its directory (`/osd/ceph-3`).
  const osd = /(?:^osd\.|\/osd\/ceph-)(\d+)/.exec(example)?.[1];
  return osd === undefined ? 'a Ceph OSD' : `Ceph's osd.${osd}`;
}

/** Says why the incident happened, without repeating its title. */
export function incidentReason(incident: Incident): string {
  const { lead, boot, events } = incident;
  const fencing = findFencing(events);
  if (fencing !== undefined) return [fencing.what, ...loggedBefore(lead)].join('; ');
  if (boot !== undefined) return incidentText(incident);
  return lead.reason ?? lead.what;
}

function loggedBefore(lead: TimelineEvent): readonly string[] {
  return lead.kind === 'journal' ? [`it had logged ${shortenError(groupText(lead.lines), CAUSE_CHARS)}`] : [];
}

/** Tells an incident's events apart in a few words: by their fault, their program, or what their task did. */
export function eventKindName(event: TimelineEvent): string | undefined {
  if (event.kind === 'journal') return faultTypeOf(event.lines)?.name ?? event.lines.program;
  return event.name ?? SOURCE_NAMES[event.source];
}

export function guestsIn(events: readonly TimelineEvent[]): readonly number[] {
  return unique(events.flatMap((event) => linesOf(event)?.vmids ?? event.vmid ?? []));
}

/** Lists the devices, units and addresses named in those journal lines that aren't about a guest. */
export function devicesIn(events: readonly TimelineEvent[]): readonly string[] {
  const nodeLines = events.flatMap((event) => linesOf(event) ?? []).filter(({ vmids }) => vmids.length === 0);
  const names = nodeLines.flatMap(({ names, alike: namesInSimilarLines, family, example = '' }) => {
    const unit = family === 'systemd' ? SYSTEMD_UNIT.exec(example)?.[0] : undefined;
    return unit === undefined ? [...names, ...namesInSimilarLines] : [unit, ...namesInSimilarLines];
  });
  // Drop names such as corosync's `host: 2` and `link: 0`, which mean nothing outside their lines.
  return unique(names).filter((name) => !name.includes(': '));
}
