import { readdirSync } from 'node:fs';

/** Folders of a checkout that aren't committed. */
const OTHERS: ReadonlySet<string> = new Set(['.git', 'node_modules', 'dist', 'coverage']);

/** Paths of the files in the checkout, relative to its root, with slashes on every system. */
export function listRepoFiles(folder = './'): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (OTHERS.has(entry.name)) return [];
    const path = folder + entry.name;
    return entry.isDirectory() ? listRepoFiles(`${path}/`) : [path.slice(2)];
  });
}
