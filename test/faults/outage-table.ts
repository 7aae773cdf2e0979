/**
 * The expected answers for each outage, based on how a real cluster behaved. If the outage makes an answer incomplete, the answer
 * must name the cause (`culprit`). `lines` lists extra calls, each with a pattern that the answer must match and, optionally, one
 * that it must not.
 */
import { isDeepStrictEqual } from 'node:util';
import type { OutageName } from 'fake-proxmox/outages/outages.ts';

type Args = Readonly<Record<string, unknown>>;
export type Question = readonly [tool: string, args: Args];
export type Line = readonly [tool: string, args: Args, says: RegExp, not?: RegExp];

export interface Row {
  readonly outage: OutageName;
  /** The entry nodes, in the order of PROXMOX_URL. */
  readonly entries: readonly ('pve1' | 'pve2')[];
  /** Make the calls immediately, while lists from before the outage are still cached. */
  readonly atOnce?: true;
  /** Matches the cause that answers must give for missing data. Undefined if no data should be missing during this outage. */
  readonly culprit?: RegExp;
  readonly lines?: readonly Line[];
}

const OVERVIEW = ['get_cluster_overview', {}] as const;
const HEALTH = ['check_health', {}] as const;
const NODES = ['list_nodes', {}] as const;
const TWO_ONLINE = /^pve1\tonline\t.*\npve2\tonline\t.*\npve3\toffline/m;
const GUESTS = ['list_guests', {}] as const;
/** VM 124 is on pve2, VM 100 on pve1. */
const STATUS = ['get_guest_status', { vmid: 124 }] as const;
const STATUS_1 = ['get_guest_status', { vmid: 100 }] as const;
const GUEST = ['get_guest', { vmid: 124 }] as const;
const HISTORY = ['get_metrics', { vmid: 124 }] as const;
const REPLICATION = ['list_replication', {}] as const;
const SHARED = ['list_storage_content', { storage: 'nas-backup' }] as const;
const ACCESS = ['check_token_access', {}] as const;

/** Whether a call runs every health check, and so takes hundreds of requests. */
export function isCostly(tool: string, args: Args): boolean {
  return [OVERVIEW, HEALTH].some((costly) => isDeepStrictEqual(costly, [tool, args]));
}

/** A health check that asks every node, but takes few requests. */
export const CLUSTER_AND_NODES: Question = ['check_health', { area: ['cluster', 'nodes'] }];

/** Tool calls to run in every outage scenario. */
export const KINDS: readonly Question[] = [
  CLUSTER_AND_NODES,
  NODES,
  GUESTS,
  GUEST,
  STATUS,
  STATUS_1,
  HISTORY,
  REPLICATION,
  SHARED,
  ACCESS,
  ['get_node_status', { node: 'pve2' }],
  ['list_storage', {}],
  ['list_recent_tasks', {}],
  ['get_ha_status', {}],
];

const SILENT = /pve2 is not responding/;
const OFFLINE = /pve2 and pve3 are offline, so the state of their 10 guests is unknown/;
const NO_QUORUM = /^No quorum, so nothing can be changed or started\./;
const ALL_GUESTS = /^Found 35 guests: 17 running, 3 unknown \(on pve3\)/;

