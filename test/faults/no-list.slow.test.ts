/** Checks that no tool treats a `{"data":null}` response as an empty list. Each list that a tool reads is tested in turn. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import type { Session } from '../../src/api/session.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { typicalInParts } from '../support/combinations.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../support/examples.ts';
import { type Harness, openHarness } from '../support/harness.ts';
import { withReadCache } from '../support/spy-session.ts';
import { toolNamed } from '../support/tool-named.ts';
import { readsOf } from '../support/tool-reads.ts';

/** The API returns null for a container that isn't running. */
const MAY_BE_NULL: ReadonlySet<string> = new Set(['/nodes/{node}/lxc/{vmid}/interfaces']);

/** These read the tasks and replications only to spare a guest's agent, and else go by its lock, so their answers lack nothing. */
const HAS_FALLBACK: ReadonlySet<string> = new Set(
  ['get_guest_network', 'explain_firewall_path'].flatMap((tool) => [`${tool} /cluster/tasks`, `${tool} /cluster/replication`]),
);

/** Without the kernel's ports, the list of interfaces is judged, as on older releases. */
const ONLY_CONFIRMS = '/nodes/{node}/sdn/zones/{zone}/bridges';

let h: Harness;
let examples: Examples;
beforeAll(async () => {
  h = await openHarness({ coarseHistory: true });
  examples = examplesFor(h.demo.world);
});
afterAll(() => h.close());

/** Wraps the session so that the list at `gone` comes back as null, and records which lists were read. */
function without(session: Session, gone: string | undefined, lists: Set<string>): Session {
  return {
    ...session,
    scrubber: session.scrubber,
    async get(path, params, query, caller) {
      const got = await session.get(path, params, query, caller);
      if (!Array.isArray(got.data) || MAY_BE_NULL.has(path)) return got;
      lists.add(path);
      return path === gone ? { ...got, data: null } : got;
    },
  };
}

const Structured = z.looseObject({ coverage: z.string(), problems: z.array(z.unknown()) });

function tells({ isError, structured }: ToolOutcome): boolean {
  if (isError) return true;
  const { coverage, problems } = Structured.parse(structured);
  return coverage !== 'complete' || problems.length > 0;
}

it.each(coveredTools.map(([, tool]) => tool))("$name doesn't treat null as an empty list", async (tool) => {
  const silent: string[] = [];
  const session = withReadCache(h.session);
  // The overview shows the examination that check_health makes, so only its other lists are tested here.
  const done = new Set<string>(tool.name === 'get_cluster_overview' ? readsOf(toolNamed('check_health')) : []);
  const options = { form: 'structured', maxChars: 40_000 } as const;
  for (const args of typicalInParts(tool, examplesOf(tool, examples))) {
    const lists = new Set<string>();
    await runTool(tool, args, without(session, undefined, lists), options);
    for (const path of lists) {
      if (done.has(path)) continue;
      done.add(path);
      const outcome = await runTool(tool, args, without(session, path, new Set()), options);
      const hasFallback = path === ONLY_CONFIRMS || HAS_FALLBACK.has(`${tool.name} ${path}`);
      if (!tells(outcome) && !hasFallback) silent.push(`${path} ${JSON.stringify(args)}`);
      if (outcome.errorKind === 'internal') silent.push(`${path} ${JSON.stringify(args)}: ${outcome.text}`);
    }
  }
  expect(silent).toEqual([]);
});
