/** Fails one endpoint at a time under every tool. Whenever the first line names a gap, `unexpected_gaps` must have one too. */
import { afterAll, expect, it } from 'vitest';
import type { Session } from '../../src/api/session.ts';
import { TOOL_INDEX } from '../../src/server/tool-index.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { representatives } from '../support/combinations.ts';
import { examplesFor } from '../support/examples.ts';
import { openHarness } from '../support/harness.ts';
import { labWithPool } from '../support/limited-labs.ts';
import { toolNamed } from '../support/tool-named.ts';

const NAMES_GAP =
  /couldn't (?:read|check|be)|can't (?:tell|see|be confirmed)|could be (?:read|checked)|incomplete|limited view|ran out/i;
const OPTIONS = { form: 'structured', maxChars: 10_000, withViewData: true };
const FAILURE = { status: 500, reason: 'it broke', body: '', host: 'server' };

/** The tools that give a verdict are asked about a healthy lab, where the failed read is the only gap. */
const ON_LAB = {
  check_health: {},
  get_cluster_overview: {},
  check_backup_coverage: {},
  check_capacity: { memory: '4G', disk: '20G' },
  get_guest: { vmid: 100 },
  get_node_status: { node: 'pve1' },
  list_storage: {},
};

const harness = await openHarness({ nodes: 1, guests: 3, frozenClock: true, backupServer: {} });
afterAll(() => harness.close());
const examples = examplesFor(harness.demo.world);

async function askLab(tool: string, failing?: string) {
  const lab = labWithPool();
  lab.fails = ({ template }) => (template === failing ? FAILURE : undefined);
  const outcome = await lab.ask(tool, ON_LAB[tool], OPTIONS);
  return { ...outcome, endpoints: new Set(outcome.sent.map(({ template }) => template)) };
}

async function askDemo(tool: string, failing?: string) {
  const endpoints = new Set<string>();
  const withFault = (session: Session): Session => ({
    ...session,
    async get(path, params, query, requester) {
      endpoints.add(path);
      if (path === failing) throw session.product.toError({ path, params }, FAILURE, undefined);
      return session.get(path, params, query, requester);
    },
  });
  const [args] = representatives(examples[tool] ?? [{}], 1);
  const sessions = [harness.session, ...harness.runtime.backupServers()].map(withFault);
  return { ...(await runTool(toolNamed(tool), args, sessions, OPTIONS)), endpoints };
}

it.each(TOOL_INDEX.map(({ name }) => name))('%s', async (tool) => {
  const ask = tool in ON_LAB ? askLab : askDemo;
  const whole = await ask(tool);
  if (tool in ON_LAB) expect(whole.structured.unexpected_gaps).toEqual([]);
  const outcomes = [whole];
  for (const endpoint of whole.endpoints) outcomes.push({ ...(await ask(tool, endpoint)), endpoint });

  const withoutGaps = outcomes.filter(({ structured }) => structured?.unexpected_gaps.length === 0);
  const firstLines = withoutGaps.map(({ endpoint, viewData }) => [endpoint, viewData.headline ?? viewData.summary]);
  expect(firstLines.filter(([, line]) => NAMES_GAP.test(line))).toEqual([]);
  expect(withoutGaps.length).toBeLessThan(outcomes.length);

  const allClearDespiteGaps = outcomes.filter((each) => each.structured?.verdict?.all_clear && !withoutGaps.includes(each));
  expect(allClearDespiteGaps.map(({ endpoint }) => endpoint)).toEqual([]);
});
