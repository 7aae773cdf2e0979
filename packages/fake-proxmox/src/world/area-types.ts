/**
 * The part of the data set that create-areas.ts builds: access, firewall, HA, SDN, Ceph and more. The records mirror the
 * configuration files and daemon state; the handlers turn them into responses for each release.
 */

import type { BaseAccessData, DemoRole, DemoToken } from '../types.ts';

/** A row or section that handlers pass through without inspecting it. */
export type Row = Readonly<Record<string, unknown>>;

export interface UserDetail {
  readonly comment?: string;
  readonly email?: string;
  readonly firstname?: string;
  readonly lastname?: string;
  /** Legacy second-factor keys: a TOTP seed, a YubiKey id, or `x...` to indicate the new format. */
  readonly keys?: string;
  readonly totpLocked?: true;
}

export interface Realm {
  readonly realm: string;
  readonly type: 'pam' | 'pve' | 'ldap' | 'ad' | 'openid';
  /** The realm's settings from domains.cfg, excluding `realm` and `type`. */
  readonly section: Row;
}

export interface TfaUser {
  readonly userid: string;
  readonly totpLocked?: true;
  /** Rows with `id`, `type`, `description`, `created` (epoch seconds), and `enable: 0` if disabled. */
  readonly entries: readonly Row[];
}

/** The pool, storages and guests that the demo tokens' ACL entries refer to. */
export interface AccessScenario {
  /** The pool visible to the `scoped` token. */
  readonly scopedPool: string | undefined;
  /** The storage visible to the `scoped` token. */
  readonly scopedStorage: string;
  /** The guest whose backups the `backup-one` token can read. */
  readonly backupVmid: number;
  /** The storage on which the `backup-one` token can read backups. */
  readonly backupStorage: string;
  /** The guest hidden from the `blind-one` token. */
  readonly blindVmid: number;
}

export interface AccessArea extends BaseAccessData {
  readonly details: ReadonlyMap<string, UserDetail>;
  readonly groups: readonly { readonly groupid: string; readonly comment?: string }[];
  readonly realms: readonly Realm[];
  readonly tfa: readonly TfaUser[];
  readonly builtinRoles: ReadonlySet<string>;
  readonly tokens: Readonly<Record<DemoRole, DemoToken>>;
  readonly scenario: AccessScenario;
}

interface IpSet {
  readonly name: string;
  readonly comment?: string;
  /** Rows with `cidr`, and optionally `comment`, `nomatch` and `errors`. */
  readonly entries: readonly Row[];
}

/** The firewall file of a cluster, node, guest or VNet. Rules are stored without `pos` and `digest`. */
export interface FirewallScope {
  readonly options: Row;
  readonly rules: readonly Row[];
  readonly aliases: readonly Row[];
  readonly ipsets: readonly IpSet[];
}

export interface SecurityGroup {
  readonly group: string;
  readonly comment?: string;
  readonly rules: readonly Row[];
}

export interface FirewallArea {
  readonly cluster: FirewallScope;
  readonly groups: readonly SecurityGroup[];
  readonly macros: readonly { readonly macro: string; readonly descr: string }[];
  node(node: string): FirewallScope;
  guest(vmid: number): FirewallScope;
  /** Undefined if the file is missing, which the API treats as empty. */
  vnet(vnet: string): FirewallScope | undefined;
  /** Returns a node's firewall log, oldest line first. */
  log(node: string): readonly { readonly vmid: number; readonly line: string }[];
}

export interface HaResource {
  /** For example, `vm:100`. */
  readonly sid: string;
  readonly type: 'vm' | 'ct';
  readonly vmid: number;
  /** Null if no node has this guest. */
  readonly node: string | null;
  /** State requested in the configuration. */
  readonly request: 'started' | 'stopped' | 'disabled' | 'ignored';
  /** State reported by the manager. */
  readonly state: string;
  readonly comment?: string;
  /** HA group, for releases that predate HA rules. */
  readonly group?: string;
  readonly maxRestart?: number;
  readonly maxRelocate?: number;
  readonly failback?: 0 | 1;
}

export interface HaRule {
  readonly rule: string;
  readonly type: 'node-affinity' | 'resource-affinity';
  readonly resources: readonly string[];
  readonly nodes?: string;
  readonly strict?: 0 | 1;
  readonly affinity?: 'positive' | 'negative';
  readonly disable?: 1;
  readonly comment?: string;
  readonly errors?: Readonly<Record<string, readonly string[]>>;
}

