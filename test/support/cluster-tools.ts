import { pve } from '../../src/pve/api/product.ts';
import { catalog } from '../../src/tools/catalog.ts';

/** The tools that are offered without a backup server. The others have suites of their own in test/recorded/pbs and src/tools/backup-server. */
export const clusterTools = catalog.filter(({ product }) => product === pve);
