import { OUTAGES, type OutageName } from './outages/outages.ts';
import type { ActiveOutage } from './outages/visibility.ts';
import type { Fault } from './types.ts';

export interface FaultSwitch {
  /**
   * Starts a named cluster outage, or injects a fault into the responses for matching paths. Several can be active at once. Returns
   * a function that ends this outage or fault.
   */
  add(fault: OutageName | Fault): () => void;
  clear(): void;
}

/** The `FaultSwitch` that tests use, plus methods that let the engine read the active faults. */
export interface FaultBoard extends FaultSwitch {
  /**
   * Returns the fault, if any, for this path (decoded, relative to /api2/json). Each match counts towards the fault's `times`
   * limit.
   */
  take(path: string): Fault | undefined;
  /** The active outages. Every change creates a new array. */
  outages(): readonly ActiveOutage[];
  /** Registers a callback that runs whenever an outage starts or ends. */
  onOutage(changed: () => void): void;
}

interface ActiveFault {
  readonly fault: Fault;
  left: number;
}

/**
 * Creates an empty registry of injected faults and outages. If several faults match a request, the one added first applies. `now`
 * is the cluster's clock.
 */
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
  // Use `String.search`, because `RegExp.test` keeps state between calls if the regex is global or sticky.
  return path.search(match) !== -1;
}
