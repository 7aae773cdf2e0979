import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerRole } from 'fake-proxmox/pbs/types.ts';
import { assert, describe, expect, test, vi } from 'vitest';
import { findingsIn } from '../../../test/recorded/pbs/answers.ts';
import { ask, GROUPS, NAMESPACES, readerOn, SECONDS, serverWithNas, silenceIn } from '../../../test/support/server-with-nas.ts';
import { cancelledError } from '../../api/errors.ts';
import type { Session } from '../../api/session.ts';
import { TransportError } from '../../api/transport-error.ts';
import { unblock } from '../../cli/unblock.ts';
import { openPendingRequests } from './pending-requests.ts';
import { createWatch } from './silence.ts';
import { createWorkerLock, HeldBack } from './worker-lock.ts';

const ON_A_WORKER = /\/(?:namespace|groups|gc|datastore-usage|status)\b(?<!localhost\/status)/;
/** For the calls that spend a part of their time on waiting for a reader to end. */
const SHORT_CALL_MS = 5_000;
const OTHER_URL = 'https://192.0.2.7:8007';

/** `nas1` is too large to be opened off the workers first. The token `namespace` sees its namespace `site`, but not its readers. */
function largeServer() {
  const server = serverWithNas();
  const { world, nas, token, hooks, requests, stateFolder } = server;
  nas[0].collectedFiles = 20_000;
  const limited = world.acl.filter(({ ugid }) => token('namespace').id.startsWith(ugid));
  world.acl.push(...limited.map((entry) => ({ ...entry, path: '/datastore/nas1/site' })));
  const files = (): readonly string[] => readdirSync(stateFolder).map((name) => join(stateFolder, name));
  const list = (session: Session, budgetMs?: number) =>
    readerOn(session, undefined, budgetMs).get(GROUPS, { store: 'nas1' }, { ns: 'site' });
  const hangOneFile = (): void => server.hang({ on: 'files', only: 'site/vm/101' }, [nas[0]]);

  async function loseRequest(session = server.newSession()): Promise<void> {
    hangOneFile();
    await expect(list(session)).rejects.toMatchObject({ kind: 'timeout' });
    requests.length = 0;
  }

  /** Leaves behind the file of a request that was under way, as a killed process does. */
  async function killProcess(): Promise<void> {
    const found: string[] = [];
    hooks.before = (target) =>
      target.includes('/groups') && found.push(...files().flatMap((file) => [file, readFileSync(file, 'utf8')]));
    await list(server.newSession());
    hooks.before = () => undefined;
    const [file, text] = found;
    assert(file !== undefined && text !== undefined);
    writeFileSync(file, text);
    utimesSync(file, 0, 0);
  }

  const sentToWorkers = () => requests.filter(({ target }) => ON_A_WORKER.test(target));
  return { ...server, files, list, hangOneFile, loseRequest, killProcess, sentToWorkers };
}

