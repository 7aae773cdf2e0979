/**
 * Reads the file of accepted findings: those that the user knows of and has chosen to ignore. Only `mcp-proxmox accept`
 * writes it.
 */

import * as z from 'zod';
import { ConfigErrors, settingError } from './config-error.ts';
import { acceptanceSchema, acceptedFileSchema } from './config-schema.ts';
import { MAX_VALUES, parseJsonFile } from './json-file.ts';
import type { ValueProblem } from './parsed.ts';
import { Problems } from './problems.ts';
import { readFileFromDisk, whyUnreadable } from './read-file.ts';
import { noteSchemaIssues } from './schema-issues.ts';
import type { Acceptance, AcceptedEntries, SkippedEntry } from './settings.ts';

/** Begins a message about the file as a whole. */
const WHOLE_FILE_LABEL = 'JSON';

export interface AcceptedFile {
  /** The good entries, by their index in the file's list. */
  readonly entries: ReadonlyMap<number, Acceptance>;
  readonly skipped: readonly SkippedEntry[];
}

/** True if the text has nothing but space and finished comments. Only then does appending `{}` make it valid JSON. */
export function hasNoList(text: string): boolean {
  return parseJsonFile(`${text}\n{}`).fault === undefined;
}

/**
 * Parses the file's text. An invalid entry is skipped, so that the others still apply.
 * @throws ConfigErrors if the file as a whole can't be read
 */
export function parseAccepted(text: string): AcceptedFile {
  const entries = new Map<number, Acceptance>();
  const skipped: SkippedEntry[] = [];
  if (hasNoList(text)) return { entries, skipped };
  const { items, repeats } = parseEntryList(text);
  for (const [index, item] of items.entries()) {
    const { data, error } = acceptanceSchema.safeParse(item);
    const repeatedKey = repeats.get(index);
    if (data !== undefined && repeatedKey === undefined) entries.set(index, data);
    else
      skipped.push({
        position: index + 1,
        ...identifyingFieldsSchema.parse(item),
        problem: describeFirstProblem(item, error?.issues, repeatedKey),
      });
  }
  return { entries, skipped };
}

/** Returns the file's unvalidated entries. `repeats` holds, by index, the problem of each entry that has a key twice. */
function parseEntryList(text: string): {
  readonly items: readonly unknown[];
  readonly repeats: ReadonlyMap<number, ValueProblem>;
} {
  const repeats = new Map<number, ValueProblem>();
  // A repeated key spoils only its own entry, whose path is `['accepted', index]`. Anywhere else, it spoils the file.
  const tolerateRepeatInEntry = ([, index]: readonly (string | number)[], problem: ValueProblem): boolean => {
    const isInEntry = typeof index === 'number';
    if (isInEntry) repeats.set(index, problem);
    return isInEntry;
  };
  const { value: json, fault } = parseJsonFile(text, MAX_VALUES, tolerateRepeatInEntry);
  if (fault !== undefined) throw settingError(WHOLE_FILE_LABEL, fault);
  const problems = new Problems();
  const { data, error } = acceptedFileSchema.safeParse(json);
  noteSchemaIssues(WHOLE_FILE_LABEL, json, error?.issues ?? [], problems, acceptedFileSchema.shape);
  problems.throwIfAny();
  return { items: data?.accepted ?? [], repeats };
}

/** The fields that name a bad entry, each if it is valid. */
const identifyingFieldsSchema = z
  .object({
    id: acceptanceSchema.shape.id.optional().catch(undefined),
    on: acceptanceSchema.shape.on.catch(undefined),
    cluster: acceptanceSchema.shape.cluster.catch(undefined),
  })
  .catch({});

function describeFirstProblem(
  item: unknown,
  issues: readonly z.core.$ZodIssue[] | undefined,
  repeatedKey: ValueProblem | undefined,
): string {
  const problems = new Problems();
  if (repeatedKey !== undefined) problems.add('the entry', repeatedKey);
  noteSchemaIssues('the entry', item, issues ?? [], problems, acceptanceSchema.shape);
  return problems.errors()[0]?.message ?? 'the entry is not valid';
}

/** Reads the file from disk. If it is unusable as a whole, returns the `lastGood` entries and the reason. */
export function readAccepted(path: string, lastGood: readonly Acceptance[]): AcceptedEntries {
  try {
    const { entries, skipped } = parseAccepted(readFileFromDisk(path).text);
    return { acceptances: [...entries.values()], skipped };
  } catch (thrown) {
    const why = thrown instanceof ConfigErrors ? thrown.problems[0]?.message : `it ${whyUnreadable(thrown)}`;
    return {
      acceptances: lastGood,
      fault: `${why}; ${lastGood.length === 0 ? 'none of its entries applies' : 'its last good entries apply'}`,
    };
  }
}
