import type { HandlerRequest, HandlerTable } from '../types.ts';
import type { AptRun } from '../world/area-types.ts';
import type { DemoWorld } from '../world/types.ts';
import { directory, nodeOf } from './answers.ts';

/** Handlers for a node's installed packages, updates and repositories. */
export function aptHandlers(world: DemoWorld): HandlerTable {
  const { maintenance } = world.areas;
  return {
    '/nodes/{node}/apt': directory('id', ['changelog', 'repositories', 'update', 'versions']),
    '/nodes/{node}/apt/versions': (request) => maintenance.node(nodeOf(world, request).node).versions,
    '/nodes/{node}/apt/update': (request) => maintenance.node(nodeOf(world, request).node).updates,
    '/nodes/{node}/apt/history': (request) => matchingRuns(maintenance.node(nodeOf(world, request).node).history, request),
    '/nodes/{node}/apt/repositories': (request) => maintenance.node(nodeOf(world, request).node).repositories,
  };
}

function matchingRuns(runs: readonly AptRun[], { query }: HandlerRequest): AptRun[] {
  const since = Number(query.since ?? 0);
  const until = Number(query.until ?? Infinity);
  return runs
    .filter((run) => run['start-time'] >= since && run['start-time'] <= until)
    .filter((run) => query.package === undefined || run.packages.some((change) => change.package === query.package))
    .slice(0, Number(query.limit ?? Infinity));
}
