/** Removes entries. That can only bring alarms back, so it needs no confirmation, and works without the cluster. */

import { counted, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import type { Acceptance } from '../../config/settings.ts';
import { entryText, faultName } from '../../findings/accept-text.ts';
import type { ClusterObjects } from '../../findings/accepting.ts';
import { type CheckFinding, shortId } from '../../findings/check.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import type { AcceptContext } from './accept-context.ts';
import { nameOf } from './finding-line.ts';
import { findingsNamed, findingsOfCheck, itemsNamed, speltLike, type Wanted } from './names.ts';
import { readStored, type StoredEntries } from './stored-entries.ts';

/** Removes all that was asked for, or nothing. */
export async function removeByName(context: AcceptContext, wanted: Wanted): Promise<ExitCode> {
  const stored = await readStored(context);
  const candidates = [...stored.own, ...context.configured].filter((entry) => isOf(entry, wanted));
  const named = await entriesByName(context, wanted, candidates);
  const unknown = [...named].find(([, entries]) => entries.length === 0)?.[0];
  if (candidates.length === 0 || unknown !== undefined) {
    const others = stored.own.filter(({ id }) => id === wanted.id).map(entryText);
    const hint = others.length === 0 ? '--list shows them' : `${shortId(wanted)} has these: ${shortList(others, 10)}`;
    context.say(`there is no such entry as ${entryText({ ...wanted, on: unknown })}, so nothing was removed; ${hint}`);
    return EXIT.failed;
  }
  const meant = new Set(wanted.names.length === 0 ? candidates : [...named.values()].flat());
  const gone = stored.own.filter((entry) => meant.has(entry));
  for (const entry of context.configured.filter((one) => meant.has(one)))
    context.say(`${entryText(entry)} is under health.ignore in the configuration file; remove it there`);
  return gone.length === 0 ? EXIT.failed : takeOut(gone, stored, context);
}

export async function undoAllWarnings(context: AcceptContext): Promise<ExitCode> {
  const stored = await readStored(context);
  const gone = stored.own.filter(({ allWarnings }) => allWarnings === true);
  if (gone.length > 0) return takeOut(gone, stored, context);
  context.say("no entry is marked as written by --all-warnings; earlier releases didn't mark theirs, so remove those by name");
  return EXIT.failed;
}

async function takeOut(entries: readonly Acceptance[], stored: StoredEntries, context: AcceptContext): Promise<ExitCode> {
  const gone = [...entries, ...orphansOf(new Set(entries), stored.own)];
  await stored.change([], gone);
  context.show([
    `Removed ${counted(gone.length, 'entry', 'entries')} from ${context.file}:`,
    ...gone.map((entry) => `  ${entryText(entry)}`),
  ]);
  return EXIT.ok;
}

/** The entries of consequences whose cause loses its last entry. */
function orphansOf(gone: ReadonlySet<Acceptance>, all: readonly Acceptance[]): readonly Acceptance[] {
  const subjectOf = ({ id, on, fault, tag }: Pick<Acceptance, 'id' | 'on' | 'fault' | 'tag'>): string =>
    JSON.stringify(tag === undefined ? [id, on, fault] : [id, tag.toLowerCase()]);
  const staying = all.filter((entry) => !gone.has(entry));
  const lost = new Set([...gone].map(subjectOf));
  for (const entry of staying) if (entry.cause === undefined) lost.delete(subjectOf(entry));
  return staying.filter(({ cause }) => cause !== undefined && lost.has(subjectOf(cause)));
}

function isOf(entry: Acceptance, { id, tag }: Wanted): boolean {
  return entry.id === id && (tag === undefined || entry.tag?.toLowerCase() === tag.toLowerCase());
}

/** A name is what --list shows, or anything that accepted the finding. Only the cluster can explain the latter. */
async function entriesByName(
  context: AcceptContext,
  { id, names }: Wanted,
  entries: readonly Acceptance[],
): Promise<ReadonlyMap<string, readonly Acceptance[]>> {
  const named = new Map(names.map((name) => [name, entriesListedAs(name, entries)]));
  const unknown = names.filter((name) => named.get(name)?.length === 0);
  if (unknown.length === 0 || entries.length === 0) return named;
  try {
    const verdict = await context.readVerdict();
    for (const name of unknown)
      named.set(name, entriesOfFindings(name, findingsOfCheck(verdict, id), verdict.clusterObjects, entries));
  } catch (thrown) {
    if (!(thrown instanceof ApiError)) throw thrown;
    context.say(`can't look the names up: ${thrown.message}`);
  }
  return named;
}

/** An entry for a whole object is meant only if all of the object's faults are. */
function entriesOfFindings(
  name: string,
  all: readonly CheckFinding[],
  around: ClusterObjects,
  entries: readonly Acceptance[],
): readonly Acceptance[] {
  const meant = new Set(findingsNamed(name, all, around));
  const faults = new Set([...meant].map(nameOf));
  const objects = new Set([...meant].map(({ finding }) => finding.on.name));
  for (const found of all) if (!meant.has(found)) objects.delete(found.finding.on.name);
  return entries.filter(
    ({ on = '', fault }) => objects.has(on) || (fault !== undefined && faults.has(faultName({ name: on, fault }))),
  );
}

function entriesListedAs(name: string, entries: readonly Acceptance[]): readonly Acceptance[] {
  const namesOf = ({ on, identity }: Acceptance): readonly string[] => {
    if (on === undefined) return [];
    return identity?.name === undefined ? [on] : [on, identity.name, `${on} ${identity.name}`];
  };
  return itemsNamed(
    name,
    (object) => speltLike(object, entries, namesOf),
    ({ fault }) => fault,
  );
}
