import { afterAll, describe, expect, test } from 'vitest';
import { type Data, dataOf, groupIn, nameOf, WHOLE } from '../../../test/recorded/pbs/answers.ts';
import { openRecordedServer } from '../../../test/recorded/pbs/replay.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { TransportError } from '../../api/transport-error.ts';
import { runTool } from '../../toolkit/run-tool.ts';

describe('more snapshots than one answer reads', async () => {
  const harness = await openHarness({ guests: 2, backupServer: { fill: { namespaces: 6, snapshots: 24_000 } } });
  afterAll(() => harness.close());
  const server = harness.backupServer();
  const [last] = server.world.datastores[0]?.namespaces.get('site5')?.at(-1)?.snapshots ?? [];
  Object.assign(last ?? {}, { verification: { state: 'failed', upid: server.world.tasks[0]?.upid } });

  test('a search says that it is not finished, and its cursor finds the rest', async () => {
    const first = dataOf(await harness.call('list_backup_snapshots', { state: 'failed' }, WHOLE));
    expect([first.snapshots, first.cursor]).toEqual([[], expect.any(String)]);
    const second = dataOf(await harness.call('list_backup_snapshots', { cursor: first.cursor }, WHOLE));
    expect([second.snapshots.map(nameOf), second.cursor]).toEqual([['bulk/site5 vm/339'], undefined]);
  });

  test('the briefing says what it has not read, and counts nothing that it has not', async () => {
    const { coverage, datastores, summary } = dataOf(await harness.call('get_backup_server', {}, WHOLE));
    expect(summary).toContain("Couldn't check part of the backups");
    expect([coverage, datastores[0].snapshots >= 24_000, datastores[0].unverified]).toEqual(['partial', true, undefined]);
  });

  test('one guest is asked for by itself', async () => {
    const before = server.requests.length;
    await harness.call('list_backup_snapshots', { vmid: 150 });
    const asked = server.requests
      .slice(before)
      .filter(({ target }) => target.includes('/snapshots') && !target.includes('probe'));
    const others = asked.filter(({ target }) => !target.includes('backup-id=150'));
    expect(asked.length - others.length).toBe(5);
    // The guard takes one group as its sample, if it knows one.
    expect(others.map(({ target }) => target.includes('backup-id='))).toBeOneOf([[], [true]]);
  });
});

test('pages add up to the whole list', async () => {
  const server = openRecordedServer();
  const keys = ({ snapshots }: Data) => snapshots.map((row) => `${nameOf(row)} ${row.time}`);
  const pages: string[] = [];
  for (let args: Record<string, unknown> | undefined = { state: 'any', limit: 50 }; args !== undefined;) {
    const page = dataOf(await server.call('list_backup_snapshots', args, WHOLE));
    pages.push(...keys(page));
    args = page.cursor === undefined ? undefined : { cursor: page.cursor, limit: 50 };
  }
  expect(pages).toEqual(keys(dataOf(await server.call('list_backup_snapshots', { state: 'any' }, WHOLE))));
  expect(pages).toHaveLength(178);
});

describe('two servers', () => {
  /** The recorded server twice: `far` is the remote that `near` pushes to and pulls from, and has no jobs of its own. */
  function ask(tool: string, args: object, isOff: boolean) {
    const near = openRecordedServer('auditplus', { name: 'near' });
    const far = openRecordedServer('auditplus', {
      name: 'far',
      url: 'https://127.0.0.1:8007',
      change(path) {
        if (isOff) throw new TransportError('connect', 'no route to the host');
        return path === '/admin/sync' ? { data: [] } : undefined;
      },
    });
    return runTool(toolNamed(tool), args, [near.session, far.session], WHOLE);
  }

  test('a copy is followed to the other server', async () => {
    const list = dataOf(await ask('list_backup_snapshots', { server: 'near', namespace: 'lab' }, false));
    expect(groupIn(list, 'main/lab vm/100')).toMatchObject({
      server: 'near',
      second_copy: 'yes',
      copies: ['far:partner/from-main', expect.any(String)],
    });
  });

  test('while the other is off, it is named and no copy is called missing', async () => {
    const list = dataOf(await ask('list_backup_snapshots', { namespace: 'office' }, true));
    expect(groupIn(list, 'main/office vm/103').second_copy).toBe('unseen');
    expect(list.problems).toContainEqual(expect.objectContaining({ kind: 'unreachable', where: [{ server: 'far' }] }));
  });

  test("while the other is off, this server's datastore of the same name is not taken for it", async () => {
    const list = dataOf(await ask('list_backup_snapshots', { namespace: 'lab' }, true));
    expect(groupIn(list, 'main/lab vm/100').second_copy).toBe('unseen');
  });

  test('asking for the one that is off gives a finding, but no empty list', async () => {
    expect(dataOf(await ask('get_backup_server', { server: 'far' }, true)).findings).toMatchObject([
      { id: 'PBS-H05', server: 'far' },
    ]);
    expect((await ask('list_backup_snapshots', { server: 'far' }, true)).errorKind).toBe('unreachable');
  });
});

test('the text shows the columns that answer the question, and fields= gets any other', async () => {
  const headerOf = async (args: Record<string, unknown>) => {
    const { text } = await openRecordedServer().call('list_backup_snapshots', { ...args, namespace: 'lab' });
    return text
      .split('\n')
      .findLast((line) => line.startsWith('datastore\t'))
      ?.split('\t');
  };
  expect(await headerOf({ state: 'unfinished' })).toEqual(['datastore', 'namespace', 'group', 'name', 'time', 'state']);
  expect(await headerOf({ fields: ['datastore', 'owner'] })).toEqual(['datastore', 'namespace', 'group', 'owner']);
});

test.each(['get_backup_server', 'list_backup_snapshots'])('%s puts a token without privileges in the headline', async (tool) => {
  expect(dataOf(await openRecordedServer('nouser').call(tool, {}, WHOLE)).summary).toMatch(/token has no privileges/);
});
