import { attempt } from '../../api/attempt.ts';
import type { CallContext } from '../../api/call.ts';
import { textOf } from '../../api/lenient.ts';
import { readSurvey, type Selection } from '../../models/backup-server/read-survey.ts';
import { backupServersOf } from '../../pbs/api/call.ts';
import { placesOf, readDatastoreNames } from '../../pbs/datastores/read-datastores.ts';
import { type Arguments, isAll } from '../../toolkit/all-value.ts';
import { readGuestsNamed } from './find-backups.ts';
import { chosenServers, parseSelection } from './selection.ts';

/**
 * Whether a filter can select something that is named "all". It looks only within the chosen server and datastore, so a tool
 * must list those filters first. A list that can't be read is for the tool to report.
 */
export async function isAllANameOnServers(filter: string, context: CallContext, args: Arguments): Promise<boolean> {
  const selection = parseSelection({ server: textOf(args['server']), datastore: textOf(args['datastore']) });
  return isAll(await readNames(filter, context, selection));
}

async function readNames(filter: string, context: CallContext, selection: Selection): Promise<readonly (string | undefined)[]> {
  if (filter === 'server') return backupServersOf(context).map(({ session }) => session.name);
  const calls = chosenServers(context, selection.server);
  if (filter === 'datastore') {
    const lists = await Promise.all(calls.map((call) => attempt({}, () => readDatastoreNames(call))));
    return lists.flatMap(({ data = [] }) => data);
  }
  const { servers, groups } = await readSurvey(calls, selection);
  if (filter === 'namespace')
    return [...servers.values()].flatMap(({ stores }) => placesOf(stores)).map(({ namespace }) => namespace);
  const guests = await readGuestsNamed(context, 'all');
  return [...guests.data.map(({ name }) => name), ...groups.flatMap(({ id, comment }) => [id, comment])];
}
