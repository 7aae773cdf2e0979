import { type EndpointRules, fields, redactionRules } from '../../redact/fields/endpoint-rules.ts';
import {
  acmeData,
  configText,
  dropped,
  mountOptions,
  nodePorts,
  proxyUrl,
  realmTfa,
  secret,
  storageUser,
  subscriptionKey,
  userKeys,
  webhookHeader,
  webhookUrl,
} from '../../redact/fields/field-rules.ts';

const TASKS: EndpointRules = { logText: new Set(['status', 'exitstatus']) };
const LOG: EndpointRules = { logText: new Set(['t', 'msg']) };
const GUEST_CONFIG: EndpointRules = { description: 'notes' };
const REPLICATION: EndpointRules = { logText: new Set(['error']) };

/** The endpoints whose fields need more than the general rules of `src/redact/`. In a path, `{}` stands for a parameter. */
export const redaction = redactionRules([
  // Guests
  ['/nodes/{}/qemu/{}/config', GUEST_CONFIG],
  ['/nodes/{}/lxc/{}/config', GUEST_CONFIG],
  ['/nodes/{}/{}/{}/pending', GUEST_CONFIG],
  ['/nodes/{}/qemu/{}/cloudinit/dump', { text: 'cloud-init' }],
  ['/nodes/{}/qemu/{}/agent/file-read', { fields: fields(['content', secret]) }],
  ['/nodes/{}/qemu/{}/agent/exec-status', { fields: fields(['out-data', secret], ['err-data', secret]) }],
  ['/nodes/{}/vzdump/extractconfig', { text: 'guest-config' }],

  // Storage: `key` may be a credential of a third-party plugin
  ['/storage/*', { fields: fields(['options', mountOptions], ['username', storageUser], ['key', secret]) }],
  ['/storage', { fields: fields(['options', mountOptions], ['username', storageUser], ['key', secret]) }],

  // Access
  ['/access/domains/{}', { fields: fields(['tfa', realmTfa]) }],
  ['/access/users', { fields: fields(['keys', userKeys]) }],
  ['/access/users/{}', { fields: fields(['keys', userKeys]) }],
  ['/access/permissions', { keysAreData: true }],

  // Cluster
  ['/cluster/options', { fields: fields(['http_proxy', proxyUrl]) }],
  ['/cluster/sdn/ipams*', { fields: fields(['key', secret]) }],
  ['/cluster/sdn/dns*', { fields: fields(['key', secret]) }],
  ['/cluster/sdn/dry-run', { fields: fields(['frr-diff', configText], ['interfaces-diff', configText]), text: 'config' }],
  [
    '/cluster/notifications/endpoints/webhook*',
    { fields: fields(['header', webhookHeader], ['secret', webhookHeader], ['url', webhookUrl], ['body', secret]) },
  ],
  ['/cluster/acme/plugins*', { fields: fields(['data', acmeData], ['key', secret]) }],
  ['/cluster/acme/account/*', { fields: fields(['key', secret]) }],
  ['/cluster/tasks', TASKS],

  // Logs
  ['/cluster/log', { ...LOG, repeatsNotes: true }],
  ['/nodes/{}/journal', { ...LOG, text: 'log', journal: true, repeatsNotes: true }],
  ['/nodes/{}/tasks/{}/log', { ...LOG, repeatsNotes: true }],
  ['/nodes/{}/ceph/log', LOG],
  ['/nodes/{}/firewall/log', LOG],
  ['/nodes/{}/{}/{}/firewall/log', LOG],
  ['/nodes/{}/replication/{}/log', LOG],
  ['/nodes/{}/replication*', REPLICATION],

  // Nodes
  ['/nodes/{}/tasks', TASKS],
  ['/nodes/{}/tasks/{}/status', TASKS],
  [
    '/nodes/{}/network*',
    { fields: fields(['options', configText], ['options6', configText], ['comments', configText], ['comments6', configText]) },
  ],
  ['/nodes/{}/sdn/zones/{}/bridges', { fields: fields(['ports', nodePorts]) }],
  ['/nodes/{}/subscription', { fields: fields(['key', subscriptionKey], ['signature', secret]) }],
  ['/nodes/{}/certificates/info', { fields: fields(['pem', dropped]) }],
  ['/nodes/{}/ceph/cfg/raw', { text: 'config' }],
  ['/nodes/{}/ceph/config', { text: 'config' }],
  ['/nodes/{}/ceph/cfg/db', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/ceph/configdb', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/ceph/cfg/value', { secretRow: /(?:^|[/_-])(?:key|crt)$/ }],
  ['/nodes/{}/apt/changelog', { text: 'package-text' }],
  // A command line can hold a proxy's password, and a comment is a part of it.
  ['/nodes/{}/apt/history', { fields: fields(['command-line', dropped], ['comment', dropped]), logText: new Set(['error']) }],
  ['/nodes/{}/apt/update', { text: 'package-text' }],
  ['/nodes/{}/apt/versions', { text: 'package-text' }],
  ['/nodes/{}/report', { text: 'secret' }],
]);
