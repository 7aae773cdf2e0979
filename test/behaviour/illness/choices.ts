/**
 * Chooses the trials that CI runs. The whole sweep makes each source fail again in every call of a tool, which seldom shows more.
 * Don't choose at random instead: many faults show only if one particular endpoint fails.
 */
import { createRandom } from 'fake-proxmox/world/random.ts';
import { groupBy } from '../../../src/util/collections/group-by.ts';
import { type Illness, nameOf } from './illness.ts';

/** Chooses among the illnesses of one call or report. It is asked for a tool's calls in turn. */
export type Choice = (all: readonly Illness[], seed: string) => readonly Illness[];

/** Takes one of each group's ways to fail. They take turns, so that all ways are tried. */
function oneWayEach(illnesses: readonly Illness[], source: 'node' | 'storage', turn: number): readonly Illness[] {
  const groups = [...groupBy(illnesses, (illness) => illness[source]).values()];
  return groups.map((ways, index) => ways[(turn + index) % ways.length]);
}

/**
 * An endpoint or a storage fails in the first call that reads it. A node fails in every way in that call, and in one way in each
 * later call. In each call, time runs out after the first response and half-way through.
 *
 * @param triedElsewhere the endpoints that needn't fail here
 */
export function eachSourceOnce(triedElsewhere: readonly string[] = []): Choice {
  const tried = new Set(triedElsewhere);
  let turn = 0;
  return (all) => {
    const of = (source: string) => all.filter((illness) => source in illness);
    const untried = all.filter((illness) => !tried.has(nameOf(illness)));
    const deadlines = of('after');
    const chosen = [
      ...untried.filter((illness) => 'endpoint' in illness || 'node' in illness),
      ...oneWayEach(
        untried.filter((illness) => 'storage' in illness),
        'storage',
        turn,
      ),
      ...oneWayEach(of('node'), 'node', turn),
      deadlines[0],
      deadlines[Math.floor(deadlines.length / 2)],
      ...(turn === 0 ? of('ms') : []),
    ];
    for (const illness of all) tried.add(nameOf(illness));
    turn += 1;
    return chosen;
  };
}

/** For work that shares most of its code with other work, in which the nodes and storages fail. */
export function onlyEndpoints(choose: Choice): Choice {
  return (all, seed) => choose(all, seed).filter((illness) => 'endpoint' in illness);
}

/** For `npm test`, which only shows that the sweeps work. */
export function sampleOf(count: number): Choice {
  return (all, seed) => {
    const random = createRandom(seed);
    return [...new Set(Array.from({ length: count }, () => random.pick(all)))];
  };
}
