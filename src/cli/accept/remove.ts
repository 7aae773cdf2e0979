/**
 * Removes entries from the file of accepted findings. That can only bring alarms back, so it needs no confirmation, and
 * works without the cluster.
 */

import { counted, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import type { Acceptance } from '../../config/settings.ts';
import { entryText, faultName } from '../../findings/accept-text.ts';
import type { ClusterObjects } from '../../findings/accepting.ts';
import { type CheckFinding, shortId } from '../../findings/check.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import type { AcceptContext } from './accept-context.ts';
import { acceptNameOf } from './finding-line.ts';
import { findingsNamed, findingsOfCheck, itemsNamed, matchSpelling, type Wanted } from './names.ts';
import { readStoredEntries, type StoredEntries } from './stored-entries.ts';

/** Removes all that was asked for, or nothing. */
export async function removeByName(context: AcceptContext, wanted: Wanted): Promise<ExitCode> {
  const stored = await readStoredEntries(context);
  const candidates = [...stored.own, ...context.configured].filter((entry) => hasCheckAndTag(entry, wanted));
  const matchesByName = await entriesByName(context, wanted, candidates);
  const unknownName = [...matchesByName].find(([, entries]) => entries.length === 0)?.[0];
  if (candidates.length === 0 || unknownName !== undefined) {
    const entriesOfCheck = stored.own.filter(({ id }) => id === wanted.id).map(entryText);
    const hint =
      entriesOfCheck.length === 0 ? '--list shows them' : `${shortId(wanted)} has these: ${shortList(entriesOfCheck, 10)}`;
    context.say(`there is no such entry as ${entryText({ ...wanted, on: unknownName })}, so nothing was removed; ${hint}`);
    return EXIT.failed;
  }
  const selected = new Set(wanted.names.length === 0 ? candidates : [...matchesByName.values()].flat());
  const toRemove = stored.own.filter((entry) => selected.has(entry));
  for (const entry of context.configured.filter((candidate) => selected.has(candidate)))
    context.say(`${entryText(entry)} is under health.ignore in the configuration file; remove it there`);
  return toRemove.length === 0 ? EXIT.failed : removeWithOrphans(toRemove, stored, context);
}

export async function undoAllWarnings(context: AcceptContext): Promise<ExitCode> {
  const stored = await readStoredEntries(context);
  const toRemove = stored.own.filter(({ allWarnings }) => allWarnings === true);
  if (toRemove.length > 0) return removeWithOrphans(toRemove, stored, context);
  context.say("no entry is marked as written by --all-warnings; earlier releases didn't mark theirs, so remove those by name");
  return EXIT.failed;
}

async function removeWithOrphans(
  entries: readonly Acceptance[],
  stored: StoredEntries,
  context: AcceptContext,
): Promise<ExitCode> {
  const toRemove = [...entries, ...findOrphans(new Set(entries), stored.own)];
  await stored.change([], toRemove);
  for (const [path, removed] of stored.byFile(toRemove)) {
    const lines = removed.map((entry) => `  ${entryText(entry)}`);
    context.show([`Removed ${counted(removed.length, 'entry', 'entries')} from ${path}:`, ...lines]);
  }
  return EXIT.ok;
}

/**
 * An entry with a `cause` accepts a consequence for as long as that cause is accepted. Returns the orphans: those whose
 * cause loses its last entry.
 */
function findOrphans(toRemove: ReadonlySet<Acceptance>, entries: readonly Acceptance[]): readonly Acceptance[] {
  const causeKey = ({ id, on, fault, tag }: Pick<Acceptance, 'id' | 'on' | 'fault' | 'tag'>): string =>
    JSON.stringify(tag === undefined ? [id, on, fault] : [id, tag.toLowerCase()]);
  const staying = entries.filter((entry) => !toRemove.has(entry));
  const removedKeys = new Set([...toRemove].map(causeKey));
  const stillAcceptedKeys = new Set(staying.filter(({ cause }) => cause === undefined).map(causeKey));
  const losesLastEntry = (key: string): boolean => removedKeys.has(key) && !stillAcceptedKeys.has(key);
  return staying.filter(({ cause }) => cause !== undefined && losesLastEntry(causeKey(cause)));
}

function hasCheckAndTag(entry: Acceptance, { id, tag }: Wanted): boolean {
  return entry.id === id && (tag === undefined || entry.tag?.toLowerCase() === tag.toLowerCase());
}

/**
 * Maps each typed name to its entries. A name is first matched as `--list` shows it. Otherwise the health check is run, so
 * that any name that could accept a finding can also remove its entry.
 */
async function entriesByName(
  context: AcceptContext,
  { id, names }: Wanted,
  entries: readonly Acceptance[],
): Promise<ReadonlyMap<string, readonly Acceptance[]>> {
  const matchesByName = new Map(names.map((name) => [name, entriesListedAs(name, entries)]));
  const unknownNames = names.filter((name) => matchesByName.get(name)?.length === 0);
  if (unknownNames.length === 0 || entries.length === 0) return matchesByName;
  try {
    const verdict = await context.readVerdict();
    for (const name of unknownNames)
      matchesByName.set(name, entriesOfFindings(name, findingsOfCheck(verdict, id), verdict.clusterObjects, entries));
  } catch (thrown) {
    if (!(thrown instanceof ApiError)) throw thrown;
    context.say(`can't look the names up: ${thrown.message}`);
  }
  return matchesByName;
}

/**
 * Returns the entries for the findings that a name selects. An entry for a whole object is meant only if all of the object's
 * faults are.
 */
function entriesOfFindings(
  name: string,
  findings: readonly CheckFinding[],
  clusterObjects: ClusterObjects,
  entries: readonly Acceptance[],
): readonly Acceptance[] {
  const selected = new Set(findingsNamed(name, findings, clusterObjects));
  const selectedFaults = new Set([...selected].map(acceptNameOf));
  const fullySelectedObjects = new Set([...selected].map(({ finding }) => finding.on.name));
  for (const item of findings) if (!selected.has(item)) fullySelectedObjects.delete(item.finding.on.name);
  return entries.filter(
    ({ on = '', fault }) =>
      fullySelectedObjects.has(on) || (fault !== undefined && selectedFaults.has(faultName({ name: on, fault }))),
  );
}

/** Matches a name as `--list` shows it. A guest's entry can be named as `110`, `web-01` or `110 web-01`. */
function entriesListedAs(name: string, entries: readonly Acceptance[]): readonly Acceptance[] {
  const namesOf = ({ on, identity }: Acceptance): readonly string[] => {
    if (on === undefined) return [];
    return identity?.name === undefined ? [on] : [on, identity.name, `${on} ${identity.name}`];
  };
  return itemsNamed(
    name,
    (object) => matchSpelling(object, entries, namesOf),
    ({ fault }) => fault,
  );
}