describe('when one file of a large datastore hangs', () => {
  test('a second call and a second process send nothing that can hold a worker, and say what to do', async () => {
    const { world, newSession, loseRequest, sentToWorkers } = largeServer();
    const session = newSession();
    await loseRequest(session);
    const answers = await Promise.all([ask(session), ask(newSession())]);
    expect([world.blockedWorkers, sentToWorkers()]).toEqual([1, []]);
    for (const answer of answers) {
      expect(silenceIn(answer)).toEqual(['PBS-D01 nas1']);
      expect(JSON.stringify(answer.problems)).toContain('run mcp-proxmox unblock backup-server');
    }
  });

  test("a garbage collection that couldn't be read is not taken for one that never ran", async () => {
    const { nas, newSession, loseRequest } = largeServer();
    nas[1].gc.schedule = undefined;
    await loseRequest();
    expect([...findingsIn(await ask(newSession())).keys()]).not.toContain('PBS-D04 nas2');
  });

  test('three processes at once take one worker', async () => {
    const { world, list, hangOneFile, newSession } = largeServer();
    hangOneFile();
    await Promise.allSettled([newSession(), newSession(), newSession()].map((session) => list(session)));
    expect(world.blockedWorkers).toBe(1);
  });

  test("a token that can't see the readers is blocked until the owner unblocks the server", async () => {
    const { world, nas, stateFolder, list, newSession, loseRequest } = largeServer();
    await loseRequest(newSession('namespace'));
    nas[0].trouble = undefined;
    await expect(list(newSession('namespace'))).rejects.toBeInstanceOf(HeldBack);
    unblock(stateFolder, 'backup-server', newSession().clock);
    await list(newSession('namespace'));
    expect(world.blockedWorkers).toBe(0);
  });

  test('the block ends once tasks explain the readers, as after a restart', async () => {
    const { world, nas, files, list, newSession, loseRequest } = largeServer();
    await loseRequest();
    nas[0].trouble = undefined;
    world.tasks.push(serverTask('verificationjob', 'nas1:daily', SECONDS - 60, { status: null }));
    await list(newSession());
    expect(files()).toEqual([]);
  });

  test('another URL of the server is blocked too, and leaves the file to its own', async () => {
    const { nas, files, list, newProcess, loseRequest } = largeServer();
    await loseRequest();
    await expect(list(newProcess({ urls: [OTHER_URL] })())).rejects.toBeInstanceOf(HeldBack);
    nas[0].trouble = undefined;
    await list(newProcess({ urls: [OTHER_URL] })());
    expect(files()).toHaveLength(1);
  });

  test('another server is not blocked', async () => {
    const { stateFolder, loseRequest } = largeServer();
    await loseRequest();
    const other = largeServer();
    await expect(other.list(other.newProcess({ urls: [OTHER_URL], stateFolder })('namespace'))).resolves.toBeDefined();
  });

  test("another user's process goes by the count, and takes no second worker", async () => {
    const { world, stateFolder, newProcess, loseRequest } = largeServer();
    await loseRequest();
    const answer = await ask(newProcess({ stateFolder: `${stateFolder}-other` })());
    expect([silenceIn(answer), world.blockedWorkers]).toEqual([['PBS-D01 nas1'], 1]);
  });

  test('the file is private, and has no token or address', async () => {
    const { files, token, loseRequest } = largeServer();
    await loseRequest();
    const [file = ''] = files();
    for (const hidden of [token('auditor').id, token('auditor').secret, 'pbs.demo'])
      expect(readFileSync(file, 'utf8')).not.toContain(hidden);
    if (process.platform !== 'win32') expect(statSync(file).mode & 0o077).toBe(0);
  });
});

describe('a request that may have reached the server is sent once, and blocks the next', () => {
  const page = (status: number) => ({ status, reason: '', contentType: 'text/html', body: '<html></html>', date: 0 });
  const cancelled = () => {
    throw cancelledError();
  };
  const dropped = () => {
    throw new TransportError('lost', 'the connection was lost');
  };

  test.each([
    ['a proxy answers 502', () => page(502)],
    ['a proxy answers 503', () => page(503)],
    ['a proxy answers 504', () => page(504)],
    ['a gateway answers 504 in JSON', () => ({ ...page(504), contentType: 'application/json', body: '{"errors":["timeout"]}' })],
    ['a gateway answers 524 in JSON', () => ({ ...page(524), contentType: 'application/json', body: '{"errors":["timeout"]}' })],
    ['the connection drops', dropped],
    ['the program ends', cancelled],
  ])('if %s', async (_, fail) => {
    const { world, hooks, files, list, hangOneFile, newProcess } = largeServer();
    const settings = { urls: ['https://pbs.demo.example:8007', OTHER_URL] };
    hooks.after = (_target, answer) => answer ?? fail();
    hangOneFile();
    await expect(list(newProcess(settings)('namespace'))).rejects.toMatchObject({ name: 'ApiError' });
    expect(files()).toHaveLength(1);
    await expect(list(newProcess(settings)('namespace'))).rejects.toBeInstanceOf(HeldBack);
    expect(world.blockedWorkers).toBe(1);
  });

  test('but a refused connection blocks nothing', async () => {
    const { hooks, files, list, setPower, newSession } = largeServer();
    hooks.before = (target) => target.includes('/groups') && setPower('off');
    await expect(list(newSession())).rejects.toMatchObject({ kind: 'unreachable' });
    expect(files()).toEqual([]);
  });
});

