import { rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { speltAs } from '../../util/words/spelt-as.ts';

type Arguments = Readonly<Record<string, unknown>>;

/** Arguments, and also fields of the resource list. */
const NAMES = ['node', 'storage', 'pool'];

/**
 * Spells names as the cluster does. An unknown name, or a list that can't be read, is for the tool to report.
 *
 * Source: GET /cluster/resources, which the tools read anyway.
 */
export async function withNamesSpelt(call: Call, args: Arguments): Promise<Arguments> {
  const given = NAMES.filter((key) => typeof args[key] === 'string');
  if (given.length === 0) return args;
  const { data: rows = [] } = await attempt({}, async () => rowsOf((await call.get('/cluster/resources', {})).data));
  const namesOf = (key: string) => rows.map((row) => textOf(row[key]));
  // Answers put the kind first, as in `node pve1`.
  const typedAs = (key: string) =>
    String(args[key])
      .trim()
      .replace(new RegExp(`^${key} `, 'i'), '');
  const spelt = given.map((key) => [key, speltAs(typedAs(key), namesOf(key))]);
  return { ...args, ...Object.fromEntries(spelt) };
}
