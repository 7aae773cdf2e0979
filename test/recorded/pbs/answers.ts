import type { ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import { openRecordedServer, type PbsToken, type RecordedServerOptions } from './replay.ts';

// biome-ignore lint/suspicious/noExplicitAny: the tests compare cells of every kind
type Row = any;
type Table =
  'findings' | 'datastores' | 'namespaces' | 'jobs' | 'hosts' | 'groups' | 'snapshots' | 'tasks' | 'problems' | 'hidden';
export type Data = Record<Table, Row[]> & { task: Row; coverage: string; cursor?: string; summary: string };

export const WHOLE = { form: 'structured', maxChars: 400_000 } as const;

/** Returns a structured answer, or throws its error. */
export function dataOf({ structured, text }: ToolOutcome): Data {
  if (structured === undefined) throw new Error(text);
  // The cast only names the tables that the backup server's tools can have.
  return structured as Data;
}

export async function ask(
  token: PbsToken,
  tool: string,
  args: Record<string, unknown> = {},
  options: RecordedServerOptions = {},
): Promise<Data> {
  return dataOf(await openRecordedServer(token, options).call(tool, args, WHOLE));
}

/** `main/office vm/100` */
export function nameOf({ datastore, namespace, group }: Row): string {
  return `${datastore}${namespace === '/' ? '' : `/${namespace}`} ${group}`;
}

export function groupIn({ groups }: Data, name: string): Row {
  return groups.find((row) => nameOf(row) === name);
}

/** Keyed by id and object: `PBS-D01 oldnas`. */
export function findingsIn({ findings }: Data): ReadonlyMap<string, Row> {
  return new Map(findings.map((row) => [`${row.id} ${row.on}`, row]));
}