describe('after a process was killed', () => {
  test('a healthy server is read again', async () => {
    const { files, list, newSession, killProcess } = largeServer();
    await killProcess();
    await list(newSession());
    expect(files()).toEqual([]);
  });

  test.each<ServerRole>(['auditor', 'namespace'])('its request that hangs is not repeated with the token %s', async (role) => {
    const { world, clock, list, sendRaw, hangOneFile, newSession, killProcess } = largeServer();
    await killProcess();
    hangOneFile();
    await sendRaw('/admin/datastore/nas1/groups?ns=site');
    clock.skip(60_000);
    await expect(list(newSession(role))).rejects.toBeInstanceOf(HeldBack);
    expect(world.blockedWorkers).toBe(1);
  });

  // Only a worker opens a group's notes, so no probe can show that the request has ended.
  test("a token that can't see the readers sends nothing to a worker, and still reads its snapshots", async () => {
    const { requests, newSession, killProcess, sentToWorkers } = largeServer();
    await killProcess();
    requests.length = 0;
    const { groups, problems } = await ask(newSession('namespace'), 'list_backup_snapshots', { datastore: 'nas1' });
    expect([sentToWorkers(), groups.length]).toEqual([[], 2]);
    expect(JSON.stringify(problems)).toContain('run mcp-proxmox unblock backup-server');
  });

  test.each([
    [10_000, false],
    [61_000, true],
  ])('whether a request that the server has worked on for %i ms raises an alarm: %s', async (ms, isAlarm) => {
    const { nas, clock, sendRaw, hangOneFile, newSession, killProcess } = largeServer();
    await killProcess();
    hangOneFile();
    await sendRaw('/admin/datastore/nas1/groups?ns=site');
    clock.skip(ms);
    const call = readerOn(newSession(), undefined, SHORT_CALL_MS);
    await expect(call.get(NAMESPACES, { store: 'main' })).rejects.toBeInstanceOf(HeldBack);
    await expect(call.get(NAMESPACES, { store: 'second' })).rejects.toMatchObject({ busy: ['nas1'] });
    expect(call.silence.isSilent(nas[0].name)).toBe(isAlarm);
  });
});

describe('on a healthy server', () => {
  test('processes wait for each other, and leave no file', async () => {
    const { hooks, files, newSession } = largeServer();
    const together = { now: 0, most: 0 };
    const takesTurn = (target: string): boolean => ON_A_WORKER.test(target) && !target.includes('verbose');
    hooks.before = (target) => {
      together.now += Number(takesTurn(target));
      together.most = Math.max(together.most, together.now);
    };
    hooks.after = (target, answer) => {
      together.now -= Number(takesTurn(target));
      return answer;
    };
    const answers = await Promise.all([ask(newSession()), ask(newSession()), ask(newSession())]);
    expect([answers.flatMap(silenceIn), answers.flatMap(({ problems }) => problems), together.most, files()]).toEqual([
      [],
      [],
      1,
      [],
    ]);
  });

  test('a process that writes its file at the same moment as another waits for that one', async () => {
    const call = readerOn(largeServer().newSession());
    const events: string[] = [];
    // The clock is first read after the look at the folder, and before the write.
    const now = vi.fn(call.now).mockImplementationOnce(() => {
      const other = openPendingRequests(call, []).add(['nas1']);
      setImmediate(() => [events.push('answered'), other.end('answered')]);
      return call.now();
    });
    await createWorkerLock({ ...call, now }, createWatch(call)).take(['nas1'], () => void events.push('sent'));
    expect(events).toEqual(['answered', 'sent']);
  });

  test('a slow list of a large datastore raises no alarm, and holds others back only while it lasts', async () => {
    const { clock, hooks, list, newSession } = largeServer();
    const [slow, other] = [readerOn(newSession()), readerOn(newSession())];
    const seen: unknown[] = [];
    hooks.before = async (target) => {
      if (!target.includes('/groups')) return;
      seen.push(await other.get(NAMESPACES, { store: 'main' }).catch((thrown: unknown) => thrown));
      clock.skip(30_000);
      seen.push(slow.silence.isSilent('nas1'), other.silence.isSilent('nas1'));
    };
    await slow.get(GROUPS, { store: 'nas1' });
    expect(seen).toEqual([expect.objectContaining({ isBlocked: false }), false, false]);
    hooks.before = () => undefined;
    await expect(list(newSession())).resolves.toBeDefined();
  });

  test.each<[ServerRole, boolean]>([
    ['namespace', true],
    ['auditor', false],
  ])('whether a process with the token %s waits for a slow list before it ends: %s', async (role, waits) => {
    const { clock, hooks, files, list, newProcess } = largeServer();
    const program = newProcess();
    const events: string[] = [];
    let exit: Promise<unknown> | undefined;
    hooks.before = async (target) => {
      if (!target.includes('/groups')) return;
      exit = program.exit().then(() => events.push('ended'));
      await clock.sleep(1);
      events.push('answered');
    };
    await list(program(role));
    await exit;
    expect([events, files()]).toEqual([waits ? ['answered', 'ended'] : ['ended', 'answered'], []]);
  });

  test('disks that spin up before the call ends raise no alarm', async () => {
    const { clock, hooks, newSession } = largeServer();
    const call = readerOn(newSession());
    const started = new Promise((resolve) => {
      hooks.before = (target) => target.includes('/nas1/snapshots') && Promise.all([resolve(undefined), clock.sleep(20)]);
    });
    const listing = call.get(NAMESPACES, { store: 'nas1' });
    await started;
    clock.skip(10_000);
    const before = call.silence.isSilent('nas1');
    await call.silence.awaitSpinUp(call.remaining());
    expect([before, call.silence.isSilent('nas1')]).toEqual([true, false]);
    await listing;
  });

  test('a reader that no task explains shuts nothing out', async () => {
    const { hooks, newSession } = largeServer();
    hooks.after = (target, answer) =>
      target.includes('/active-operations') && typeof answer === 'object'
        ? { ...answer, body: '{"data":{"read":1,"write":0}}' }
        : answer;
    const { groups, problems } = await ask(newSession(), 'list_backup_snapshots', { datastore: 'nas1' });
    expect([groups.length, problems]).toEqual([2, []]);
  });
});

