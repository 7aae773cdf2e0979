/** A `Next:` line that names a call promises that the call works, for this token. */
import { describe, expect, it } from 'vitest';
import type { Session } from '../../../src/api/session.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { formFor } from '../../../src/toolkit/define-tool.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { openRecording } from '../../recorded/open-recording.ts';
import { openRecordedServer, PBS_TOKENS, type PbsToken } from '../../recorded/pbs/replay.ts';
import { ALL_ROLES, clusterOf, loadRecordings, rowsOf } from '../../recorded/recording-set.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { representatives } from '../../support/combinations.ts';
import { type Args, examplesFor, examplesOf } from '../../support/examples.ts';
import { followNext, suggestedCalls, type ToolCall } from '../../support/follow-next.ts';
import { openHarness } from '../../support/harness.ts';
import { spread } from '../../support/spread.ts';
import { withReadCache } from '../../support/spy-session.ts';
import { toolNamed } from '../../support/tool-named.ts';

/** Answers with a `Next:` line of their own that the examples don't reach. VM 107 has no network interface. */
const MORE_CALLS: readonly ToolCall[] = [
  ['get_firewall_rules', { vmid: 107 }],
  ['get_node_status', { node: 'pve3' }],
  ['list_node_disks', { node: 'pve3' }],
  ['check_backup_coverage', { state: 'no-job' }],
  ['list_storage_content', { storage: 'pbs-main' }],
];
const SERVER_CALLS = catalog.filter(({ product }) => product === pbs).map(({ name }): ToolCall => [name, {}]);

/** Reads each response once, which keeps hundreds of calls cheap. */
function asking(...sessions: Session[]) {
  const cached = sessions.map(withReadCache);
  return (tool: string, args: Args) => runTool(toolNamed(tool), args, cached, { form: 'text', maxChars: 10_000 });
}

it('finds the calls in a Next line', () => {
  const text =
    'get_task in a headline\nNext: get_task upid=UPID:a:1: shows it; list_guests query="a b" node=pve1, or list_nodes.';
  expect(suggestedCalls(text).map(({ call }) => call)).toEqual([
    ['get_task', { upid: 'UPID:a:1:' }],
    ['list_guests', { query: 'a b', node: 'pve1' }],
    ['list_nodes', {}],
  ]);
});

describe('every suggested call works', () => {
  it.each([
    ['auditor', 'auditor'],
    ['full', 'full'],
    ['scoped', 'namespace'],
    ['noacl', 'noacl'],
    ['blind-one', 'audit-only'],
    ['backup-one', 'owner'],
    ['logs', undefined],
  ] as const)("in the demo as %s, with the backup server's token %s", async (role, serverRole) => {
    const harness = await openHarness({ role, ...(serverRole && { backupServer: { role: serverRole } }) });
    const examples = examplesFor(harness.demo.world);
    const first = clusterTools.flatMap((tool) =>
      representatives(examplesOf(tool, examples), role === 'auditor' ? 3 : 1).map((args): ToolCall => [tool.name, args]),
    );
    const { followed, faults } = await followNext(asking(harness.session, ...harness.runtime.backupServers()), [
      ...first,
      ...MORE_CALLS,
      ...(serverRole ? SERVER_CALLS : []),
    ]);
    await harness.close();
    expect(faults).toEqual([]);
    expect(followed).toBeGreaterThan(0);
  });

  it.each(ALL_ROLES)('in the recorded clusters as %s', async (role) => {
    const { session, close } = openRecording(role);
    const ask = asking(session);
    const rows = rowsOf(loadRecordings(clusterOf(role).admin).find('/cluster/resources')) ?? [];
    const named = (key: string, ...types: string[]): Args[] =>
      [...new Set(rows.filter(({ type }) => types.includes(String(type))).map((row) => row[key]))].map((value) => ({
        [key]: value,
      }));
    const objects = [
      ...named('node', 'node'),
      ...spread(named('vmid', 'qemu', 'lxc'), 3),
      ...spread(named('storage', 'storage'), 2),
    ];
    const first = clusterTools.flatMap(({ name, schema }) =>
      [{}, ...objects.filter((args) => Object.keys(args).every((key) => key in schema.shape))].map(
        (args): ToolCall => [name, args],
      ),
    );
    const { followed, faults } = await followNext(async (tool, args) => {
      const outcome = await ask(tool, args);
      return outcome.isError && outcome.text.includes('not recorded') ? undefined : outcome;
    }, first);
    await close();
    expect(faults).toEqual([]);
    expect(followed).toBeGreaterThan(0);
  });

  it.each(Object.keys(PBS_TOKENS) as PbsToken[])('on the recorded backup server as %s', async (token) => {
    const first: ToolCall[] = [
      ...SERVER_CALLS,
      ...['main', 'second', 'oldnas', 'nope'].map((datastore): ToolCall => ['get_backup_server', { datastore }]),
      ...[{ vmid: 101 }, { vmid: 999 }, { state: 'failed' }, { namespace: 'lab' }].map(
        (args): ToolCall => ['list_backup_snapshots', args],
      ),
      ['list_backup_server_tasks', { state: 'failed' }],
    ];
    const { session } = openRecordedServer(token);
    const call = (tool: string, args = {}) =>
      runTool(formFor(toolNamed(tool), { withoutCluster: true }), args, session, { form: 'text', maxChars: 10_000 });
    const { faults } = await followNext(call, first);
    expect(faults).toEqual([]);
  });
});
