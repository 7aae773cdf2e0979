/**
 * Fills in what an earlier release didn't save about the data that it couldn't read, so that the comparison needn't ask which
 * release wrote a report. A missing list counts as the same as today's, because an upgrade must not look like lost access: if the
 * earlier report has no list of unreadable places, and today pve2 is unreadable, then pve2 isn't announced as lost.
 */

import { UNREACHABLE_OBJECT_CHECKS } from '../../health/run/explained-gaps.ts';
import { isAtObjectOf } from '../compare/compare-visibility.ts';
import { hiddenDataIds } from '../compare/run-visibility.ts';
import type { CarriedFinding, SavedRun } from '../runs.ts';

/** @param saved the run as it was parsed from the earlier report */
export function completeRun(saved: SavedRun, today: SavedRun): SavedRun {
  return {
    ...(saved.hiddenOptionalData === undefined ? withTodaysHiddenData(saved, today) : saved),
    unreadablePlaces: saved.unreadablePlaces ?? today.unreadablePlaces,
    nodeOutages: saved.nodeOutages ?? today.nodeOutages,
    explainedPlaces: saved.explainedPlaces ?? inferExplainedPlaces(saved),
  };
}

/** Assumes that today's hidden optional data was hidden from the saved run too, and from the runs whose findings it kept. */
function withTodaysHiddenData(saved: SavedRun, { hiddenOptionalData }: SavedRun): SavedRun {
  function addHiddenData<F extends CarriedFinding>(old: F): F {
    return { ...old, despite: [...old.despite, ...hiddenDataIds(old, hiddenOptionalData)] };
  }
  const { carried, owedAllClears } = saved;
  return { ...saved, hiddenOptionalData, carried: carried.map(addHiddenData), owedAllClears: owedAllClears?.map(addHiddenData) };
}

/** Returns the unreadable places that a saved finding accounts for, as "Node offline: pve2" does for `node pve2`. */
function inferExplainedPlaces({ unreadablePlaces = [], findings }: SavedRun): readonly string[] {
  const unreachableObjects = findings.filter(({ check }) => UNREACHABLE_OBJECT_CHECKS.has(check));
  return unreadablePlaces.filter((place) => unreachableObjects.some((finding) => isAtObjectOf(place, finding)));
}
