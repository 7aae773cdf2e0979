/** Aliases that people and models try for parameters and values. They aren't listed in the tool schemas, so they cost no tokens. */

/** Aliases for each parameter. */
export const PARAMETER_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  vmid: ['id', 'vm', 'ct', 'container', 'guest', 'guest_id', 'vm_id', 'ct_id', 'container_id', 'target', 'destination', 'dest'],
  name: ['guest_name', 'vm_name', 'hostname'],
  node: ['host', 'node_name', 'server', 'hypervisor'],
  guest_type: ['type', 'kind', 'vm_type'],
  status: ['state'],
  state: ['status', 'result', 'outcome'],
  type: ['task_type', 'kind'],
  storage: ['storage_id', 'store', 'datastore', 'name'],
  content: ['content_type', 'type', 'kind'],
  sections: ['section', 'include', 'parts', 'part'],
  snapshot: ['snapname', 'snapshot_name'],
  upid: ['task', 'task_id', 'id'],
  query: ['search', 'q', 'text', 'term', 'filter', 'name'],
  grep: ['search', 'query', 'q', 'filter', 'pattern', 'text', 'term', 'word', 'keyword', 'match', 'contains', 'regex'],
  service: ['unit', 'program', 'identifier', 'daemon'],
  lines: ['limit', 'count', 'tail'],
  limit: ['count', 'max', 'top', 'rows', 'max_results', 'page_size', 'lines'],
  cursor: ['page', 'page_token', 'next', 'next_cursor'],
  fields: ['columns'],
  sort: ['sort_by', 'order_by', 'order'],
  where: ['condition'],
  by: ['group_by', 'group'],
  since: ['from', 'start', 'start_time', 'after', 'newer_than'],
  until: ['to', 'end', 'end_time', 'before'],
  timeframe: ['period', 'range', 'interval', 'window', 'since'],
  severity: ['level', 'min_severity'],
  area: ['category', 'section', 'sections'],
  check: ['code', 'id'],
  user: ['username', 'userid', 'principal', 'token', 'who', 'by'],
  on: ['object', 'path', 'vmid', 'guest', 'name', 'node', 'storage', 'pool'],
  privilege: ['permission', 'right'],
  source: ['from', 'src', 'source_ip', 'client'],
  port: ['dport', 'destination_port'],
  protocol: ['proto'],
  nic: ['interface', 'iface'],
  smart: ['disk', 'device'],
  health: ['wear', 'wearout'],
  deep: ['details', 'thorough', 'full', 'verbose'],
  job: ['id', 'job_id'],
  max_age: ['age', 'older_than'],
};

/** Aliases for parameter values. An alias applies only if the parameter accepts the value it maps to. */
export const VALUE_SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  any: ['internet', 'anywhere', 'everywhere', 'all', 'world', 'outside', 'public', '*'],
  qemu: ['vm', 'vms', 'kvm', 'virtual machine'],
  lxc: ['ct', 'cts', 'container', 'containers'],
  running: ['online', 'active', 'up', 'started', 'on'],
  stopped: ['offline', 'inactive', 'down', 'off', 'halted', 'shutdown', 'shut down'],
  failed: ['error', 'errors', 'failure', 'fail'],
  ok: ['success', 'successful', 'succeeded'],
  available: ['active', 'online', 'enabled'],
  inactive: ['offline', 'unavailable', 'unreachable', 'down'],
  'no-usable-backup-found': ['no-usable-backup', 'no-backup', 'none'],
  'no-job': ['uncovered', 'unprotected', 'not covered'],
  images: ['disk', 'disks', 'image', 'vm disks'],
  iso: ['isos', 'iso images', 'cd'],
  vztmpl: ['template', 'templates', 'container templates'],
  backup: ['backups', 'vzdump'],
  backup_defaults: ['backup', 'vzdump'],
  critical: ['error', 'high'],
  error: ['critical', 'high'],
  warning: ['medium', 'warn'],
  info: ['low', 'all'],
  hour: ['1h', '60m'],
  day: ['1d', '24h'],
  week: ['1w', '7d'],
  month: ['1mo', '30d'],
  year: ['1y', '365d', '12mo'],
  mem: ['memory', 'ram'],
  memused: ['memory', 'ram', 'mem'],
  mem_used: ['memory used', 'ram used'],
  cpus_used: ['cpu used'],
  disk_read: ['diskread'],
  disk_written: ['diskwrite', 'disk write'],
  netin: ['network', 'net', 'traffic', 'network traffic'],
  netout: ['network', 'net', 'traffic', 'network traffic'],
  net_in: ['netin'],
  net_out: ['netout'],
  disk: ['disk usage', 'disk used', 'file systems', 'filesystems', 'filesystem', 'storage', 'size'],
  disks: ['disk', 'volumes', 'drives'],
  nics: ['nic', 'network', 'networks', 'network cards', 'interfaces'],
  acl: ['acls', 'entries', 'permissions'],
};

/** `guestType`, `guest-type` and `guest_type` count as the same name. */
function toSnakeCase(name: string): string {
  return name
    .replace(/([a-z])([A-Z])/g, '$1_$2')
    .replace(/[-\s]+/g, '_')
    .toLowerCase();
}

/**
 * Resolves an alias to its parameter, or undefined if none matches.
 *
 * @param free the parameters that the caller hasn't already supplied
 */
export function resolveParameter(name: string, free: readonly string[]): string | undefined {
  const plain = toSnakeCase(name);
  const singular = plain.replace(/s$/, '');
  return (
    free.find((key) => key === plain || key.replace(/s$/, '') === singular) ??
    free.find((key) => PARAMETER_SYNONYMS[key]?.some((alias) => alias === plain || alias === singular))
  );
}

/** Resolves an alias to an accepted value; undefined if there is none. */
export function resolveValue(value: string, known: readonly string[]): string | undefined {
  const plain = value.trim().toLowerCase();
  const normalise = (text: string) => text.toLowerCase().replace(/[-_\s]+/g, ' ');
  return (
    known.find((accepted) => normalise(accepted) === normalise(plain)) ??
    known.find((accepted) => VALUE_SYNONYMS[accepted]?.map(normalise).includes(normalise(plain)))
  );
}
