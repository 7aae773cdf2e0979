/** Chooses the trials that CI runs. Don't choose them at random: many faults show only if one particular endpoint fails. */
import { createRandom } from 'fake-proxmox/world/random.ts';
import { groupBy } from '../../../src/util/collections/group-by.ts';
import type { Illness } from './illness.ts';

/** Chooses among the illnesses of one call or report. */
export type Choice = (all: readonly Illness[], seed: string) => readonly Illness[];

export function sampleOf(count: number): Choice {
  return (all, seed) => {
    const random = createRandom(seed);
    return [...new Set(Array.from({ length: count }, () => random.pick(all)))];
  };
}

export function eachSourceOnce(triedElsewhere: readonly string[] = []): Choice {
  const tried = new Set(triedElsewhere);
  return (all, seed) => {
    const random = createRandom(seed);
    const of = (source: string) => all.filter((illness) => source in illness);
    const ofNewEndpoints = of('endpoint').filter(({ endpoint }) => !tried.has(endpoint));
    for (const { endpoint } of ofNewEndpoints) tried.add(endpoint);
    const ofStorages = [...groupBy(of('storage'), ({ storage }) => storage).values()].map((ways) => random.pick(ways));
    return [...ofNewEndpoints, ...of('node'), ...ofStorages, ...sampleOf(2)([...of('after'), ...of('ms')], seed)];
  };
}
