import type { CheckId } from './check-ids.ts';

/**
 * The checks whose findings name a `fault`. An entry without one is broad for them also on a day when they find nothing, which is
 * when it is easiest to overlook.
 */
export const FINDS_SEVERAL_FAULTS: ReadonlySet<string> = new Set<CheckId>(['PVE-T01', 'PVE-T02', 'PVE-T03', 'PVE-T04']);
