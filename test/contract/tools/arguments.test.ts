/**
 * A missing or invalid argument produces a clear error message that explains what is expected. Common synonyms for names and values
 * are accepted.
 */
import { describe, expect, it } from 'vitest';
import { type ApiError, toApiError } from '../../../src/api/errors.ts';
import { catalog } from '../../../src/tools/catalog.ts';

const required = catalog.flatMap((tool) =>
  Object.entries(tool.schema.shape).flatMap(([key, schema]) => (schema.safeParse(undefined).success ? [] : [{ tool, key }])),
);

function errorOf(run: () => unknown): ApiError {
  try {
    run();
  } catch (thrown) {
    return toApiError(thrown);
  }
  throw new Error('nothing was thrown');
}

describe('a missing required argument', () => {
  it.each(required.map(({ tool, key }) => ({ name: tool.name, key, tool })))('$key: $name', ({ tool, key }) => {
    const { kind, message, hint } = errorOf(() => tool.prepare({}));
    expect(kind).toBe('bad-argument');
    expect(message).toContain(`${key} is missing`);
    expect(message).not.toContain('undefined');
    if (['node', 'storage', 'upid'].includes(key)) expect(String(hint)).toMatch(/list_\w+ lists them/);
  });
});

describe('an invalid argument', () => {
  const parameters = catalog.flatMap((tool) => Object.keys(tool.schema.shape).map((key) => ({ tool, key })));
  /** Words from the validation library's messages, which must not appear in errors. */
  const DIALECT = /expected|received|invalid|pattern|unrecognized|[<>]=|\bundefined\b|\|/i;

  it('gets a plain-language explanation of what is expected, for every parameter', () => {
    for (const { tool, key } of parameters)
      for (const value of ['~', '', -1, 1.5, 1e9, true, {}, [], [{}], 'x'.repeat(9_000)]) {
        try {
          tool.prepare({ [key]: value });
        } catch (thrown) {
          const { kind, message } = toApiError(thrown);
          expect(kind, `${tool.name} ${key}`).toBe('bad-argument');
          expect(message, `${tool.name} ${key}`).not.toMatch(DIALECT);
        }
      }
  });

  it.each<[string, Record<string, unknown>, string]>([
    ['list_guests', { guest_type: 'vps' }, 'list_guests: guest_type: "vps" is not accepted. Use qemu, lxc.'],
    ['list_guests', { limit: 'ten' }, 'list_guests: limit: "ten" is not a number.'],
    ['list_guests', { limit: -1 }, 'list_guests: limit: the minimum is 1.'],
    ['list_guests', { pol: 'x' }, 'list_guests: There is no parameter "pol"; did you mean pool?'],
    ['get_guest', { vmid: ['web/1', 100] }, 'get_guest: vmid: the value is not a number.'],
    ['list_replication', { job: 'x' }, 'list_replication: job: "x" is not accepted. Use a job id such as 100-0.'],
  ])('%s %j', (name, given, said) => {
    expect(errorOf(() => catalog.find((tool) => tool.name === name)?.prepare(given)).message).toBe(said);
  });
});

describe('synonyms for arguments and values are accepted', () => {
  it.each<[string, Record<string, unknown>, Record<string, unknown>]>([
    ['list_guests', { type: 'vm', state: 'stopped' }, { guest_type: 'qemu', status: 'stopped' }],
    ['get_guest', { vmid: 'web-01' }, { name: 'web-01' }],
    ['list_guests', { host: 'pve1', search: 'web' }, { node: 'pve1', query: 'web' }],
    ['list_storage', { status: 'offline', type: 'backups' }, { state: 'inactive', content: 'backup' }],
    ['list_storage_content', { store: 'local', type: 'isos' }, { storage: 'local', content: 'iso' }],
    ['list_recent_tasks', { status: 'error', from: '24h', top: 5 }, { state: 'failed', since: '24h' }],
    ['check_backup_coverage', { status: 'unprotected' }, { state: ['no-job'] }],
    ['get_metrics', { id: '100', period: '7d' }, { vmid: 100, timeframe: 'week' }],
    ['get_task', { task: 'UPID:pve1:x', lines: '5' }, { upid: 'UPID:pve1:x', lines: 5 }],
    [
      'explain_firewall_path',
      { from: 'internet', target: 'dc01', dport: 3389 },
      { source: 'internet', name: 'dc01', port: 3389 },
    ],
  ])('%s %j', (name, given, meant) => {
    expect(catalog.find((tool) => tool.name === name)?.prepare(given).args).toEqual(meant);
  });
});
