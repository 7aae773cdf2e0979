/** Converts an answer's failed reads and hidden data to the entries of `problems` and `hidden` in its JSON. */

import type { Where } from '../api/reading.ts';
import { oneLine } from '../redact/plain-text.ts';
import type { HiddenGroup, ProblemGroup } from './gap-groups.ts';

/** Maximum number of locations listed per problem, and of paths per `hidden` entry. */
const MAX_PLACES = 10;
const MAX_NAME_CHARS = 80;

function cleanPlace(where: Where): Where {
  const name = (text: string) => oneLine(text, MAX_NAME_CHARS);
  return {
    ...(where.cluster === undefined ? {} : { cluster: name(where.cluster) }),
    ...(where.node === undefined ? {} : { node: name(where.node) }),
    ...(where.storage === undefined ? {} : { storage: name(where.storage) }),
    ...(where.vmid === undefined ? {} : { vmid: where.vmid }),
    ...(where.server === undefined ? {} : { server: name(where.server) }),
    ...(where.datastore === undefined ? {} : { datastore: name(where.datastore) }),
  };
}

export function problemObject(group: ProblemGroup, max: number): Record<string, unknown> {
  const more = group.places.length - MAX_PLACES;
  return {
    kind: group.kind,
    message: oneLine(group.message, max),
    ...(group.needs === undefined ? {} : { needs: oneLine(group.needs, max) }),
    where: group.places.slice(0, MAX_PLACES).map(cleanPlace),
    ...(more > 0 ? { more_places: more } : {}),
  };
}

export function hiddenObject(group: HiddenGroup, max: number): Record<string, unknown> {
  const more = group.paths.length - MAX_PLACES;
  return {
    what: oneLine(group.what, max),
    privilege: oneLine(group.privilege, MAX_NAME_CHARS),
    ...(group.cluster === undefined ? {} : { cluster: oneLine(group.cluster, MAX_NAME_CHARS) }),
    paths: group.paths.slice(0, MAX_PLACES).map((path) => oneLine(path, MAX_NAME_CHARS)),
    ...(more > 0 ? { more_paths: more } : {}),
  };
}
