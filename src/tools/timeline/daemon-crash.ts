import { CEPH_CRASH, SAME_INCIDENT_S } from '../../logs/incidents.ts';
import type { Incident } from '../../models/incidents/incidents.ts';

/** The crash of the Ceph daemon whose line leads an incident. */
export function crashIn({ lead, events }: Incident): { readonly time: number; readonly title: string } | undefined {
  const program = lead.lines?.program;
  const nodeEvents = events.filter(({ node }) => node === lead.node);
  const crash = nodeEvents.find(({ lines }) => lines?.program === program && CEPH_CRASH.test(lines?.example ?? ''));
  if (crash === undefined) return undefined;
  // Only systemd says which of the node's daemons it was.
  const nearbyEvents = nodeEvents.filter(({ time }) => Math.abs(time - crash.time) <= SAME_INCIDENT_S);
  const units = nearbyEvents.flatMap(({ lines }) => /^(\S+)\.service:/.exec(lines?.example ?? '')?.[1] ?? []);
  const [unit = program, ...others] = new Set(units.filter((name) => name.startsWith(`${program}@`)));
  return { time: crash.time, title: `Service ${others.length === 0 ? unit : program} crashed on ${crash.node}` };
}
