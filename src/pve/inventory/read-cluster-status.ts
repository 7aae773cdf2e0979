import type { Call } from '../../api/call.ts';
import { boolOf, byText, intOf, listOf, rawOf, textOf } from '../../api/lenient.ts';
import { attempt, deniedAsHidden, mergeGaps, type Reading } from '../../api/reading.ts';
import { quorateIn } from '../../api/session.ts';
import { cleaned } from '../../api/shown-text.ts';
import { awaitAll } from '../../api/together.ts';

/** A member of the cluster, or a single node without a cluster. */
export interface Member {
  readonly node: string;
  readonly online: boolean;
  /** True for the node that answered. */
  readonly local: boolean;
  readonly ip: string | undefined;
  readonly nodeId: number | undefined;
}

export interface ClusterStatus {
  /** False for a single node without a cluster, which is not a problem. */
  readonly clustered: boolean;
  readonly name: string | undefined;
  /** Whether the answering node's part of the cluster has the majority; undefined for a single node, which needs none. */
  readonly quorate: boolean | undefined;
  readonly members: readonly Member[];
}

/**
 * Membership and quorum as the answering node sees them.
 *
 * Source: GET /cluster/status, /cluster/ha/status/current (Sys.Audit on /). If corosync is down on the answering node, the first
 * still reports the old quorum; only the second shows that it is lost.
 */
export async function readClusterStatus(call: Call): Promise<ClusterStatus> {
  const [status, ha] = await awaitAll([
    call.get('/cluster/status', {}),
    attempt({}, () => call.get('/cluster/ha/status/current', {})),
  ]);
  const known = parseClusterStatus(status.data);
  return known.clustered && quorateIn(ha.data?.data) === false ? { ...known, quorate: false } : known;
}

