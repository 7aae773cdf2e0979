/** The two sweeps. Each makes one thing fail at a time, and lists what is then lost or false. */
import { createRandom } from 'fake-proxmox/world/random.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { toolNamed } from '../../support/tool-named.ts';
import { during, type Illness, illnessesFor, nameOf } from './illness.ts';
import { judgeAnswer } from './judge-answer.ts';
import { judgeMornings, readReport, reportOn } from './judge-mornings.ts';
import type { Scene } from './scenes.ts';

/** Chooses among the illnesses that a sweep would try. */
type Choice = (all: readonly Illness[], seed: string) => readonly Illness[];

const EVERY_ONE: Choice = (all) => all;

export function sampleOf(count: number): Choice {
  return (all, seed) => {
    const random = createRandom(seed);
    return [...new Set(Array.from({ length: count }, () => random.pick(all)))];
  };
}

export function ask(scene: Scene, name: string, args: object, illness?: Illness) {
  const tool = toolNamed(name);
  const options = { form: 'structured', maxChars: 400_000, withViewData: true };
  return during(illness, scene, (runtime) =>
    runTool(tool, tool.paged ? { limit: 1000, ...args } : args, [runtime.session(), ...runtime.backupServers()], options),
  );
}

/**
 * Returns a trial for each illness of each of a tool's calls that usually has an answer, and the endpoints that those calls read.
 * A trial is a name, and a function that lists what the answer then has wrong.
 */
export async function prepareAnswers(scene: Scene, tool: string, choose = EVERY_ONE) {
  const trials: [string, () => Promise<readonly string[]>][] = [];
  const endpoints = new Set<string>();
  for (const args of new Set([...scene.calls[tool], ...(scene.moreCalls?.[tool] ?? [])])) {
    const usual = await ask(scene, tool, args);
    const isNeeded = scene.calls[tool].includes(args) || usual.answered.some(({ endpoint }) => !endpoints.has(endpoint));
    if (usual.result.isError || !isNeeded) continue;
    for (const { endpoint } of usual.answered) endpoints.add(endpoint);
    const call = `${tool} ${JSON.stringify(args)}`;
    for (const illness of choose(illnessesFor(usual.answered, call), call))
      trials.push([
        `${call} with ${nameOf(illness)}`,
        async () => judgeAnswer(tool, illness, usual, await ask(scene, tool, args, illness)),
      ]);
  }
  return { trials, endpoints };
}

/** Returns the illnesses to try, and a function that lists one's false news. */
export async function prepareReports(scene: Scene, seed: string, choose = EVERY_ONE) {
  const { result: usual, answered } = await readReport(scene);
  const { saved: first } = reportOn(0, scene, usual);
  return {
    illnesses: choose(illnessesFor(answered, seed), seed).map((illness) => [nameOf(illness), illness] as const),
    endpoints: new Set(answered.map(({ endpoint }) => endpoint)),
    falseNewsOf: (illness: Illness) => judgeMornings(scene, usual, first, illness),
  };
}