describe("a pending request's file", () => {
  function pendingRequest() {
    const { clock, newSession } = largeServer();
    const pending = openPendingRequests(readerOn(newSession()), []);
    const own = pending.add({ stores: ['nas1'] }, clock.now());
    const another = openPendingRequests(readerOn(newSession()), []);
    return { clock, own, file: pending.fileOf(own.name) ?? '', states: () => another.list().map(({ state }) => state) };
  }

  test.each([-60, 60])('is renewed while its process waits, after the clock has jumped by %i s', async (seconds) => {
    const { clock, file, states } = pendingRequest();
    utimesSync(file, 0, clock.now() / 1000 - seconds);
    const before = states();
    await clock.sleep(1_000);
    expect([before, states()]).toEqual([['left'], ['awaited']]);
  });

  test("doesn't come back once its owner has deleted it", () => {
    const { own, file, states } = pendingRequest();
    rmSync(file);
    own.end('failed');
    expect(states()).toEqual([]);
  });
});

describe('the state folder', () => {
  const spoilers: [string, (folder: string) => void][] = [['is a file', (folder) => writeFileSync(folder, '')]];
  if (process.platform !== 'win32')
    spoilers.push(['is open to others', (folder) => [mkdirSync(folder), chmodSync(folder, 0o777)]]);

  test.each(spoilers)('is replaced by the count of readers if it %s', async (_, spoil) => {
    const { stateFolder, list, newSession, loseRequest, sentToWorkers } = largeServer();
    spoil(stateFolder);
    await list(newSession());
    await loseRequest();
    await expect(list(newSession(), SHORT_CALL_MS)).rejects.toBeInstanceOf(HeldBack);
    expect(sentToWorkers()).toEqual([]);
  });

  test('is not needed to hold back the process that lost the request', async () => {
    const { clock, stateFolder, list, newSession, loseRequest } = largeServer();
    writeFileSync(stateFolder, '');
    const session = newSession('namespace');
    await loseRequest(session);
    clock.skip(60_000);
    await expect(list(session)).rejects.toBeInstanceOf(HeldBack);
  });

  test('can hold a damaged file, which blocks until the readers are explained', async () => {
    const { nas, files, list, newSession, loseRequest } = largeServer();
    await loseRequest();
    for (const file of files()) {
      writeFileSync(file, '{"sto');
      utimesSync(file, 0, 0);
    }
    await expect(list(newSession())).rejects.toBeInstanceOf(HeldBack);
    nas[0].trouble = undefined;
    await list(newSession());
    expect(files()).toEqual([]);
  });

  test.skipIf(process.platform === 'win32')('can hold a link, which is not followed', async () => {
    const { stateFolder, list, newSession } = largeServer();
    const target = `${stateFolder}.txt`;
    writeFileSync(target, 'kept');
    mkdirSync(stateFolder, 0o700);
    symlinkSync(target, join(stateFolder, 'pbs-request-00000000.json'));
    await list(newSession());
    expect(readFileSync(target, 'utf8')).toBe('kept');
  });
});
