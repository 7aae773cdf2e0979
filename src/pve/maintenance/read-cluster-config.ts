import { cleaned, commentOf, flat, flatSettings, namedRows } from '../../answer/shown-text.ts';
import { boolOf, byText, intOf, listOf, rawOf, textOf, timeOf } from '../../api/lenient.ts';
import { decodeBase64Text } from '../../redact/encodings.ts';
import { cleanText } from '../../redact/plain-text.ts';
import type { Call } from '../api/call.ts';

export interface DatacenterOptions {
  /** Each setting's value on one line, such as `network=10.0.0.0/24,type=secure` for `migration`. Secrets are redacted. */
  readonly values: ReadonlyMap<string, string>;
  /** The datacenter notes, with line breaks preserved. */
  readonly notes: string | undefined;
}

/** Source: GET /cluster/options (any user; without Sys.Audit on /, it returns only the options that the web interface needs). */
export async function readDatacenterOptions(call: Call): Promise<DatacenterOptions> {
  return parseDatacenterOptions((await call.get('/cluster/options', {})).data);
}

export function parseDatacenterOptions(data: unknown): DatacenterOptions {
  return { values: flatSettings(data), notes: textOf(rawOf(data)['description']) };
}

/** Corosync's cluster communication settings. */
export type Totem = Readonly<ReturnType<typeof parseTotem>>;

/** Source: GET /cluster/config/totem (Sys.Audit on /). */
export async function readTotem(call: Call): Promise<Totem> {
  return parseTotem((await call.get('/cluster/config/totem', {})).data);
}

export function parseTotem(data: unknown) {
  const row = rawOf(data);
  const secure = cleaned(row['secauth']);
  return {
    clusterName: cleaned(row['cluster_name']),
    configVersion: intOf(row['config_version']),
    encrypted: secure === undefined ? undefined : (boolOf(secure) ?? false),
    linkMode: cleaned(row['link_mode']),
    ipVersion: cleaned(row['ip_version']),
  };
}

/** Where metrics are sent. */
export interface MetricServer {
  readonly id: string;
  readonly type: string;
  readonly server: string | undefined;
  readonly port: number | undefined;
  readonly enabled: boolean;
  /** Other settings, without secrets. Only fetched on request. */
  readonly details: string | undefined;
}

/** Source: GET /cluster/metrics/server (Sys.Audit on /). */
export async function readMetricServers(call: Call): Promise<readonly MetricServer[]> {
  return parseMetricServers((await call.get('/cluster/metrics/server', {})).data);
}

export function parseMetricServers(data: unknown): readonly MetricServer[] {
  return namedRows(listOf(data, 'metric servers'), 'id', (id, row) => ({
    id,
    type: cleaned(row['type']) ?? 'unknown',
    server: cleaned(row['server']),
    port: intOf(row['port']),
    enabled: boolOf(row['disable']) !== true,
    details: undefined,
  }));
}

const NON_DETAIL_KEYS: ReadonlySet<string> = new Set(['id', 'type', 'server', 'port', 'disable', 'digest']);

/** Source: GET /cluster/metrics/server/{id} (Sys.Audit on /). */
export async function readMetricServerDetails(call: Call, id: string): Promise<string | undefined> {
  return parseMetricServerDetails((await call.get('/cluster/metrics/server/{id}', { id })).data);
}

export function parseMetricServerDetails(data: unknown): string | undefined {
  const row = rawOf(data);
  const parts = Object.keys(row)
    .filter((key) => !NON_DETAIL_KEYS.has(key))
    .sort(byText)
    .flatMap((key) => {
      const value = key === 'otel-resource-attributes' ? attributesOf(row[key]) : flat(row[key]);
      return value === undefined ? [] : [`${cleanText(key)}=${value}`];
    });
  return parts.length === 0 ? undefined : parts.join(', ');
}

/** OpenTelemetry attributes, which the API sends as Base64. They are user-defined, so they are scrubbed as free text. */
function attributesOf(value: unknown): string | undefined {
  const text = textOf(value);
  return text === undefined ? undefined : commentOf(decodeBase64Text(text) ?? text);
}

/** A scheduled job that syncs users and groups from a directory. */
export type RealmSync = Readonly<ReturnType<typeof parseRealmSyncs>[number]>;

/** Source: GET /cluster/jobs/realm-sync (Sys.Audit on /). */
export async function readRealmSyncs(call: Call): Promise<readonly RealmSync[]> {
  return parseRealmSyncs((await call.get('/cluster/jobs/realm-sync', {})).data);
}

export function parseRealmSyncs(data: unknown) {
  return namedRows(listOf(data, 'realm syncs'), 'id', (id, row) => ({
    id,
    realm: cleaned(row['realm']),
    schedule: cleaned(row['schedule']),
    enabled: boolOf(row['enabled']) ?? true,
    /** In epoch seconds. */
    lastRun: timeOf(row['last-run']),
    nextRun: timeOf(row['next-run']),
    comment: commentOf(row['comment']),
  }));
}

/** An ACME challenge plugin, used for domain validation. */
export type AcmePlugin = Readonly<ReturnType<typeof parseAcmePlugins>[number]>;

/** Reads the ACME account names. Source: GET /cluster/acme/account (any user). */
export async function readAcmeAccounts(call: Call): Promise<readonly string[]> {
  return listOf((await call.get('/cluster/acme/account', {})).data, 'ACME accounts')
    .flatMap((row) => cleaned(row['name']) ?? [])
    .sort(byText);
}

/** Certificate authorities known to Proxmox VE, as `name: address`. Source: GET /cluster/acme/directories (any user). */
export async function readAcmeDirectories(call: Call): Promise<readonly string[]> {
  return listOf((await call.get('/cluster/acme/directories', {})).data, 'ACME directories').flatMap((row) => {
    const [name, url] = [cleaned(row['name']), cleaned(row['url'])];
    return name === undefined || url === undefined ? [] : [`${name}: ${url}`];
  });
}

/** Source: GET /cluster/acme/plugins (Sys.Modify on /). The plugins' credentials are left out. */
export async function readAcmePlugins(call: Call): Promise<readonly AcmePlugin[]> {
  return parseAcmePlugins((await call.get('/cluster/acme/plugins', {})).data);
}

export function parseAcmePlugins(data: unknown) {
  return namedRows(listOf(data, 'ACME plugins'), 'plugin', (id, row) => ({
    id,
    type: cleaned(row['type']),
    /** Short name of the DNS provider's API, such as `cf`. */
    api: cleaned(row['api']),
  }));
}

/** A custom CPU model. */
export type CpuModel = Readonly<ReturnType<typeof parseCustomCpuModels>[number]>;

/** Source: GET /cluster/qemu/custom-cpu-models (9.2+; rows need Mapping.Audit on /mapping/cpu/{model}). */
export async function readCustomCpuModels(call: Call): Promise<readonly CpuModel[]> {
  return parseCustomCpuModels((await call.get('/cluster/qemu/custom-cpu-models', {})).data);
}

export function parseCustomCpuModels(data: unknown) {
  return namedRows(listOf(data, 'CPU models'), 'cputype', (name, row) => ({
    name,
    basedOn: cleaned(row['reported-model']),
    flags: cleaned(row['flags']),
  }));
}
