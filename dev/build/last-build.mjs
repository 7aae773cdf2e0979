// Remembers what dist/ was built from. It compares contents, because copying or unpacking a folder can give a new file an old date.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Not in dist/, all of which is published. */
const RECORD = 'node_modules/.cache/last-build';
const SOURCES = [
  'src',
  'packages',
  'dev/build',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'tsdown.config.ts',
  // npm's list of what is installed, which is bundled too.
  'node_modules/.package-lock.json',
];

function filesIn(path) {
  if (!existsSync(path)) return [];
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).filter((name) => name !== 'node_modules');
  return names.sort().flatMap((name) => filesIn(join(path, name)));
}

function hashOf(paths) {
  const hash = createHash('sha256');
  for (const file of paths.flatMap(filesIn)) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex');
}

export function hashOfSources() {
  return hashOf(SOURCES);
}

/** @param sources their hash from before the build, so that an edit during it counts as a change */
export function recordBuild(sources) {
  mkdirSync(dirname(RECORD), { recursive: true });
  writeFileSync(RECORD, sources + hashOf(['dist']));
}

export function isBuilt() {
  return existsSync(RECORD) && readFileSync(RECORD, 'utf8') === hashOfSources() + hashOf(['dist']);
}
