/**
 * The arguments that the backup server's tools share, and the errors and advice that go with them. A *survey* holds what the
 * servers listed: `datastores` are the names, and `stores` the details, such as their namespaces.
 */

import { z } from 'zod';
import { inSentence } from '../../answer/units.ts';
import type { CallContext } from '../../api/call.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import type { Selection, ServerSurvey, Survey } from '../../models/backup-server/read-survey.ts';
import { backupServersOf, type ServerCall } from '../../pbs/api/call.ts';
import { readRights } from '../../pbs/api/rights.ts';
import { aclPathOf } from '../../pbs/datastores/place.ts';
import { readDatastoreNames } from '../../pbs/datastores/read-datastores.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { unique } from '../../util/collections/unique.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import { userOf } from '../../util/words/user-id.ts';

export const server = z.string().min(1).max(32).optional();
export const datastore = z.string().min(1).max(300).optional();
export const ownerName = z.string().min(1).max(128).describe('Of a guest or host').optional();
export const vmid = z.number().int().min(1).max(999_999_999).optional();

/** The servers that a call is about. */
export function chosenServers(context: CallContext, name: string | undefined): readonly [ServerCall, ...ServerCall[]] {
  const allServers = backupServersOf(context);
  const [first, ...others] = allServers.filter(({ session }) => name === undefined || session.name === name);
  if (first !== undefined) return [first, ...others];
  if (name !== undefined && allServers.length > 0)
    throw noSuch(
      'backup server',
      name,
      allServers.map(({ session }) => session.name),
    );
  throw new ApiError('not-configured', 'No backup server is configured.', { hint: 'Set PBS_URL and its token.' });
}

/** Accepts `datastore=main/office`, as answers write it, and `/` for the root namespace. */
export function parseSelection(args: Selection): Selection {
  const [store, ...levels] = args.datastore?.split('/') ?? [];
  const namespaceInPath = levels.length === 0 ? undefined : levels.join('/');
  const namespace = (args.namespace ?? namespaceInPath)?.replace(/^\/+|\/+$/g, '');
  return { server: args.server, datastore: store, namespace };
}

/** Throws the reason if none of the chosen servers could be read, since an answer would then be empty. */
export async function requireAnswer(chosen: readonly ServerCall[], answered: Iterable<string>, gaps: Gaps): Promise<void> {
  const names = new Set(answered);
  if (chosen.some(({ session }) => names.has(session.name))) return;
  const problems = gaps.problems.filter(({ where }) => chosen.some(({ session }) => session.name === where.server));
  const [first] = chosen;
  // Repeat the failed read, which the cache answers, to get its original error. That has advice, which a gap lacks.
  const error = first && (await readFailureOf(first));
  const message = problems.map(({ where, message: text }) => `Backup server ${where.server}: ${text}`).join(' ');
  throw new ApiError(
    error?.kind ?? problems[0]?.kind ?? 'upstream',
    message || (error?.message ?? 'The backup server could not be read.'),
    {
      hint: error && adviceText(error),
      needs: error?.needs,
    },
  );
}

function adviceText({ kind, hint = '' }: ApiError): string | undefined {
  const switchedOffHint = kind === 'unreachable' ? ' A server that is switched on only for backups can be read only then.' : '';
  return `${hint}${switchedOffHint}`.trim() || undefined;
}

/** What to do about the servers that couldn't be read. */
export async function readFailureNotes(chosen: readonly ServerCall[]): Promise<readonly string[]> {
  const errors = await Promise.all(chosen.map(readFailureOf));
  return unique(errors.flatMap((error) => (error && adviceText(error)) ?? []));
}

/** Returns the error with which a server's first reads fail, if they do. */
async function readFailureOf(call: ServerCall): Promise<ApiError | undefined> {
  try {
    await readRights(call);
    await readDatastoreNames(call);
    return undefined;
  } catch (thrown) {
    return toApiError(thrown);
  }
}

