/** Every user name that Proxmox allows works: as the token's own, in a task's id and in a filter. */
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { describe, expect, test } from 'vitest';
import { fillPath } from '../../../src/api/allow-list.ts';
import { adviceFor } from '../../../src/findings/advice.ts';
import { isTaskLine } from '../../../src/logs/line-shape.ts';
import { toneOf } from '../../../src/logs/tone.ts';
import { pbs } from '../../../src/pbs/api/product.ts';
import { parseAccessUsers, parseGroups, parseTfa } from '../../../src/pve/access/read-access.ts';
import { parseAcl } from '../../../src/pve/api/rights.ts';
import { parseClusterLog } from '../../../src/pve/logs/read-node-log.ts';
import { parseTasks } from '../../../src/pve/tasks/read-tasks.ts';
import { scrubUnmistakable } from '../../../src/redact/fields/unmistakable.ts';
import { Secret } from '../../../src/redact/secret.ts';
import { takeOwnTokens } from '../../../src/server/http/authenticate.ts';
import { ITS, suggestCall } from '../../../src/util/words/phrase.ts';
import { digestOfRows } from '../../support/digest.ts';
import { suggestedCalls } from '../../support/follow-next.ts';
import { openHarness } from '../../support/harness.ts';
import { IMPOSSIBLE_NAMES, ODD_NAMES, openWithTasksOf } from '../../support/odd-names.ts';
import { SECRET } from '../../support/settings.ts';

const NAME = String.raw`a!b@x.org#%2F?;=o'x3a\$(id)"ü`;
const USER = `${NAME}@pve`;
const EXPIRY = Date.UTC(2027, 0, 1) / 1000;

/** Opens the demo cluster with a token of `user`, who may read everything, and with the `others` as further users. */
async function openAs(user: string, others: readonly string[] = []) {
  const harness = await openHarness({ cluster: { tokenId: `${user}!own`, tokenSecret: new Secret(SECRET) } });
  const { users, acl } = harness.demo.world;
  const tokens = [{ tokenid: 'own', secret: SECRET, privsep: 0 as const, expire: EXPIRY }];
  for (const userid of [user, ...others]) {
    users.push({ userid, groups: [], enable: 1, expire: 0, tokens });
    acl.push({ path: '/', type: 'user', ugid: userid, roleid: 'PVEAuditor', propagate: 1 });
  }
  return harness;
}

test('a token of such a user logs in, and is checked like any other', async () => {
  const [odd, plain] = await Promise.all([openAs(USER), openAs('plain@pve')]);
  const [oddAnswer, plainAnswer] = await Promise.all([odd.call('check_token_access'), plain.call('check_token_access')]);
  await Promise.all([odd.close(), plain.close()]);
  expect(odd.demo.requests.map(({ path }) => path)).toContain(`/access/users/${USER}`);
  expect(oddAnswer.text).toContain('2027-01-01');
  expect(oddAnswer.text.split('\n')).toHaveLength(plainAnswer.text.split('\n').length);
});

test('review_access finds a user or token, with or without its realm', async () => {
  const harness = await openAs(USER, ['ann@example.com@entra', 'Bo@pve', 'bo@pve', 'bo@pve!x@pve']);
  const meant = {
    [USER]: USER,
    [NAME]: USER,
    [`${USER}!own`]: `${USER}!own`,
    'Ann@example.com': 'ann@example.com@entra',
    'ann!own': 'ann@example.com@entra!own',
    'Bo@pve': 'Bo@pve',
    'bo@pve!x@pve': 'bo@pve!x@pve',
  };
  for (const [user, id] of Object.entries(meant)) {
    const { text } = await harness.call('review_access', { user });
    expect(text.split(' ')[0], text).toBe(id);
  }
  await harness.close();
});

test.each([
  ['list_recent_tasks', { state: 'failed', user: NAME }],
  ['list_backup_server_tasks', { state: 'failed' }],
])('the task that %s suggests can be read, also if its quotes are copied', async (tool, args) => {
  const { harness, upids } = await openWithTasksOf(USER);
  const suggested = suggestedCalls((await harness.call(tool, args)).text).find(({ call: [, given] }) => 'upid' in given);
  if (suggested === undefined) throw new Error('no task was suggested');
  const { isError, text } = await harness.call(...suggested.call);
  await harness.close();
  expect(isError, text).toBe(false);
  expect([...upids].map((upid) => `'${upid.replaceAll("'", String.raw`'\''`)}'`)).toContain(suggested.call[1]['upid']);
});

