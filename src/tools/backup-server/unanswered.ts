/** Words the servers and datastores that failed to respond. */

import { inSentence } from '../../answer/units.ts';
import { isNotApplicable } from '../../api/attempt.ts';
import type { Gaps, ReadProblem } from '../../api/reading.ts';

const MAX_NAMED = 3;

/**
 * Returns clauses such as `datastore nas did not respond`. A missing privilege doesn't count.
 *
 * @param hasSeveralServers adds the server to each datastore's name
 */
export function unansweredClauses({ problems }: Pick<Gaps, 'problems'>, hasSeveralServers: boolean): readonly string[] {
  const failed = problems.filter((problem) => problem.kind !== 'forbidden' && !isNotApplicable(problem));
  const datastoreLabel = ({ where: { server, datastore } }: ReadProblem): readonly string[] =>
    datastore === undefined ? [] : [`${datastore.split('/')[0]}${hasSeveralServers ? ` on ${server}` : ''}`];
  const servers = new Set(failed.flatMap(({ where }) => (where.datastore === undefined ? (where.server ?? []) : [])));
  const timedOut = new Set(failed.filter(({ kind }) => kind === 'timeout').flatMap(datastoreLabel));
  const partlyRead = new Set(failed.flatMap(datastoreLabel).filter((name) => !timedOut.has(name)));
  return [
    ...clauseOf('datastore', timedOut, 'did not respond'),
    ...clauseOf('datastore', partlyRead, 'could not be read in full'),
    ...clauseOf('backup server', servers, 'left requests unanswered'),
  ];
}

function clauseOf(noun: string, names: ReadonlySet<string>, predicate: string): readonly string[] {
  if (names.size === 0) return [];
  return [`${noun}${names.size === 1 ? '' : 's'} ${inSentence([...names], 'and', MAX_NAMED)} ${predicate}`];
}
