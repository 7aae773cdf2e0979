import { OUTAGES, type OutageName } from './outages/outages.ts';
import type { ActiveOutage } from './outages/sight.ts';
import type { Fault } from './types.ts';

export interface FaultSwitch {
  /**
   * Starts an outage of the cluster by its name, or a fault in the answers to some paths. Several can be active at once.
   * Returns a function that ends the one just started.
   */
  add(fault: OutageName | Fault): () => void;
  clear(): void;
}

/** The `FaultSwitch` that tests use, plus the methods with which the engine reads the active faults. */
export interface FaultBoard extends FaultSwitch {
  /** The fault for a request to this path (decoded, below /api2/json), if any. The request counts towards its `times`. */
  take(path: string): Fault | undefined;
  /** The active outages, in a new list after each change. */
  outages(): readonly ActiveOutage[];
  /** Calls back after each change of the outages. */
  onOutage(changed: () => void): void;
}

interface ActiveFault {
  readonly fault: Fault;
  left: number;
}

/** Starts with no active faults. If several faults match a request, the oldest applies. `now` is the cluster's clock. */
export function createFaultBoard(now: () => number): FaultBoard {
  const active = new Set<ActiveFault>();
  const listeners: (() => void)[] = [];
  let outages: readonly ActiveOutage[] = [];
  const setOutages = (next: readonly ActiveOutage[]): void => {
    outages = next;
    for (const changed of listeners) changed();
  };
  return {
    add(fault) {
      if (typeof fault === 'string') {
        const entry = { outage: OUTAGES[fault], since: Math.floor(now() / 1000) };
        setOutages([...outages, entry]);
        return () => setOutages(outages.filter((other) => other !== entry));
      }
      const entry = { fault, left: fault.times ?? Number.POSITIVE_INFINITY };
      active.add(entry);
      return () => {
        active.delete(entry);
      };
    },
    clear() {
      active.clear();
      setOutages([]);
    },
    take(path) {
      for (const entry of active) {
        if (!matches(entry.fault.match, path)) continue;
        entry.left -= 1;
        if (entry.left <= 0) active.delete(entry);
        return entry.fault;
      }
      return undefined;
    },
    outages: () => outages,
    onOutage(changed) {
      listeners.push(changed);
    },
  };
}

function matches(match: string | RegExp, path: string): boolean {
  if (typeof match === 'string') return path.startsWith(match);
  // `search` keeps no state, unlike `test` with a global or sticky expression.
  return path.search(match) !== -1;
}