test('a cursor works with its quotes', async () => {
  const harness = await openHarness();
  const first = await harness.call('list_guests', { status: 'running', limit: 2 });
  const [, quoted = '', bare] = /cursor=("(.+)")/.exec(first.text) ?? [];
  const [page, expected] = await Promise.all([quoted, bare].map((cursor) => harness.call('list_guests', { cursor })));
  await harness.close();
  expect(page).toMatchObject({ isError: false, text: expected?.text });
});

test("a finding's call quotes the name that it fills in, and leaves alone one that looks like a placeholder", () => {
  const next = suggestCall('get_task', { user: '<name>@pve', query: ITS.name });
  const advice = adviceFor({ next }, { on: { name: 'a $(id)' } });
  expect(String(advice.next)).toBe("get_task user='<name>@pve' query='a $(id)'");
});

test('a name that Proxmox VE has encoded twice is the same in all lists', () => {
  const sent = Buffer.from('Ünal.à@pve').toString('latin1');
  const [task] = parseTasks([{ upid: `UPID:pve1:00000FA2:00061B48:6B093666:qmstart:104:${sent}:`, user: sent }]);
  const names = [
    task?.user,
    task?.upid.split(':')[7],
    parseAccessUsers([{ userid: sent }])[0]?.user,
    parseGroups([{ groupid: 'ops', users: sent }])[0]?.members[0],
    parseAcl([{ path: '/', ugid: sent, roleid: 'PVEAuditor' }])[0]?.ugid,
    parseTfa([{ userid: sent, entries: [] }])[0]?.user,
    parseClusterLog([{ user: sent, msg: 'successful auth' }])[0]?.user,
  ];
  expect(names).toEqual(names.map(() => 'Ünal.à@pve'));
});

test('list_recent_tasks finds the tasks of a token with a long id', async () => {
  const user = `${'a'.repeat(52)}@example.org!${'b'.repeat(64)}`;
  const { harness } = await openWithTasksOf(user);
  const { text } = await harness.call('list_recent_tasks', { user, limit: 1 });
  await harness.close();
  expect(text).toMatch(/^Found [1-9]/);
});

test("the journal's lines about a user with `>` in the name are read like any other's", () => {
  const user = '<a>b@pve';
  const toneOfLine = (message: string) => toneOf({ program: 'pvedaemon', priority: 6 }, 'proxmox', `<${user}> ${message}`);
  expect({
    login: toneOfLine(`successful auth for user '${user}'`),
    update: toneOfLine('update VM 140: -cores 2'),
    isTask: isTaskLine(`<${user}> starting task UPID:pve1:`),
    changedBy: digestOfRows([[900, `pvedaemon[7]: <${user}> update VM 140: -cores 2`]]).settingChanges.get(140)?.user,
  }).toEqual({ login: 'routine', update: 'harmless', isTask: true, changedBy: user });
});

test.each(ODD_NAMES)('a caller over HTTP can send a token of %s', (name) => {
  const id = `${name}@pve!own`;
  const request = new IncomingMessage(new Socket());
  request.headers['x-proxmox-token'] = Buffer.from(`${id}=${SECRET}`).toString('latin1');
  expect(takeOwnTokens(request, ['prod'], 1, true).tokens?.get('prod')?.id).toBe(id);
});

test.each(ODD_NAMES)('the secret of a token of %s is hidden in a header', (name) => {
  expect(scrubUnmistakable(`PBSAPIToken=${name}@pbs!1st:${SECRET}`).text).not.toContain(SECRET);
});

describe("in a backup server's task id", () => {
  const upidOf = (name: string): string => `UPID:pbs:000004D2:0001E240:00000001:6B093666:verify:main:${name}@pbs!ci:`;
  const pathOf = (name: string): string => fillPath(pbs.segments, '/tasks/{upid}/log', { upid: upidOf(name) });

  test.each(ODD_NAMES)('%s stays inside its segment', (name) => {
    const { pathname } = new URL(pathOf(name), 'https://pbs');
    expect(decodeURIComponent(pathname).split('/')).toEqual(['', 'tasks', upidOf(name), 'log']);
  });

  test.each(IMPOSSIBLE_NAMES)('%j is rejected', (name) => {
    expect(() => pathOf(name)).toThrow('upid');
  });
});
