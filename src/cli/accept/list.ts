/**
 * `accept --list`: lists the entries that accept findings. It marks those that have lapsed and accept nothing, and the broad
 * ones, which would also accept later faults.
 */

import { counted, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import type { Acceptance } from '../../config/settings.ts';
import { entryText, faultName, LAPSE_TEXT, narrowingAdvice } from '../../findings/accept-text.ts';
import { isBroad } from '../../findings/accepted-entries.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { unique } from '../../util/collections/unique.ts';
import { ownWord } from '../../util/words/own-command.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import type { AcceptContext } from './accept-context.ts';
import { replacementKey } from './entries.ts';
import { readStoredEntries } from './stored-entries.ts';

export async function listAcceptedEntries(context: AcceptContext): Promise<ExitCode> {
  const { file, configured } = context;
  const { own: ownEntries, other: otherClusterEntries, unsure: uncertainEntries, byFile } = await readStoredEntries(context);
  for (const [path, entries] of byFile(otherClusterEntries))
    context.say(`${path} also has ${counted(entries.length, 'entry', 'entries')} for other clusters`);
  for (const [path, entries] of byFile(uncertainEntries)) context.show([unsureText(entries, path)]);
  if (ownEntries.length + configured.length === 0) {
    context.show([`No findings are accepted for this cluster in ${file}.`]);
    return EXIT.ok;
  }
  const verdict = await context.readVerdict().catch((thrown: unknown) => {
    if (!(thrown instanceof ApiError)) throw thrown;
    context.say(`can't tell which entries still match: ${thrown.message}`);
    return undefined;
  });
  const lapses = new Map(verdict?.lapsed.map(({ entry, lapse }) => [replacementKey(entry), LAPSE_TEXT[lapse]]));
  // Without a verdict, judge the entries by their form alone.
  const broad =
    verdict?.entries.broad ??
    [...ownEntries, ...configured]
      .map((entry) => ({ entry, covers: [] }))
      .filter((candidate) => isBroad(candidate, healthChecks));
  const broadKeys = new Set(broad.map(({ entry }) => replacementKey(entry)));
  const lineOf = (entry: Acceptance): string => {
    const lapse = lapses.get(replacementKey(entry));
    const marks = [broadKeys.has(replacementKey(entry)) && '(broad)', lapse && `(${lapse})`];
    return [`  ${entryName(entry)}`, termsText(entry), JSON.stringify(entry.reason), ...marks].filter(Boolean).join('  ');
  };
  for (const [path, entries] of byFile(ownEntries)) context.show([`In ${path}:`, ...entries.map(lineOf)]);
  if (configured.length > 0) context.show(['Under health.ignore in the configuration file:', ...configured.map(lineOf)]);
  const { command } = narrowingAdvice(context.cluster);
  if (broad.length > 0)
    context.show([`A broad entry also silences later faults that nobody has seen. To limit each to today's: ${command}`]);
  return EXIT.ok;
}

/** Returns the entry's name, quoted so that it can be copied after --remove. */
function entryName({ id, on, fault, tag }: Acceptance): string {
  return entryText(on === undefined ? { id, fault, tag } : { id, on: ownWord(faultName({ name: on, fault })), tag });
}

function termsText({ severity, untilFull, until, cause, allWarnings }: Acceptance): string {
  const terms = [
    severity && `up to ${severity}`,
    untilFull && 'until full',
    until && `until ${until}`,
    cause && `with ${entryText({ ...cause, tag: undefined })}`,
    allWarnings && 'by --all-warnings',
  ];
  return terms.filter(Boolean).join(', ');
}

function unsureText(entries: readonly Acceptance[], file: string): string {
  const hosts = shortList(unique(entries.flatMap(({ cluster }) => cluster ?? [])), 5);
  const count = counted(entries.length, 'entry', 'entries');
  return `Not applied: ${count} for ${hosts}, which may be another cluster. If it is this one, put its present host or name under "cluster" in ${file}, and remove any "clusterIdentity".`;
}
