/** The cheap cases of the sweeps in this folder and the one above: one call for each tool, or one tool for each rule. */
import { afterAll, expect, it } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { type Args, coveredTools, examplesFor, examplesOf } from '../../support/examples.ts';
import { followNext } from '../../support/follow-next.ts';
import { openHarness } from '../../support/harness.ts';
import { linesOf } from '../../support/read-answer.ts';
import { encodingsOf } from '../../support/secret-encodings.ts';
import { withReadCache } from '../../support/spy-session.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { wrongAnswer } from './answers.ts';
import { hiddenReportedAsNone } from './hidden.ts';
import { wrongRequest } from './requests.ts';
import { leaks, miscounted } from './secrets.ts';
import { wrongTimes } from './times.ts';

const release = '9.3';
const full = await openHarness({ role: 'full', coarseHistory: true, frozenClock: true });
afterAll(() => full.close());
const session = withReadCache(full.session);
const examples = examplesFor(full.demo.world);
const secrets = [...full.demo.canaries, ...encodingsOf(full.demo.token('full').secret)];
const STRUCTURED = { form: 'structured', maxChars: 40_000 } as const;

// The overview makes the same examination as check_health.
it.each(coveredTools.filter(([name]) => name !== 'get_cluster_overview'))(
  'T1 T13 T18 T20 T22 %s answers soundly, shows no secret and sends only known GET requests',
  async (name, tool) => {
    const all = examplesOf(tool, examples);
    const from = full.demo.requests.length;
    // Most planted secrets are in the guests' configurations.
    for (const args of name === 'get_guest_config' ? all : all.slice(0, 1)) {
      const seen = { release, tool, args, outcome: await runTool(tool, args, session, STRUCTURED) } as const;
      expect([...wrongAnswer(seen, all), ...wrongTimes(seen), ...leaks(seen, secrets), ...miscounted(seen)]).toEqual([]);
    }
    expect(full.demo.requests.slice(from).flatMap((request) => wrongRequest(release, request))).toEqual([]);
  },
);

it.each(['list_guests', 'list_storage', 'list_recent_tasks'])("T5 %s says what the token can't see", async (name) => {
  const [less, all] = [await full.as('scoped').call(name, {}, STRUCTURED), await full.call(name, {}, STRUCTURED)];
  expect(less.text).not.toBe(all.text);
  expect(hiddenReportedAsNone(less, all)).toEqual([]);
});

it('a suggested call works, and is left out for a caller who lacks its tool', async () => {
  const ask = (name: string, args: Args, lacking: readonly string[] = []) =>
    runTool(toolNamed(name), args, session, {
      form: 'text',
      maxChars: 10_000,
      missing: { names: new Set(lacking), everywhere: false },
    });
  // The demo's removed guest: its error also suggests the call that finds its backup.
  const mistake = { vmid: 777 };
  const { followed, faults } = await followNext(ask, [
    ['get_guest_status', mistake],
    ['list_recent_tasks', { state: 'failed' }],
  ]);
  expect(faults).toEqual([]);
  expect(followed).toBeGreaterThan(0);

  const others = catalog.map(({ name }) => name).filter((name) => name !== 'get_guest_status');
  const named = ({ text }: { text: string }) => others.filter((name) => linesOf(text, 'Next').join().includes(name));
  expect(named(await ask('get_guest_status', mistake))).not.toEqual([]);
  expect(named(await ask('get_guest_status', mistake, others))).toEqual([]);
});

it("T26 list_guests sends one request for all guests, besides those for the token's privileges", async () => {
  const from = full.demo.requests.length;
  await full.as('auditor').call('list_guests');
  const paths = full.demo.requests.slice(from).map(({ path }) => path);
  expect(paths.filter((path) => !path.startsWith('/access/'))).toEqual(['/cluster/resources']);
});