/** Rows come in any order; without a row of type `cluster` there is no cluster. */
export function parseClusterStatus(data: unknown): ClusterStatus {
  const rows = listOf(data, 'the cluster status');
  const cluster = rows.find((row) => textOf(row['type']) === 'cluster');
  const members = rows
    .flatMap((row) => {
      const node = cleaned(row['name']) ?? cleaned(row['id'])?.replace(/^node\//, '');
      if (textOf(row['type']) !== 'node' || node === undefined) return [];
      return [
        {
          node,
          // A single node that answers is online.
          online: boolOf(row['online']) ?? cluster === undefined,
          local: boolOf(row['local']) ?? false,
          ip: cleaned(row['ip']),
          nodeId: intOf(row['nodeid']),
        },
      ];
    })
    .sort((a, b) => byText(a.node, b.node));
  return {
    clustered: cluster !== undefined,
    name: cluster === undefined ? undefined : cleaned(cluster['name']),
    quorate: cluster === undefined ? undefined : (quorateIn(data) ?? false),
    members,
  };
}

/** An external vote provider that breaks ties between cluster partitions. */
export interface QDevice {
  readonly state: string | undefined;
  readonly algorithm: string | undefined;
  readonly host: string | undefined;
  readonly model: string | undefined;
}

export interface CorosyncNode {
  readonly node: string;
  readonly nodeId: number | undefined;
  readonly votes: number;
  /** Addresses by link number. */
  readonly links: ReadonlyMap<number, string>;
}

/** Quorum vote counts. */
export interface Votes {
  /** All configured votes, including the QDevice's. */
  readonly expected: number;
  /** Votes of online members, and the QDevice's if it is connected. */
  readonly present: number;
  /** Votes needed for a majority. */
  readonly needed: number;
  /** Votes of the QDevice, if there is one. */
  readonly qdevice: number | undefined;
}

export interface Quorum {
  readonly nodes: readonly CorosyncNode[];
  readonly qdevice: QDevice | undefined;
  /** Undefined if the votes can't be counted. */
  readonly votes: Votes | undefined;
}

/**
 * Votes of the members and of the QDevice; only for a cluster, because a single node has no such configuration.
 *
 * Source: GET /cluster/config/nodes and GET /cluster/config/qdevice (Sys.Audit on /).
 */
export async function readQuorum(call: Call, status: ClusterStatus): Promise<Reading<Quorum | undefined>> {
  const [nodes, device] = await Promise.all([
    attempt({}, async () => parseCorosyncNodes((await call.get('/cluster/config/nodes', {})).data)),
    attempt({}, async () => ({ found: parseQDevice((await call.get('/cluster/config/qdevice', {})).data) })),
  ]);
  const gaps = mergeGaps(nodes, device);
  if (nodes.data === undefined) return { data: undefined, ...gaps };
  const qdevice = device.data?.found;
  const votes = device.data === undefined ? undefined : countVotes(nodes.data, status, qdevice);
  return { data: { nodes: nodes.data, qdevice, votes }, ...gaps };
}

export function parseCorosyncNodes(data: unknown): readonly CorosyncNode[] {
  return listOf(data, 'corosync nodes')
    .flatMap((row) => {
      const node = cleaned(row['name']) ?? cleaned(row['node']);
      if (node === undefined) return [];
      const links = new Map<number, string>();
      for (const [key, value] of Object.entries(row)) {
        const link = /^ring(\d)_addr$/.exec(key)?.[1];
        const address = cleaned(value);
        if (link !== undefined && address !== undefined) links.set(Number(link), address);
      }
      return [{ node, nodeId: intOf(row['nodeid']), votes: intOf(row['quorum_votes']) ?? 1, links }];
    })
    .sort((a, b) => byText(a.node, b.node));
}

/** An empty answer means that there is no QDevice. */
export function parseQDevice(data: unknown): QDevice | undefined {
  const row = rawOf(data);
  const state = cleaned(row['State']);
  const model = cleaned(row['Model']);
  const algorithm = cleaned(row['Algorithm']);
  const host = cleaned(row['QNetd host']);
  if (state === undefined && model === undefined && algorithm === undefined && host === undefined) return undefined;
  return { state, model, algorithm, host };
}

/**
 * Adds up the votes. Undefined if the QDevice's votes are unknown, or if the cluster has quorum although too few nodes are online:
 * a node whose pve-cluster service is down still votes, or somebody has lowered the number of votes needed.
 */
export function countVotes(
  nodes: readonly CorosyncNode[],
  { members, quorate }: Pick<ClusterStatus, 'members' | 'quorate'>,
  qdevice: QDevice | undefined,
): Votes | undefined {
  const arbiter = qdevice === undefined ? 0 : qdeviceVotes(qdevice, nodes.length);
  if (arbiter === undefined) return undefined;
  const online = new Set(members.filter((m) => m.online).map((m) => m.node));
  const sum = (list: readonly CorosyncNode[]): number => list.reduce((total, n) => total + n.votes, 0);
  const expected = sum(nodes) + arbiter;
  const connected = /^connected/i.test(qdevice?.state ?? '');
  const present = sum(nodes.filter((n) => online.has(n.node))) + (connected ? arbiter : 0);
  const needed = Math.floor(expected / 2) + 1;
  if (quorate === true && present < needed) return undefined;
  return { expected, present, needed, qdevice: qdevice === undefined ? undefined : arbiter };
}

/** With the algorithm `ffsplit`, the QDevice has one vote; with `lms`, one fewer than the number of nodes. */
function qdeviceVotes(qdevice: QDevice, nodes: number): number | undefined {
  const algorithm = qdevice.algorithm?.toLowerCase() ?? '';
  if (algorithm.includes('fifty') || algorithm.includes('split')) return 1;
  if (algorithm.includes('last man') || algorithm === 'lms') return Math.max(1, nodes - 1);
  return undefined;
}

/** A part is undefined if it could not be read; `quorum` is also undefined without a cluster. */
export interface Membership {
  readonly status: ClusterStatus | undefined;
  readonly quorum: Quorum | undefined;
}

/** Membership, and for a cluster also the votes. */
export async function readMembership(call: Call): Promise<Reading<Membership>> {
  const status = await attempt({}, () => readClusterStatus(call));
  const gaps = deniedAsHidden(status, "the cluster's name and quorum");
  if (status.data?.clustered !== true) return { data: { status: status.data, quorum: undefined }, ...gaps };
  const quorum = await readQuorum(call, status.data);
  return { data: { status: status.data, quorum: quorum.data }, ...mergeGaps(gaps, quorum) };
}

/** Votes left if an online node goes down; undefined if unknown. */
export function votesWithout({ nodes, votes }: Quorum, node: string): number | undefined {
  const member = nodes.find((n) => n.node === node);
  return votes === undefined || member === undefined ? undefined : votes.present - member.votes;
}

/** Whether the cluster keeps quorum if this online node goes down; undefined if unknown. */
export function keepsQuorum(quorum: Quorum, node: string): boolean | undefined {
  const left = votesWithout(quorum, node);
  return left === undefined || quorum.votes === undefined ? undefined : left >= quorum.votes.needed;
}