export interface HaGroup {
  readonly group: string;
  readonly nodes: string;
  readonly restricted: 0 | 1;
  readonly nofailback: 0 | 1;
  readonly comment?: string;
}

export interface LrmState {
  readonly node: string;
  readonly state: 'active' | 'maintenance' | 'wait_for_agent_lock';
  /** Time of the last heartbeat (epoch seconds); undefined for a live node, whose heartbeat is always a few seconds old. */
  readonly lastSeen: number | undefined;
}

export interface HaArea {
  /** False if no resources are configured, in which case no HA manager is active. */
  readonly used: boolean;
  readonly master: string;
  readonly lrms: readonly LrmState[];
  readonly resources: readonly HaResource[];
  readonly rules: readonly HaRule[];
  readonly groups: readonly HaGroup[];
}

export interface ReplicationJob {
  /** The job ID, made up of the vmid and a job number, such as `100-0`. */
  readonly id: string;
  readonly guest: number;
  readonly vmtype: 'qemu' | 'lxc';
  /** The node that has the job's state. If the guest is on another, it got there without a migration, as in a recovery by HA. */
  readonly source: string;
  readonly target: string;
  readonly schedule?: string;
  /** Minutes between the runs whose times aren't given. */
  readonly every: number;
  readonly rate?: number;
  readonly comment?: string;
  readonly disable?: 1;
  /** Set while the job is being removed: `full` also deletes the disks on the target. */
  readonly removeJob?: 'full' | 'local';
  /** Set while a run is in progress, which began at `lastTry`. */
  readonly pid?: number;
  /** Duration of the last run in seconds; undefined if the job has never run. */
  readonly duration?: number;
  readonly failCount: number;
  readonly error?: string;
  /** Epoch seconds; 0 means never. If undefined, the time is derived from the schedule. */
  readonly lastSync: number | undefined;
  readonly lastTry: number | undefined;
  /** Log lines of the last run; undefined if the log file is gone. */
  readonly log: readonly string[] | undefined;
}

export interface ReplicationArea {
  readonly jobs: readonly ReplicationJob[];
}

/** An SDN object with its configured and running state, either of which may be missing. */
export interface SdnObject {
  readonly id: string;
  readonly type: string;
  /** As configured; undefined if the object's deletion is pending. */
  readonly configured: Row | undefined;
  /** The object's last applied configuration; undefined if the object is new and hasn't been applied yet. */
  readonly running: Row | undefined;
}

export interface SdnVnet extends SdnObject {
  readonly zone: string;
}

export interface SdnSubnet extends SdnObject {
  readonly vnet: string;
  readonly zone: string;
}

interface SdnFabric {
  readonly fabric: Row & { readonly id: string };
  readonly nodes: readonly (Row & { readonly node_id: string })[];
}

export interface SdnArea {
  readonly zones: readonly SdnObject[];
  readonly vnets: readonly SdnVnet[];
  readonly subnets: readonly SdnSubnet[];
  readonly controllers: readonly SdnObject[];
  readonly ipams: readonly Row[];
  readonly dns: readonly Row[];
  readonly fabrics: readonly SdnFabric[];
  /** Rows of the built-in IPAM: zone, subnet, vnet, ip, mac, vmid, hostname, gateway. */
  readonly leases: readonly Row[];
  /** Password from a hand-written FRR configuration, which /cluster/sdn/dry-run shows. */
  readonly neighborPassword: string;
  /** State of a zone on a node and, if it isn't `available`, the reason. */
  zoneState(zone: string, node: string): { readonly status: 'available' | 'pending' | 'error'; readonly message?: string };
}

export interface NotificationEndpoint {
  readonly type: 'sendmail' | 'gotify' | 'smtp' | 'webhook';
  readonly name: string;
  readonly section: Row;
}

interface NotificationMatcher {
  readonly name: string;
  readonly section: Row;
}

export interface MetricServer {
  readonly id: string;
  readonly type: 'graphite' | 'influxdb' | 'opentelemetry';
  readonly section: Row;
}

