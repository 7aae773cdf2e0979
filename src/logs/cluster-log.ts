/** What corosync and HA logged about links and fenced nodes. The result holds no text from the journal, except for names of nodes. */

import type { BootSession } from './boot-sessions.ts';
import type { Bucket } from './tally.ts';

/** The last state that was logged for one link to one peer. */
interface LinkState {
  /** The peer's node id. */
  readonly peer: number;
  readonly link: number;
  readonly isUp: boolean;
  readonly time: number;
}

/** HA gave a guest of a fenced node to another node. */
export interface Recovery {
  readonly vmid: number;
  readonly from: string;
  readonly to: string;
  readonly time: number;
}

/** The steps by which a node that is cut off comes to reset itself, in their order. HA also fences one that was shut down. */
export const ISOLATION = ['links', 'quorum', 'watchdog', 'shutdown'] as const;
export type IsolationStep = (typeof ISOLATION)[number];

export interface ClusterLog {
  /** The links, as logged since corosync last started. */
  readonly links: readonly LinkState[];
  /** When that corosync started, if the journal was read so far back. */
  readonly startedAt: number | undefined;
  /** `fenced` and `recoveries` are logged only by the node that was HA's master at the time. */
  readonly fenced: readonly { readonly node: string; readonly time: number }[];
  readonly recoveries: readonly Recovery[];
  /** The steps of {@link ISOLATION} that this node itself went through. */
  readonly isolation: readonly { readonly step: IsolationStep; readonly time: number }[];
}

const COROSYNC_STARTS = /Corosync Cluster Engine .*starting up/;
const LINK_CHANGES = /\bhost: (?<peer>\d+) link: (?<link>\d) is (?<state>up|down)/;
/** A link that a peer's data brings up, and not its heartbeat, gets only this line. */
const LINK_JOINS = /Resetting MTU for link (?<link>\d) because host (?<peer>\d+) joined/;
const FENCED = /^fencing: acknowledged - got agent lock for node '([\w.-]+)'/;
const RECOVERED = /^recover service '\w+:\d+' (?:from|to previous failed and) fenced node '([\w.-]+)'(?: to node '([\w.-]+)')?/;

/** @param buckets oldest first */
export function clusterLogIn(buckets: readonly Bucket[], sessions: readonly BootSession[]): ClusterLog {
  const corosyncLines = buckets.filter(({ template, boot }) => template.program === 'corosync' && boot === buckets.at(-1)?.boot);
  const start = corosyncLines.findLast(({ template }) => COROSYNC_STARTS.test(template.text));
  const haMasterLines = buckets.filter(({ template }) => template.program === 'pve-ha-crm');
  return {
    links: lastLinkStates(corosyncLines.filter(({ lastPlace }) => start === undefined || lastPlace > start.lastPlace)),
    startedAt: start?.last,
    fenced: haMasterLines.flatMap(({ template, first: time }) => {
      const node = FENCED.exec(template.text)?.[1];
      return node === undefined ? [] : [{ node, time }];
    }),
    recoveries: haMasterLines.flatMap(({ template: { text, vmid }, first: time }) => {
      const [, from, to] = RECOVERED.exec(text) ?? [];
      return from === undefined || vmid === undefined ? [] : [{ vmid, from, to: to ?? from, time }];
    }),
    isolation: sessions.flatMap(findIsolationSteps),
  };
}

/** Returns a session's steps. A clean shutdown counts as one step, because every shutdown loses links and quorum on its way. */
function findIsolationSteps({ all, boot, work, isShutDown }: BootSession): ClusterLog['isolation'] {
  const steps = (isShutDown ? [...boot, ...work] : all).flatMap((bucket) => {
    const step = isolationStepOf(bucket);
    return step === undefined ? [] : [{ step, time: bucket.first }];
  });
  return isShutDown ? [...steps, { step: 'shutdown', time: all.at(-1)?.last ?? 0 }] : steps;
}

function lastLinkStates(buckets: readonly Bucket[]): readonly LinkState[] {
  const states = new Map<string, LinkState>();
  // A link can change several times within one bucket's minute, so the last lines decide.
  for (const { template, last: time } of buckets.toSorted((a, b) => a.lastPlace - b.lastPlace)) {
    const { peer, link, state } = (LINK_CHANGES.exec(template.text) ?? LINK_JOINS.exec(template.text))?.groups ?? {};
    if (peer !== undefined)
      states.set(`${peer} ${link}`, { peer: Number(peer), link: Number(link), isUp: state !== 'down', time });
  }
  return [...states.values()];
}

function isolationStepOf({ template: { program, text, fault } }: Bucket): IsolationStep | undefined {
  if (fault?.kind === 'watchdog') return 'watchdog';
  if (program === 'pmxcfs' && text.endsWith('node lost quorum')) return 'quorum';
  return program === 'corosync' && LINK_CHANGES.exec(text)?.groups?.['state'] === 'down' ? 'links' : undefined;
}
