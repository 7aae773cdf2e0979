import {
  acmeData,
  base64FreeText,
  configText,
  dropped,
  encryptionKey,
  environment,
  type FieldRule,
  keyring,
  lxcPairs,
  mountOptions,
  otelHeaders,
  qemuArgs,
  realmTfa,
  secret,
  smbios,
  sshKeys,
  subscriptionKey,
  userKeys,
  webhookHeader,
  webhookUrl,
} from './field-rules.ts';

/**
 * How to treat strings that have no specific rule:
 * - `value`: individual settings (property strings, URLs, encodings)
 * - `free`: text written by people or programs
 * - `config`: configuration files and their diffs
 * - `cloud-init`, `guest-config`: generated cloud-config, a raw guest configuration
 * - `package-text`: package changelogs, where patterns would only produce false positives
 * - `secret`: must be hidden completely
 */
export type TextKind = 'value' | 'free' | 'config' | 'cloud-init' | 'guest-config' | 'package-text' | 'secret';

export interface EndpointRules {
  /** Rules by field name. They apply at any depth of the response, including `pending` objects. */
  readonly fields?: ReadonlyMap<string, FieldRule>;
  /** Fields that hold free text at this endpoint, but not at others (a task's `status`). */
  readonly freeText?: ReadonlySet<string>;
  /** How to treat a response that is a single string or a list of lines rather than an object. */
  readonly text?: TextKind;
  /** The response's keys are data (paths, token names), not field names, so rules don't apply to them. */
  readonly keysAreData?: boolean;
  /** At this endpoint, a `{name, value}` row is secret if its name matches this pattern. The generic secret names still apply. */
  readonly secretRow?: RegExp;
}

/** Fields that are treated the same at every endpoint, including in `{key: NAME, value}` rows. */
export const GENERAL_FIELDS: ReadonlyMap<string, FieldRule> = new Map<string, FieldRule>([
  ['args', qemuArgs],
  ['env', environment],
  ['lxc', lxcPairs],
  ['sshkeys', sshKeys],
  ['smbios1', smbios],
  ['entrypoint', configText],
  ['otel-headers', otelHeaders],
  ['encryption-key', encryptionKey],
  ['keyring', keyring],
  ['consent-text', base64FreeText],
  ['changes', configText],
]);

const fields = (...entries: [string, FieldRule][]): ReadonlyMap<string, FieldRule> => new Map(entries);

const TASK_TEXT: ReadonlySet<string> = new Set(['status', 'exitstatus']);

/** `{}` in a path matches one segment, and `*` at the end matches the rest of the path. The first matching row applies. */
const TABLE: readonly (readonly [string, EndpointRules])[] = [
  // Guests
  ['/nodes/{}/qemu/{}/cloudinit/dump', { text: 'cloud-init' }],
  ['/nodes/{}/qemu/{}/agent/file-read', { fields: fields(['content', secret]) }],
  ['/nodes/{}/qemu/{}/agent/exec-status', { fields: fields(['out-data', secret], ['err-data', secret]) }],
  ['/nodes/{}/vzdump/extractconfig', { text: 'guest-config' }],

  // Storage: `key` may be a credential of a third-party plugin
  ['/storage/*', { fields: fields(['options', mountOptions], ['key', secret]) }],
  ['/storage', { fields: fields(['options', mountOptions], ['key', secret]) }],

  // Access
  ['/access/domains/{}', { fields: fields(['tfa', realmTfa]) }],
  ['/access/users', { fields: fields(['keys', userKeys]) }],
  ['/access/users/{}', { fields: fields(['keys', userKeys]) }],
  ['/access/permissions', { keysAreData: true }],

  // Cluster
  ['/cluster/sdn/ipams*', { fields: fields(['key', secret]) }],
  ['/cluster/sdn/dns*', { fields: fields(['key', secret]) }],
  ['/cluster/sdn/dry-run', { fields: fields(['frr-diff', configText], ['interfaces-diff', configText]), text: 'config' }],
  [
    '/cluster/notifications/endpoints/webhook*',
    { fields: fields(['header', webhookHeader], ['secret', webhookHeader], ['url', webhookUrl], ['body', secret]) },
  ],
  ['/cluster/acme/plugins*', { fields: fields(['data', acmeData], ['key', secret]) }],
  ['/cluster/acme/account/*', { fields: fields(['key', secret]) }],
  ['/cluster/tasks', { freeText: TASK_TEXT }],

  // Nodes
  ['/nodes/{}/tasks', { freeText: TASK_TEXT }],
  ['/nodes/{}/tasks/{}/status', { freeText: TASK_TEXT }],
  [
    '/nodes/{}/network*',
    { fields: fields(['options', configText], ['options6', configText], ['comments', configText], ['comments6', configText]) },
  ],
  ['/nodes/{}/subscription', { fields: fields(['key', subscriptionKey], ['signature', secret]) }],
  ['/nodes/{}/certificates/info', { fields: fields(['pem', dropped]) }],
  ['/nodes/{}/ceph/cfg/raw', { text: 'config' }],
  ['/nodes/{}/ceph/config', { text: 'config' }],
  ['/nodes/{}/ceph/cfg/db', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/ceph/configdb', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/ceph/cfg/value', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/apt/changelog', { text: 'package-text' }],
  ['/nodes/{}/apt/update', { text: 'package-text' }],
  ['/nodes/{}/apt/versions', { text: 'package-text' }],
  ['/nodes/{}/report', { text: 'secret' }],
];

const NO_RULES: EndpointRules = {};

function patternOf(template: string): RegExp {
  const source = template.replace(/\{\}/g, '[^/]+').replace(/\/\*$/, '/.+').replace(/\*$/, '(?:/.*)?');
  return new RegExp(`^${source}$`);
}

const COMPILED: readonly (readonly [RegExp, EndpointRules])[] = TABLE.map(([template, rules]) => [patternOf(template), rules]);

/**
 * Looks up an endpoint's rules by path template (`/nodes/{node}/qemu/{vmid}/config`) or concrete path. Unlisted endpoints get only
 * the generic rules.
 */
export function rulesFor(template: string): EndpointRules {
  return COMPILED.find(([pattern]) => pattern.test(template))?.[1] ?? NO_RULES;
}
