import { CEPH_CRASH, SAME_INCIDENT_S } from '../../logs/incidents.ts';
import type { Incident } from '../../models/incidents/incident.ts';
import { unique } from '../../util/collections/unique.ts';

/** Captures the unit that a line of systemd is about: `ceph-osd@3` in `ceph-osd@3.service: Failed`. */
const SERVICE_NAME = /^(\S+)\.service:/;

/** If the Ceph daemon that logged an incident's lead event crashed, returns the time of the crash and a title for it. */
export function findCephDaemonCrash({ lead, events }: Incident): { readonly time: number; readonly title: string } | undefined {
  if (lead.kind !== 'journal') return undefined;
  const { program } = lead.lines;
  const nodeEvents = events.filter((event) => event.kind === 'journal').filter(({ node }) => node === lead.node);
  const crash = nodeEvents.find(({ lines }) => lines.program === program && CEPH_CRASH.test(lines.example ?? ''));
  if (crash === undefined) return undefined;
  // Only systemd says which of the node's daemons it was.
  const nearbyEvents = nodeEvents.filter(({ time }) => Math.abs(time - crash.time) <= SAME_INCIDENT_S);
  const units = nearbyEvents.flatMap(({ lines }) => SERVICE_NAME.exec(lines.example ?? '')?.[1] ?? []);
  const instances = unique(units.filter((name) => name.startsWith(`${program}@`)));
  const service = instances.length === 1 ? instances[0] : program;
  return { time: crash.time, title: `Service ${service} crashed on ${crash.node}` };
}
