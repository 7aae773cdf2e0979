import { attempt } from '../../api/attempt.ts';
import { rowsOf, textOf } from '../../api/lenient.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { resolveGuest } from '../../pve/inventory/resolve.ts';
import { speltAs } from '../../util/words/spelt-as.ts';

type Arguments = Readonly<Record<string, unknown>>;

/** The arguments that hold a name. The resource list has fields with the same keys. */
const NAME_KEYS = ['node', 'storage', 'pool'];

/**
 * Spells names as the cluster does. An unknown name, or a list that can't be read, is for the tool to report.
 *
 * Source: GET /cluster/resources, which the tools read anyway.
 */
export async function withNamesSpelt(call: Call, args: Arguments): Promise<Arguments> {
  const givenKeys = NAME_KEYS.filter((key) => typeof args[key] === 'string');
  if (givenKeys.length === 0) return args;
  const { data: rows = [] } = await attempt({}, async () => rowsOf((await call.get('/cluster/resources', {})).data));
  const knownNames = (key: string) => rows.map((row) => textOf(row[key]));
  // Drop a leading kind, which a caller may have copied from an answer: `node pve1`.
  const bareName = (key: string) =>
    String(args[key])
      .trim()
      .replace(new RegExp(`^${key} `, 'i'), '');
  const corrections = givenKeys.map((key) => [key, speltAs(bareName(key), knownNames(key))]);
  return { ...args, ...Object.fromEntries(corrections) };
}

/**
 * Replaces a guest's `name` with its `vmid`.
 *
 * @param takesStorage true if `name` is also an alias of `storage`. A storage then wins, because programs rely on that.
 */
export async function withNameResolved(call: Call, { name, ...args }: Arguments, takesStorage: boolean): Promise<Arguments> {
  if (typeof name !== 'string') return args;
  if (takesStorage && args['storage'] === undefined) {
    const { storage } = await withNamesSpelt(call, { storage: name });
    const { storages } = await readInventory(call);
    if (storages.some((row) => row.storage === storage)) return { ...args, storage };
  }
  const vmid = typeof args['vmid'] === 'number' ? args['vmid'] : undefined;
  return { ...args, vmid: (await resolveGuest(call, { vmid, name })).guest.vmid };
}
