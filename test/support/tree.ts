import { readdirSync } from 'node:fs';

/** Folders in a checkout that aren't committed. */
const OTHERS: ReadonlySet<string> = new Set(['.git', 'node_modules', 'dist', 'coverage']);

/** Lists the files in the checkout, relative to its root, with forward slashes on every platform. */
export function listRepoFiles(folder = './'): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (OTHERS.has(entry.name)) return [];
    const path = folder + entry.name;
    return entry.isDirectory() ? listRepoFiles(`${path}/`) : [path.slice(2)];
  });
}