export interface ConfigArea {
  /** /cluster/options without `allowed-tags`. */
  readonly options: Row;
  /** The part of `allowed-tags` that is visible without Sys.Audit. */
  readonly userTags: readonly string[];
  readonly registeredTags: readonly string[];
  /** Undefined for a standalone node. */
  readonly corosync: { readonly totem: Row; readonly nodes: readonly Row[] } | undefined;
  /** What the QDevice's service on the local node reports. Absent without a QDevice, or while that service is stopped. */
  readonly qdevice?: Row;
  readonly metricServers: readonly MetricServer[];
  readonly endpoints: readonly NotificationEndpoint[];
  readonly matchers: readonly NotificationMatcher[];
  readonly mappings: {
    readonly pci: readonly Row[];
    readonly usb: readonly Row[];
    readonly dir: readonly Row[];
  };
  readonly realmSyncJobs: readonly Row[];
  readonly acme: { readonly accounts: readonly string[]; readonly plugins: readonly Row[] };
  readonly cpuModels: readonly Row[];
  /** Newest first. */
  readonly log: readonly Row[];
}

/** `absent`: the packages aren't installed; `bare`: installed, but never initialised. */
type CephState = 'present' | 'absent' | 'bare';

export interface CephOsd {
  readonly id: number;
  readonly node: string;
  readonly up: boolean;
  readonly in: boolean;
  readonly deviceClass: 'ssd' | 'hdd' | 'nvme';
  /** In bytes. */
  readonly total: number;
  readonly used: number;
  readonly pgs: number;
  readonly version: string;
}

export interface CephPool {
  readonly id: number;
  readonly name: string;
  readonly size: number;
  readonly minSize: number;
  readonly pgNum: number;
  readonly pgNumFinal: number;
  readonly application: string;
  /** In bytes. */
  readonly used: number;
  /** Fraction of the pool's capacity that is in use. */
  readonly usedFraction: number;
}

export interface CephArea {
  /** Mutable, so that tests can set the state before sending requests. */
  state: CephState;
  readonly fsid: string;
  /** Nodes with monitors and managers. The first hosts the leader monitor and the active manager. */
  readonly monitors: readonly string[];
  readonly osds: readonly CephOsd[];
  readonly pools: readonly CephPool[];
  readonly fileSystem: string | undefined;
  readonly flags: readonly { readonly name: string; readonly description: string; readonly value: 0 | 1 }[];
  /** The contents of ceph.conf. */
  readonly conf: string;
  readonly configDb: readonly Row[];
  readonly log: readonly string[];
}

export interface Certificate {
  readonly filename: string;
  readonly subject: string;
  readonly issuer: string;
  readonly san: readonly string[];
  readonly fingerprint: string;
  readonly pem: string;
  readonly keyBits: number;
  readonly keyType: string;
  /** In epoch seconds. */
  readonly notBefore: number;
  readonly notAfter: number;
}

export interface NodeMaintenance {
  readonly versions: readonly Row[];
  readonly updates: readonly Row[];
  /** Newest first. */
  readonly history: readonly AptRun[];
  readonly repositories: Row;
  readonly certificates: readonly Certificate[];
  readonly pci: readonly Row[];
  readonly usb: readonly Row[];
  readonly services: readonly Row[];
  readonly subscription: Row;
  readonly network: readonly (Row & { readonly iface: string; readonly type: string })[];
  readonly networkChanges: string | undefined;
  readonly dns: Row;
  readonly hosts: string;
  readonly config: Row;
  readonly timezone: string;
  /** How far ahead the node's clock is, in seconds. */
  readonly clockSkew: number;
  /** The kernel command line, as shown in /nodes/{node}/report. */
  readonly commandLine: string;
}

export interface JournalEntry {
  /** In epoch seconds, which can have a fraction. */
  readonly time: number;
  /** The syslog level: 0 is an emergency, 6 information. */
  readonly priority: number;
  readonly program: string;
  readonly pid: number | undefined;
  readonly text: string;
  /** Marks a reboot in a journal that has no lines from the kernel. */
  readonly isFirstOfBoot?: boolean;
}

export interface MaintenanceArea {
  /** Computed on first use. */
  node(node: string): NodeMaintenance;
  /** Oldest first; computed on first use. */
  journal(node: string): readonly JournalEntry[];
  setJournal(node: string, entries: readonly JournalEntry[]): void;
}

/** A row of /nodes/{node}/apt/history. */
export type AptRun = Row & { readonly 'start-time': number; readonly packages: readonly Row[] };

export interface DemoAreas {
  readonly access: AccessArea;
  readonly firewall: FirewallArea;
  readonly ha: HaArea;
  readonly replication: ReplicationArea;
  readonly sdn: SdnArea;
  readonly config: ConfigArea;
  readonly ceph: CephArea;
  readonly maintenance: MaintenanceArea;
}
