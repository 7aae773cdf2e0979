import { attempt } from '../../api/attempt.ts';
import { rowsOf, textOf } from '../../api/lenient.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { isAll } from '../../toolkit/all-value.ts';

/**
 * Whether a filter can select something that is named "all". A list that can't be read is for the tool to report.
 *
 * @param takesStorage true if `name` is also an alias of `storage`
 */
export async function isAllANameInCluster(filter: string, call: Call, takesStorage: boolean): Promise<boolean> {
  const { data: names } = await attempt({}, () => readNames(filter, call));
  if (isAll(names)) return true;
  return filter === 'name' && takesStorage && isAllANameInCluster('storage', call, false);
}

/** Returns the names that a filter chooses from: none if owners don't name its values, as with a status. */
async function readNames(filter: string, call: Call): Promise<readonly (string | undefined)[]> {
  const { nodes, guests, pools, storages } = await readInventory(call);
  switch (filter) {
    case 'node':
      return nodes.map(({ node }) => node);
    case 'name':
      return guests.map(({ name }) => name);
    case 'tag':
      return guests.flatMap(({ tags }) => tags);
    case 'pool':
      return [...pools, ...guests.map(({ pool }) => pool?.split('/')[0])];
    case 'storage':
      // The inventory lacks the disabled storages.
      return [...storages, ...(await readStorageDefinitions(call)).data].map(({ storage }) => storage);
    case 'user':
      return rowsOf((await call.get('/access/users', {})).data).map((row) => textOf(row['userid'])?.split('@')[0]);
    case 'query':
      // Only a whole word counts: "all-in-one" does, but "firewall" would hide every other guest.
      return guests.flatMap(({ name, tags }) => [name, ...tags]).flatMap((name) => name?.split(/[-_.]/));
    default:
      return [];
  }
}