/** Throws if the selection names something that isn't there, or that the token can't see. */
export function requireSelected(survey: Survey, selection: Selection): void {
  const { datastore: store, namespace } = selection;
  const isSelected = (name: string | undefined): boolean => selection.server === undefined || name === selection.server;
  const servers = [...survey.servers.values()].filter(({ server: name }) => isSelected(name));
  // A server that didn't respond may have what was asked for.
  if (survey.gaps.servers.problems.some(({ where }) => isSelected(where.server))) return;
  const names = servers.flatMap(({ datastores }) => datastores);
  if (store !== undefined && !names.includes(store))
    throw notFoundError('datastore', store, names, servers, () => [`/datastore/${store}`]);
  if (namespace !== undefined) requireNamespace(servers, store, namespace);
}

function requireNamespace(servers: readonly ServerSurvey[], store: string | undefined, namespace: string): void {
  const selectStores = ({ stores }: ServerSurvey) =>
    stores.filter(({ datastore: name }) => store === undefined || name === store);
  const selectedStores = servers.flatMap(selectStores);
  const knownNamespaces = selectedStores.flatMap(({ namespaces = [] }) => namespaces);
  if (knownNamespaces.includes(namespace)) return;
  // A datastore that couldn't be opened may have the namespace, which is likely if the caller named that datastore.
  const hasUnreadStore = selectedStores.some(({ namespaces }) => namespaces === undefined);
  if (store !== undefined && hasUnreadStore) return;
  const aclPaths = (serverSurvey: ServerSurvey) =>
    selectStores(serverSurvey).length === 0
      ? ['/datastore']
      : selectStores(serverSurvey).map((place) => aclPathOf({ ...place, namespace }));
  const error = notFoundError(
    'namespace',
    namespace || '/',
    knownNamespaces.map((name) => name || '/'),
    servers,
    aclPaths,
  );
  // A missing privilege is certain. That the namespace doesn't exist is certain only if every datastore was read.
  const isCertain = error.kind === 'forbidden' || !hasUnreadStore;
  if (isCertain) throw error;
}

/** Builds the error for an unknown name. It is `forbidden` if the token lacks Datastore.Audit on one of the ACL `paths`. */
function notFoundError(
  what: string,
  given: string,
  known: readonly string[],
  servers: readonly ServerSurvey[],
  paths: (server: ServerSurvey) => readonly string[],
): ApiError {
  const gaps = mergeGaps(
    ...servers.flatMap((serverSurvey) =>
      paths(serverSurvey).map((path) => serverSurvey.rights.canSeeAll(what, 'Datastore.Audit', path)),
    ),
  );
  const [missingPrivilege] = gaps.hidden;
  if (missingPrivilege === undefined && known.length > 0) return noSuch(what, given, known, gaps);
  const message = `No ${what} ${JSON.stringify(given.slice(0, 60))} is visible to this token.`;
  return new ApiError(missingPrivilege === undefined ? 'not-found' : 'forbidden', message, {
    needs: missingPrivilege,
    hint: suggestCall('get_backup_server', 'shows what it can see.'),
  });
}

/** The headline of a list, if no chosen server lets its token see anything. */
export function noRightsHeadline(survey: Survey, { server: name }: Selection): string | undefined {
  const chosen = [...survey.servers.values()].filter((serverSurvey) => name === undefined || serverSurvey.server === name);
  if (chosen.some(({ rights }) => rights.granted.size > 0)) return undefined;
  return `The token has no privileges on backup server ${inSentence(chosen.map((serverSurvey) => serverSurvey.server))}, so no backup can be listed.`;
}

/** Explains empty lists, which is all that the server gives a token without privileges. */
export function noRightsNotes(survey: Survey): readonly string[] {
  return [...survey.servers.values()].flatMap(({ server: name, call, rights }) => {
    if (rights.granted.size > 0) return [];
    const token = call.session.identity;
    const grant = (id: string): string => `proxmox-backup-manager acl update / Audit --auth-id ${shellWord(id)}`;
    return [
      `The token has no privileges on ${name}, so its lists are empty. A token has only what both it and its user are granted: ${grant(userOf(token))}; ${grant(token)}. Repeat that for RemoteAudit and TapeAudit.`,
    ];
  });
}
