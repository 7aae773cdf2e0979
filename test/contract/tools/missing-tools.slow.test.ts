/** Advice names its tool as data, so an answer can leave it out for a caller who lacks the tool. */
import { afterAll, expect, it } from 'vitest';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { typical } from '../../support/combinations.ts';
import { coveredTools, examplesFor, examplesOf } from '../../support/examples.ts';
import { openHarness } from '../../support/harness.ts';
import { withReadCache } from '../../support/spy-session.ts';

const auditor = await openHarness();
const sessions = [auditor, auditor.as('noacl')].map(({ session }) => withReadCache(session));
afterAll(() => auditor.close());

const examples = examplesFor(auditor.demo.world);
const MISTAKES = [{}, { node: 'pve3' }, { node: 'nowhere' }, { vmid: 99_999 }, { vmid: 'x' }, { storage: 'none' }, { upid: 'x' }];
const allBut = (own: string) => new Set(catalog.map(({ name }) => name).filter((name) => name !== own));

it.each(coveredTools)('%s suggests no tool that its caller lacks, and leaves no broken sentence', async (name, tool) => {
  const missing = { names: allBut(name), everywhere: false };
  const mistakes = MISTAKES.filter((args) => Object.keys(args).every((key) => key in tool.schema.shape));
  const steps: string[] = [];
  for (const session of sessions)
    for (const args of [...typical(examplesOf(tool, examples)), ...mistakes]) {
      const { text } = await runTool(tool, args, session, { form: 'text', maxChars: 10_000, missing });
      steps.push(...text.split('\n').filter((line) => line.startsWith('Next: ')));
    }
  const namesAnother = (step: string) => step.split(/\W+/).some((word) => missing.names.has(word));
  expect(steps.filter((step) => namesAnother(step) || !/^Next: \w/.test(step))).toEqual([]);
});

it("a user's text that looks like a tool's name costs no next step", async () => {
  const missing = { names: allBut('search_inventory'), everywhere: true };
  const { structured } = await auditor.call('search_inventory', { query: 'get_sdn' }, { form: 'structured', missing });
  expect(structured?.['next']).toEqual([expect.stringContaining('search_inventory query=get_sdn deep=true')]);
});

it('the explanation of a failed task keeps its meaning, and loses only its tool', async () => {
  const failed = [...auditor.demo.world.tasks.values()].flat().filter(({ status }) => status !== undefined && status !== 'OK');
  const causes = async (everywhere: boolean) => {
    const options = { form: 'structured', missing: { names: allBut('get_task'), everywhere } } as const;
    const answers = await Promise.all(failed.map(({ upid }) => auditor.call('get_task', { upid }, options)));
    return answers.flatMap(({ structured }) => Object(structured?.['why']).possible_causes ?? []);
  };
  const [whole, small] = [await causes(false), await causes(true)];
  expect(whole.join()).toContain('list_storage');
  expect(small).toEqual(whole.map((cause) => cause.replace(/ \([^)]*\b[a-z]+_[a-z]+[^)]*\)$/, '')));
});
