/** The two sweeps. Each makes one thing fail at a time, and lists what is then lost or false. */
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { toolNamed } from '../../support/tool-named.ts';
import type { Choice } from './choices.ts';
import { during, type Illness, illnessesFor, nameOf, type Request } from './illness.ts';
import { judgeAnswer } from './judge-answer.ts';
import { createMorningsJudge, readReport } from './judge-mornings.ts';
import type { Scene } from './scenes.ts';

export interface Trial {
  /** The call, and then the illness: `list_nodes {}: node pve1 hangs`. */
  readonly name: string;
  readonly illness?: Illness;
  /** Whether CI runs it. */
  readonly isChosen: boolean;
  /** Lists what is lost or false. */
  faults(): Promise<readonly string[]>;
}

/** Returns a trial for each illness of the work that usually makes these requests. */
function trialsOf(
  work: string,
  seed: string,
  asked: readonly Request[],
  choose: Choice,
  judge: (illness: Illness) => Promise<readonly string[]>,
) {
  const all = illnessesFor(asked, seed);
  const chosen = choose(all, seed);
  return all.map((illness) => ({
    name: `${work}: ${nameOf(illness)}`,
    illness,
    isChosen: chosen.includes(illness),
    faults: () => judge(illness),
  }));
}

export function ask(scene: Scene, name: string, args: object, illness?: Illness) {
  const tool = toolNamed(name);
  const options = { form: 'structured', maxChars: 400_000, withViewData: true };
  return during(illness, scene, (runtime) =>
    runTool(tool, tool.paged ? { limit: 1000, ...args } : args, [runtime.session(), ...runtime.backupServers()], options),
  );
}

/** Returns the trials of each of a tool's calls that usually has an answer. */
export async function prepareAnswers(scene: Scene, tool: string, choose: Choice) {
  const trials: Trial[] = [];
  const endpoints = new Set<string>();
  for (const args of new Set([...scene.calls[tool], ...(scene.moreCalls?.[tool] ?? [])])) {
    const usual = await ask(scene, tool, args);
    const isNeeded = scene.calls[tool].includes(args) || usual.answered.some(({ endpoint }) => !endpoints.has(endpoint));
    if (usual.result.isError || !isNeeded) continue;
    for (const { endpoint } of usual.answered) endpoints.add(endpoint);
    const call = `${tool} ${JSON.stringify(args)}`;
    const judge = async (illness: Illness) => judgeAnswer(tool, illness, usual, await ask(scene, tool, args, illness));
    trials.push(...trialsOf(call, call, usual.answered, choose, judge));
  }
  return trials;
}

export async function prepareReports(scene: Scene, seed: string, choose: Choice) {
  const { result: usual, answered } = await readReport(scene);
  return trialsOf('report', seed, answered, choose, await createMorningsJudge(scene, usual));
}
