/** Tells a group that was removed from one that vanished with its mount: the first leaves other backups around it. */
import { type Place, placeText } from '../datastores/place.ts';
import { placesOf, visibleGroupsAt } from '../datastores/read-datastores.ts';
import type { ServerPlace } from '../jobs/copy-routes.ts';
import { hasFinished } from '../survey/group-verdict.ts';
import type { ServerReport } from '../survey/read-reports.ts';
import type { ServerSurvey } from '../survey/read-survey.ts';

/** A namespace as `FindingTarget.within` names it: `pbs main/office`. */
export function placeName(place: ServerPlace): string {
  return `${place.server} ${placeText(place)}`;
}

/** What the servers' lists of groups showed, by `placeName`. */
export interface ServerVisibility {
  /** The datastores that were listed without an error. */
  readonly listed: readonly string[];
  /** The namespaces that show a finished backup, in them or below them. */
  readonly holding: readonly string[];
}

export function visibilityOfServers(reports: readonly ServerReport[]): ServerVisibility {
  const surveys = reports.map(({ survey }) => survey);
  return { listed: surveys.flatMap(listedOn), holding: surveys.flatMap(holdingOn) };
}

function listedOn({ server, stores, listed, rights }: ServerSurvey): readonly string[] {
  const isRead = (place: Place): boolean => listed.has(placeText(place)) || visibleGroupsAt(rights, place) === 'none';
  return stores
    .filter((store) => store.namespaces !== undefined && placesOf([store]).every(isRead))
    .map(({ datastore }) => placeName({ server, datastore, namespace: '' }));
}

function holdingOn({ server, groups }: ServerSurvey): readonly string[] {
  const places = groups.filter(hasFinished).flatMap(withParents);
  return [...new Set(places.map((place) => placeName({ ...place, server })))].sort();
}

function withParents({ datastore, namespace }: Place): readonly Place[] {
  const levels = namespace.split('/');
  const parents = levels.map((_, depth) => levels.slice(0, depth).join('/'));
  return [...parents, namespace].map((each) => ({ datastore, namespace: each }));
}
