import type { DemoWorld } from '../world/types.ts';
import { extendRights, moveGuest, revokeRights, revokeTokens } from './changes.ts';

/** Describes which of a node's services have failed, and in what way. Services that aren't listed work normally. */
export interface BrokenParts {
  /** The web server on port 8006. With `dying`, it crashes during the next request and stays down. */
  readonly pveproxy?: 'frozen' | 'stopped' | 'without TLS' | 'dying';
  /** The daemon behind the web server that handles privileged requests. */
  readonly pvedaemon?: 'stopped';
  /** The daemon that broadcasts the node's metrics. The value is the number of seconds since it stopped. */
  readonly pvestatd?: number;
  /**
   * The cluster file system, which holds users, tokens and node states. `started` means that it has just restarted and has no node
   * states yet.
   */
  readonly pmxcfs?: 'stopped' | 'started';
  /**
   * The service that provides cluster membership and quorum votes. With `never started`, the node has learnt neither the names nor
   * the addresses of the others. With `cut off`, it runs, but the node's network drops all packets.
   */
  readonly corosync?: 'stopped' | 'never started' | 'cut off';
  readonly certificate?: 'renewed';
}

export interface Outage {
  /** A description for the help text. */
  readonly what: string;
  readonly on?: 'pve1' | 'pve2' | 'all but pve1';
  readonly broken?: BrokenParts;
  /** Applies a configuration change that is part of the outage, such as revoked privileges. */
  readonly change?: (world: DemoWorld) => DemoWorld;
}

const TABLE = {
  'node-hangs': { what: 'pve2 accepts connections and never answers', on: 'pve2', broken: { pveproxy: 'frozen' } },
  'node-refuses': { what: 'pve2 refuses connections', on: 'pve2', broken: { pveproxy: 'stopped' } },
  'node-without-tls': { what: 'pve2 answers without TLS', on: 'pve2', broken: { pveproxy: 'without TLS' } },
  'entry-node-dies': { what: 'pve1 dies in the middle of the next request', on: 'pve1', broken: { pveproxy: 'dying' } },
  'pvedaemon-stopped': {
    what: 'pvedaemon on pve1 is stopped, so privileged API requests to pve1 fail',
    on: 'pve1',
    broken: { pvedaemon: 'stopped' },
  },
  'pvestatd-stopped': {
    what: 'pvestatd on pve2 stopped reporting two minutes ago, so its metrics are stale',
    on: 'pve2',
    broken: { pvestatd: 120 },
  },
  'metrics-missing': {
    what: 'pvestatd on pve2 stopped reporting six minutes ago, so pve2 shows as unknown, although it responds',
    on: 'pve2',
    broken: { pvestatd: 360 },
  },
  'pmxcfs-stopped': {
    what: 'pmxcfs on pve2 is stopped, so pve2 refuses every token',
    on: 'pve2',
    broken: { pmxcfs: 'stopped' },
  },
  'pmxcfs-restarted': {
    what: 'pmxcfs on pve2 has just started, so pve2 has no status data yet',
    on: 'pve2',
    broken: { pmxcfs: 'started' },
  },
  'corosync-stopped': {
    what: 'corosync on pve2 is stopped: no node has quorum, but pve2 claims to have it',
    on: 'pve2',
    broken: { corosync: 'stopped' },
  },
  'corosync-never-started': {
    what: "corosync hasn't run on pve2 since it booted, so pve2 lists only itself",
    on: 'pve2',
    broken: { corosync: 'never started' },
  },
  'link-down': {
    what: 'pve2 has lost its link: it is listed as offline, and a request relayed to it fails after 30 s',
    on: 'pve2',
    broken: { corosync: 'cut off' },
  },
  'quorum-lost': {
    what: 'pve2 is cut off: pve1 has no quorum, and pve2 refuses every token',
    on: 'all but pve1',
    broken: { corosync: 'stopped', pmxcfs: 'stopped' },
  },
  'privileges-revoked': { what: 'the read-only tokens have lost their privileges', change: revokeRights },
  'privileges-added': { what: 'the auditor token can also read logs and backups', change: extendRights },
  'token-revoked': { what: 'the read-only tokens are deleted', change: revokeTokens },
  'guest-moved': { what: 'VM 124 has moved from pve2 to pve1', change: moveGuest(124, 'pve1') },
  'certificate-renewed': { what: 'pve1 has a new certificate', on: 'pve1', broken: { certificate: 'renewed' } },
} satisfies Record<string, Outage>;

export type OutageName = keyof typeof TABLE;

export const OUTAGES: Readonly<Record<OutageName, Outage>> = TABLE;

export function isOutageName(name: string): name is OutageName {
  return Object.hasOwn(TABLE, name);
}

/** Lists the outage names and descriptions for the help text. */
export function outageLines(): string {
  return Object.entries(OUTAGES)
    .map(([name, { what }]) => `  ${name.padEnd(22)}  ${what}`)
    .join('\n');
}