export const TABLE: readonly Row[] = [
  {
    outage: 'node-hangs',
    entries: ['pve1'],
    culprit: SILENT,
    lines: [
      [...OVERVIEW, /pve2 is not responding, so its 7 guests can't be checked\./],
      [...HEALTH, /pve2 is not responding, so its 7 guests can't be checked\./],
      [...STATUS, /^pve2 is not responding\. ci-node/, /pve1/],
      // Any node has the history, but only pve2 has the tasks that could explain it.
      [...HISTORY, /^pve2 is not responding\. For guest 124 \(ci-node\) on pve2/],
      [...GUESTS, ALL_GUESTS],
      // Its guests may use the storage's ISO image.
      [...SHARED, /^pve2 is not responding\. Found \d+ backups/],
    ],
  },
  {
    outage: 'node-hangs',
    entries: ['pve2', 'pve1'],
    culprit: SILENT,
    lines: [
      [...GUESTS, ALL_GUESTS],
      [...STATUS_1, /^web-01 \(VM 100\) on pve1 is running/],
      [...HISTORY, /^pve2 is not responding\. For guest 124/],
    ],
  },
  {
    outage: 'node-hangs',
    entries: ['pve2', 'pve1'],
    atOnce: true,
    culprit: SILENT,
    lines: [[...STATUS_1, /^web-01 \(VM 100\) on pve1 is running\./]],
  },
  {
    outage: 'node-refuses',
    entries: ['pve1'],
    culprit: SILENT,
    lines: [[...STATUS, /^pve2 is not responding\. .*Node pve2 is refusing connections/s]],
  },
  {
    outage: 'node-without-tls',
    entries: ['pve1'],
    culprit: SILENT,
    lines: [[...STATUS, /Node pve2 does not speak TLS/, /timeout/]],
  },
  { outage: 'node-without-tls', entries: ['pve2', 'pve1'], culprit: SILENT, lines: [[...GUESTS, ALL_GUESTS]] },
  { outage: 'entry-node-dies', entries: ['pve1'], culprit: /127\.0\.0\.1:\d+: (?:the connection was lost|connection refused)/ },
  {
    outage: 'entry-node-dies',
    entries: ['pve1', 'pve2'],
    culprit: /pve1 is not responding/,
    lines: [
      [...GUESTS, ALL_GUESTS],
      [...STATUS, /^ci-node \(VM 124\) on pve2 is running/],
    ],
  },
  {
    outage: 'pvedaemon-stopped',
    entries: ['pve1'],
    culprit: /pvedaemon on pve1 is not responding/,
    lines: [
      [...OVERVIEW, /^pvedaemon on pve1 is not responding\. /, /pve2 (?:is not|does not|can't|refuses)/],
      [...HISTORY, /pvedaemon on pve1 is not responding/, /pve2 (?:is not|does not|can't|refuses)/],
      [...STATUS, /^ci-node \(VM 124\) on pve2 is running/],
    ],
  },
  {
    outage: 'pvedaemon-stopped',
    entries: ['pve1', 'pve2'],
    culprit: /pvedaemon on pve1 is not responding/,
    lines: [
      [...OVERVIEW, /is quorate, with 2 of 3 nodes online/],
      [...HISTORY, /^For guest 124/],
    ],
  },
  {
    outage: 'pvestatd-stopped',
    entries: ['pve1'],
    culprit:
      /(?:usage data from pve2|^Problem: pve2 .* usage data and guest status) are (?:2|3)[.\d]* min old|pvestatd on pve2 has stopped reporting/m,
    lines: [[...OVERVIEW, /^.*Status and usage data from pve2 are (?:2|3)[.\d]* min old\./]],
  },
  {
    outage: 'metrics-missing',
    entries: ['pve1'],
    culprit: /pve2 reports no (?:status or usage )?data/,
    lines: [
      [...NODES, /^pve2 reports no status or usage data\./],
      [...NODES, TWO_ONLINE],
      [...GUESTS, /11 running, 11 unknown \(on pve2, pve3\)/],
      [...STATUS, /on pve2 is running/],
      [...GUEST, /^ci-node \(VM 124\) on pve2 is running/],
      ['check_health', { check: ['Q02'] }, /pve3/, /pve2\b.*its vote may be missing/],
    ],
  },
  {
    outage: 'pmxcfs-stopped',
    entries: ['pve1'],
    culprit: /pve2.*offline/i,
    lines: [
      [...OVERVIEW, OFFLINE],
      [...OVERVIEW, /pve2 \(.*7 guests on it/],
      ['search_inventory', { depends_on: 'node:pve2' }, /8 guests \(state unknown\)/],
    ],
  },
  {
    outage: 'pmxcfs-stopped',
    entries: ['pve2', 'pve1'],
    culprit: /pve2.*offline/i,
    lines: [[...GUESTS, /^Found 35 guests/, /refused the token/]],
  },
  {
    outage: 'pmxcfs-restarted',
    entries: ['pve2'],
    // The storage states are also unknown, so no storage is listed. So are the uptimes, so
    // every node's tasks are searched for a reused VMID, including those of pve3. The restart has also wiped what pve1 reported.
    culprit:
      /pve2 reports no status or usage data|pvestatd on \S+ has stopped reporting|pve3 \(node-unreachable\): The node is offline/,
    lines: [
      [...NODES, TWO_ONLINE],
      [...GUESTS, /35 guests: state unknown/],
      [...OVERVIEW, /32 guests \(17 running\) and 3 templates/, /\b0 running/],
      ['get_ha_status', {}, /^## resources \(\d/m, /guest is unknown/],
    ],
  },
  {
    outage: 'quorum-lost',
    entries: ['pve1'],
    culprit: /No quorum|pve2.*offline/i,
    lines: [
      [...OVERVIEW, NO_QUORUM],
      [...OVERVIEW, OFFLINE],
      [...HEALTH, NO_QUORUM],
      [...REPLICATION, /^No quorum/, /pve1 did not respond/],
      ['list_recent_tasks', {}, /^Found \d+ tasks from the last \S+ d: .*Couldn't check pve2 and pve3 \(offline\)/],
    ],
  },
  {
    outage: 'quorum-lost',
    entries: ['pve2', 'pve1'],
    culprit: /No quorum|pve2.*offline/i,
    lines: [[...OVERVIEW, NO_QUORUM, /refused the token/]],
  },
  {
    outage: 'corosync-stopped',
    entries: ['pve1'],
    culprit: /No quorum|pve2.*offline/i,
    lines: [[...REPLICATION, /^No quorum/]],
  },
  // pve2 still claims to be quorate; only its HA status reveals that quorum is lost.
  {
    outage: 'corosync-stopped',
    entries: ['pve2'],
    culprit: /No quorum|corosync isn't running on pve2/,
    lines: [[...OVERVIEW, /^corosync isn't running on pve2.*\. No quorum/, /: quorate/]],
  },
  {
    outage: 'privileges-revoked',
    entries: ['pve1'],
    culprit: /Hidden: |can't see it|Needs: /,
    lines: [
      [...ACCESS, /lacks full read access to (\d+) of \1 areas/, /can see all/],
      [...GUESTS, /^This token can't see any guests.*Hidden: guests: needs VM\.Audit/s],
      ['list_storage', {}, /^No visible storage was found/],
    ],
  },
  {
    outage: 'privileges-added',
    entries: ['pve1'],
    lines: [
      ['list_storage', {}, /^Storages .* are inactive/],
      ['get_node_log', { node: 'pve2' }, /^Journal for pve2/],
    ],
  },
  {
    outage: 'token-revoked',
    entries: ['pve1', 'pve2'],
    culprit: /Proxmox VE refused the token/,
    lines: [[...ACCESS, /Proxmox VE refused the token/]],
  },
  {
    outage: 'guest-moved',
    entries: ['pve1'],
    atOnce: true,
    culprit: /ci-node \(VM 124\) on pve1/,
    lines: [[...STATUS, /^ci-node \(VM 124\) on pve1 is running/, /not found|does not exist/]],
  },
  { outage: 'certificate-renewed', entries: ['pve1', 'pve2'], lines: [[...GUESTS, ALL_GUESTS]] },
];

/** Returns the lines of an answer that report missing data. */
export function lacksIn(text: string): readonly string[] {
  return text
    .split('\n')
    .filter((line) => /^(?:Problem|Hidden|Coverage|Error)/.test(line))
    .map((line) => line.replace(/[\d.]+ (?:s|min)\b/g, ''));
}

/** Makes each tool call in `lines`, checks the answer against that call's patterns, and returns a message for each mismatch. */
export async function wrongLines(
  ask: (...question: Question) => Promise<string>,
  lines: readonly Line[] = [],
): Promise<string[]> {
  const wrong: string[] = [];
  for (const [tool, args, says, not] of lines) {
    const text = await ask(tool, args);
    if (!says.test(text)) wrong.push(`${tool} does not say ${says}: ${text.slice(0, 400)}`);
    if (not?.test(text) === true) wrong.push(`${tool} says ${not}: ${text.slice(0, 400)}`);
  }
  return wrong;
}
