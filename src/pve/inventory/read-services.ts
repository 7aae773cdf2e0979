import { cleaned } from '../../answer/shown-text.ts';
import { FRESH_MS } from '../../api/freshness.ts';
import { byText, listOf } from '../../api/lenient.ts';
import { type Call, withCache } from '../api/call.ts';

/** Services that a node needs to work as a cluster member. */
export const CORE_SERVICES: ReadonlySet<string> = new Set([
  'corosync',
  'pve-cluster',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-crm',
  'pve-ha-lrm',
  'qmeventd',
]);
export const HA_SERVICES: ReadonlySet<string> = new Set(['pve-ha-crm', 'pve-ha-lrm']);

/** A system service, as reported by the node's service manager. */
export interface Service {
  readonly service: string;
  /** For example, `running`, `dead`, `failed` or `exited`. */
  readonly state: string;
  /** For example, `active`, `inactive` or `failed`. */
  readonly active: string | undefined;
  /** For example, `enabled`, `disabled`, `masked`, `static` or `not-found`. */
  readonly unit: string | undefined;
  readonly description: string | undefined;
}

/**
 * - `running`: running, or a one-shot service that has finished
 * - `failed`
 * - `stopped`: not running, whether or not it is enabled
 * - `absent`: not installed, which is normal (for example, a node has only one of the time sync services)
 */
export type ServiceVerdict = 'running' | 'failed' | 'stopped' | 'absent';

/**
 * Lists the node's services, failed ones first. That costs the node a second of CPU, so calls share a response while it is fresh.
 *
 * Source: GET /nodes/{node}/services (Sys.Audit on /nodes/{node}).
 */
export async function readServices(call: Call, node: string): Promise<readonly Service[]> {
  return readCurrentServices(withCache(call, { ms: FRESH_MS }), node);
}

/** Like {@link readServices}, but takes no response from an earlier call. */
export async function readCurrentServices(call: Call, node: string): Promise<readonly Service[]> {
  return parseServices((await call.get('/nodes/{node}/services', { node })).data);
}

export function parseServices(data: unknown): readonly Service[] {
  return listOf(data, 'services')
    .flatMap((row) => {
      const service = cleaned(row['service']) ?? cleaned(row['name']);
      if (service === undefined) return [];
      return [
        {
          service,
          state: cleaned(row['state']) ?? 'unknown',
          active: cleaned(row['active-state']),
          unit: cleaned(row['unit-state']),
          description: cleaned(row['desc']),
        },
      ];
    })
    .sort((a, b) => VERDICT_RANK[serviceVerdict(a)] - VERDICT_RANK[serviceVerdict(b)] || byText(a.service, b.service));
}

const VERDICT_RANK: Readonly<Record<ServiceVerdict, number>> = { failed: 0, stopped: 1, running: 2, absent: 3 };

export function serviceVerdict(service: Pick<Service, 'state' | 'active' | 'unit'>): ServiceVerdict {
  // The failure may be reported in either field.
  if (service.state === 'failed' || service.active === 'failed') return 'failed';
  if (service.state === 'running' || service.state === 'exited') return 'running';
  if (service.unit === 'not-found') return 'absent';
  return 'stopped';
}

interface NodeUse {
  readonly isClustered: boolean;
  readonly usesHa: boolean;
}

/** Returns the needed services that aren't running, whether they have failed or were stopped. */
export function downCoreServices(services: readonly Service[], use: NodeUse): readonly Service[] {
  return services.filter((s) => isNeeded(s, use) && ['failed', 'stopped'].includes(serviceVerdict(s)));
}

/**
 * Returns the services that are stopped but should run. Unlike `downCoreServices`, this leaves out failed ones, and includes
 * HA's enabled services even if HA isn't used.
 */
export function stoppedCoreServices(services: readonly Service[], use: NodeUse): readonly Service[] {
  const isMeantToRun = (s: Service): boolean => isNeeded(s, use) || (HA_SERVICES.has(s.service) && s.unit === 'enabled');
  return services.filter((s) => isMeantToRun(s) && serviceVerdict(s) === 'stopped');
}

/**
 * Whether the node needs a service. A standalone node doesn't run corosync, and people without HA disable its services to
 * spare their disks.
 */
export function isNeeded({ service }: Service, { isClustered, usesHa }: NodeUse): boolean {
  if (service === 'corosync') return isClustered;
  return HA_SERVICES.has(service) ? usesHa : CORE_SERVICES.has(service);
}

export const TIME_SERVICES: ReadonlySet<string> = new Set([
  'chrony',
  'chronyd',
  'systemd-timesyncd',
  'ntp',
  'ntpd',
  'ntpsec',
  'openntpd',
]);

export function syncsTime(services: readonly Service[]): boolean {
  return services.some((s) => TIME_SERVICES.has(s.service) && serviceVerdict(s) === 'running');
}

/**
 * If no time service runs, returns the one that is installed. A masked unit doesn't count: a package that another has
 * replaced leaves one behind.
 */
export function idleTimeService(services: readonly Service[]): Service | undefined {
  if (syncsTime(services)) return undefined;
  return services.find((s) => TIME_SERVICES.has(s.service) && serviceVerdict(s) !== 'absent' && s.unit !== 'masked');
}
