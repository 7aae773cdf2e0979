/**
 * T1, T5, T13, T18, T20, T22, T29 (test/field-faults.md): calls every tool with every parameter, on every release, using tokens
 * with different privileges. Each call is made once and run through all the checks.
 */

import { createLocalCluster, type LocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { DemoRelease, DemoRole } from 'fake-proxmox/types.ts';
import { createWorld } from 'fake-proxmox/world/create-world.ts';
import type { DemoWorld } from 'fake-proxmox/world/types.ts';
import pLimit from 'p-limit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Session } from '../../../src/api/session.ts';
import type { OutputForm, Settings } from '../../../src/config/settings.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import { runTool, type ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { everyCall, representatives, someCalls, typical } from '../../support/combinations.ts';
import { type Args, coveredTools, examplesFor, examplesOf, unmatched } from '../../support/examples.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { rawBodies } from '../../support/raw-gets.ts';
import { encodingsOf } from '../../support/secret-encodings.ts';
import { spyOn, withReadCache } from '../../support/spy-session.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { READS_FILE } from '../../support/tool-reads.ts';
import { RELEASES } from '../api/facts.ts';
import { keepFile } from '../docs/keep.ts';
import { wrongAnswer } from './answers.ts';
import { columnsOf, EMPTY_IN_DEMO, filledIn } from './columns.ts';
import { hiddenReportedAsNone, rowsIn } from './hidden.ts';
import { wrongRequest } from './requests.ts';
import { leaks, miscounted } from './secrets.ts';
import { type Seen, Structured } from './seen.ts';
import { wrongTimes } from './times.ts';

/** Number of calls to run concurrently. This saves time, because identical in-flight requests are sent only once. */
const CONCURRENCY = 24;
/** Large enough to avoid truncation, so that the whole answer can be checked. */
const MAX_CHARS = 40_000;
/** What a tool reads depends on the hour. At night, list_recent_tasks reads more than at noon. */
const NIGHT = Date.UTC(2026, 10, 28, 22);

interface Round {
  readonly release: DemoRelease;
  readonly role: DemoRole;
  readonly form: OutputForm;
  readonly calls: (tool: Tool, examples: readonly Args[]) => readonly Args[];
}

const few: Round['calls'] = (_tool, examples) => representatives(examples, 2);
/** Uses all examples, because any guest, storage or task may contain a secret. */
const everything: Round['calls'] = (tool, examples) => [...someCalls(tool, examples), ...examples];
/** The filters of a health check work alike on every release, and each call takes hundreds of requests. */
const some: Round['calls'] = (tool, examples) => (tool.name === 'check_health' ? typical(examples) : someCalls(tool, examples));
/**
 * The combinations of release, token and output format to test. The first two are tested thoroughly. The others get fewer calls,
 * because most of the code doesn't depend on the release or token.
 */
const ROUNDS: readonly Round[] = [
  { release: '9.3', role: 'full', form: 'text', calls: everything },
  { release: '9.3', role: 'auditor', form: 'structured', calls: everyCall },
  { release: '9.2.11', role: 'auditor', form: 'structured', calls: some },
  { release: '9.0', role: 'auditor', form: 'structured', calls: some },
  { release: '8.4', role: 'auditor', form: 'structured', calls: some },
  { release: '7.4', role: 'auditor', form: 'structured', calls: some },
  { release: '7.4', role: 'noacl', form: 'structured', calls: few },
];
const LIMITED_ROLES: readonly DemoRole[] = ['noacl', 'scoped', 'blind-one', 'auditor', 'backup-one', 'logs'];
/** Exempt from the check for hidden rows: this tool describes the token itself, so its rows naturally differ between tokens. */
const ABOUT_ITSELF = 'check_token_access';

/** Ignores one finding, so that the tests also cover how answers list ignored findings. */
const HEALTH: Settings['health'] = { ignore: [{ id: 'PVE-B01', on: '117', reason: 'retired' }], thresholds: {} };

const clusters = new Map<DemoRelease, LocalCluster>();
const harnesses = new Map<string, Harness>();
beforeAll(async () => {
  // The clock is frozen because responses are kept for all rounds.
  const options = { authDelayMs: 20, coarseHistory: true, frozenClock: true, now: NIGHT };
  for (const release of RELEASES) clusters.set(release, await createLocalCluster({ ...options, release }));
  addDetours(clusterOf('9.0').world);
  // Notes are allowed, so that the secrets planted in them are looked for.
  const settings = { health: HEALTH, notes: true };
  for (const { release, role } of [...ROUNDS, ...LIMITED_ROLES.map((role) => ({ release: '9.3', role }) as const)])
    harnesses.set(`${release} ${role}`, await openHarness({ demo: clusterOf(release), role, settings }));
});
afterAll(async () => {
  for (const harness of harnesses.values()) await harness.close();
});

/** Changes the data so that tools must also read the token owner's groups, a VNet's firewall and other nodes' Ceph status. */
function addDetours(world: DemoWorld): void {
  const [guest] = world.guests.values();
  const [vnet] = world.areas.sdn.vnets;
  if (guest !== undefined) Object.assign(guest.detail.config, { net0: `virtio=02:00:00:00:00:01,bridge=${vnet?.id},firewall=1` });
  world.areas.ceph.state = 'absent';
  for (const path of ['/pool/closed', '/nodes/pve1', '/sdn/zones/localnetwork/closed', '/mapping/cpu/closed'])
    world.acl.push({ path, type: 'group', ugid: 'operators', roleid: 'NoAccess', propagate: 1 });
}

function harnessOf(role: DemoRole, release: DemoRelease = '9.3'): Harness {
  const harness = harnesses.get(`${release} ${role}`);
  if (harness === undefined) throw new Error(`no harness for ${role} on ${release}`);
  return harness;
}

const readers = new Map<Session, Session>();
/** A token's session, which sends each request only once, whichever tool asks. */
function readerOf(role: DemoRole, release?: DemoRelease): Session {
  const { session } = harnessOf(role, release);
  const reader = readers.get(session) ?? withReadCache(session);
  readers.set(session, reader);
  return reader;
}

function clusterOf(release: DemoRelease): LocalCluster {
  const demo = clusters.get(release);
  if (demo === undefined) throw new Error(`no cluster of ${release}`);
  return demo;
}

/** Requests the whole list in one page, unless the arguments specify a limit. */
const pageOf = (tool: Tool, args: Args): Args => (tool.paged ? { limit: 1000, ...args } : args);

/** The endpoints that each tool requested in any of its calls. */
const recorded = new Map(clusterTools.map(({ name }) => [name, new Set<string>()]));
/**
 * Columns that had a value in at least one answer. `cluster.release` is exempt, because whether it appears depends on what is
 * cached.
 */
const filled = new Set(['get_cluster_overview cluster.release']);
/** The arguments of every progress report. */
const progress: unknown[] = [];

/** Makes the calls and returns all violations. */
async function faultsOf(
  tool: Tool,
  { release, role, form, calls }: Round,
  more: (seen: Seen) => Promise<string[]> = async () => [],
): Promise<string[]> {
  const { demo } = harnessOf(role, release);
  const reader = readerOf(role, release);
  const examples = examplesOf(tool, examplesFor(demo.world));
  const secrets = [...demo.canaries, ...encodingsOf(demo.token(role).secret)];
  const from = demo.requests.length;
  const limit = pLimit(CONCURRENCY);
  const check = async (args: Args): Promise<string[]> => {
    const spy = spyOn(reader);
    const onProgress = (...counts: unknown[]) => progress.push(...counts);
    const outcome = await runTool(tool, pageOf(tool, args), spy, {
      form,
      maxChars: MAX_CHARS,
      progress: onProgress,
      withViewData: true,
    });
    for (const column of filledIn(tool, outcome)) filled.add(column);
    for (const { path } of spy.reads) recorded.get(tool.name)?.add(path);
    const seen: Seen = { release, tool, args, outcome };
    const wrong = [
      ...wrongAnswer(seen, examples),
      ...wrongTimes(seen),
      ...leaks(seen, secrets),
      ...miscounted(seen),
      ...(await more(seen)),
    ];
    return wrong.map((why) => `${why}: ${JSON.stringify(args)} -> ${outcome.text.slice(0, 200)}`);
  };
  const unique = new Map(calls(tool, examples).map((args) => [JSON.stringify(Object.entries(args).sort()), args])).values();
  const answers = await Promise.all([...unique].map((args) => limit(() => check(args))));
  const requests = demo.requests.slice(from).flatMap((request) => wrongRequest(release, request));
  return [...new Set([...answers.flat(), ...requests])];
}

it('every tool has example arguments in every release, and there are no stale entries', () => {
  const found = RELEASES.map((release) => unmatched(examplesFor(createWorld({ release }))));
  expect([...new Set(found.flatMap(({ tools }) => tools))], 'add these tools to test/support/examples.ts').toEqual([]);
  expect([...new Set(found.flatMap(({ entries }) => entries))], 'remove these from test/support/examples.ts').toEqual([]);
});

describe.each(ROUNDS)('T1 T13 T18 T20 T22 on $release as $role', (round) => {
  it.each(coveredTools)('%s', async (_name, tool) => {
    expect(await faultsOf(tool, round)).toEqual([]);
  });
});

const fullAnswers = new Map<string, Promise<ToolOutcome>>();
/** Returns the answer for a fully privileged token. Results are memoised. */
function askAsFull(tool: Tool, args: Args): Promise<ToolOutcome> {
  const key = `${tool.name} ${JSON.stringify(args)}`;
  const answer = fullAnswers.get(key) ?? runTool(tool, args, readerOf('full'), { form: 'structured', maxChars: MAX_CHARS });
  fullAnswers.set(key, answer);
  return answer;
}

describe.each(LIMITED_ROLES)("T5 T13 T29 as %s: answers say what the token can't see", (role) => {
  it.each(coveredTools)('%s', async (name, tool) => {
    const compare = async ({ args, outcome }: Seen): Promise<string[]> => {
      if (name === ABOUT_ITSELF) return [];
      return hiddenReportedAsNone(outcome, await askAsFull(tool, pageOf(tool, args)));
    };
    expect(await faultsOf(tool, { release: '9.3', role, form: 'structured', calls: few }, compare)).toEqual([]);
  });
});

it("T5 backups that a token can't see are never reported as absent", async () => {
  const { world } = clusterOf('9.3');
  const asked = world.storages
    .filter(({ content, disabled }) => content.includes('backup') && !disabled)
    .flatMap(({ storage }) => world.nodes.map(({ node }) => ({ storage, node })))
    .filter(({ storage, node }) => world.backups(storage, node).length > 0);
  expect(asked.length).toBeGreaterThan(3);
  for (const role of LIMITED_ROLES) {
    const harness = harnessOf(role);
    for (const where of asked) {
      const args = { ...where, content: 'backup', limit: 1000 };
      const outcome = await harness.call('list_storage_content', args, { form: 'structured', maxChars: MAX_CHARS });
      const reported = outcome.isError || rowsIn(outcome) > 0 || Structured.parse(outcome.structured).coverage !== 'complete';
      expect(reported, `${role} ${where.storage}: ${outcome.text.slice(0, 300)}`).toBe(true);
    }
  }
});

describe('T13 secrets in the calls above', () => {
  it('the process actually received most of the planted secrets that GET requests can reach', async () => {
    const bodies = await rawBodies(clusterOf('9.3'));
    expect(clusterOf('9.3').canaries.filter((canary) => bodies.includes(canary)).length).toBeGreaterThan(40);
  });

  it('progress reports hold only counts, and so no secret', () => {
    expect(progress).not.toEqual([]);
    expect(progress.filter((count) => !Number.isInteger(count))).toEqual([]);
  });
});

it('T20 T22 the answers about backups are also sound with a backup server', async () => {
  const harness = await openHarness({ demo: clusterOf('9.3'), role: 'full', backupServer: {} });
  const calls: [string, Args][] = [
    ['check_health', {}],
    ['check_backup_coverage', { limit: 1000 }],
    ['check_backup_coverage', { limit: 1000, fields: ['vmid', 'days_verified', 'days_copies', 'days_failed', 'days_offset'] }],
    ...[100, 101, 120, 200].map((vmid): [string, Args] => ['get_guest', { vmid, sections: ['backups'] }]),
  ];
  for (const [name, args] of calls) {
    const outcome = await harness.call(name, args, { form: 'structured', maxChars: MAX_CHARS, withViewData: true });
    const seen: Seen = { release: '9.3', tool: toolNamed(name), args, outcome };
    for (const column of filledIn(seen.tool, outcome)) filled.add(column);
    expect([...wrongAnswer(seen, [args]), ...wrongTimes(seen)], `${name} ${JSON.stringify(args)}`).toEqual([]);
  }
  await harness.close();
});

it('every column has a value in at least one answer', () => {
  const empty = clusterTools.flatMap((tool) => columnsOf(tool).filter((column) => !filled.has(column)));
  const advice =
    'give the column a value in packages/fake-proxmox/, or keep EMPTY_IN_DEMO in test/contract/sweep/columns.ts up to date';
  expect(empty.sort(), advice).toEqual(Object.values(EMPTY_IN_DEMO).flat().sort());
});

it(`${READS_FILE} lists the endpoints that each tool reads`, () => {
  const reads = Object.fromEntries([...recorded].map(([name, paths]) => [name, [...paths].sort()]));
  keepFile(READS_FILE, `${JSON.stringify(reads, null, 2)}\n`);
});

describe('T7 a standalone node', () => {
  it.each(['9.3', '9.2.11', '8.4'] as const)(
    'release %s: every tool answers without complaining about a missing cluster or quorum',
    async (release) => {
      const harness = await openHarness({ release, standalone: true, coarseHistory: true });
      const wrong: string[] = [];
      for (const [name, tool] of coveredTools) {
        const examples = examplesOf(tool, examplesFor(harness.demo.world));
        for (const args of typical(examples)) {
          const outcome = await harness.call(name, args, { form: 'structured', maxChars: 20_000 });
          const faults = wrongAnswer({ release, tool, args, outcome }, examples);
          if (faults.length > 0 || outcome.errorKind === 'upstream' || /"kind":"upstream"/.test(outcome.text))
            wrong.push(`${name} ${JSON.stringify(args)} -> ${outcome.text.slice(0, 300)}`);
          if (/not quorate|no quorum|lost quorum|without quorum/i.test(outcome.text))
            wrong.push(`quorum: ${name} ${outcome.text}`);
        }
      }
      await harness.close();
      expect(wrong).toEqual([]);
    },
  );
});
