import { rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { isAll } from '../../toolkit/all-value.ts';

/** Whether a filter can select something that is named "all". A list that can't be read is for the tool to report. */
export async function isAllANameInCluster(filter: string, call: Call): Promise<boolean> {
  const { data: names } = await attempt({}, () => readNames(filter, call));
  return isAll(names);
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
      // A search matches a part of a name, as in "firewall".
      return guests.flatMap(({ name, tags }) => [name, ...tags]).map((word) => word?.match(/all/i)?.[0]);
    default:
      return [];
  }
}
