import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { pbs } from '../../../src/pbs/api/product.ts';
import { pve } from '../../../src/pve/api/product.ts';
import { importsIn, mayImport, unlistedFolderOf } from '../../support/layers.ts';
import { listRepoFiles } from '../../support/tree.ts';

/** The chunk that a static import names. */
const CHUNK_IMPORT = /^(?:import|export) (?:.* from )?"\.\/(.+)";$/gm;

/** Tests may import anything. */
const sources = new Map(
  listRepoFiles('./src/')
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .map((file) => [file, readFileSync(file, 'utf8')]),
);

test('every folder is in the table of layers', () => {
  const advice = 'add these folders to test/support/layers.ts, and a new one in src/ to the map in CONTRIBUTING.md';
  expect([...new Set([...sources.keys()].flatMap((file) => unlistedFolderOf(file) ?? []))], advice).toEqual([]);
  expect(unlistedFolderOf('src/utils/a.ts')).toBe('src/utils');
  expect(unlistedFolderOf('src/pve/misc/a.ts')).toBe('src/pve/misc');
});

test('imports only go down', () => {
  const imports = [...sources].flatMap(([file, source]) => importsIn(file, source).map((target) => ({ file, target })));
  expect(imports.length).toBeGreaterThan(1_000);
  // The version is the one thing that is read from outside.
  const wrong = imports.filter(({ file, target }) => target !== 'package.json' && !mayImport(file, target));
  expect(wrong.map(({ file, target }) => `${file} -> ${target}`)).toEqual([]);
});

test.each([
  ['tools', /= define\w*Tool\(/, 'src/tools/'],
  ['checks', /\bid: CHECK\./, 'src/health/'],
])('all %s lie together', (_, definition, folder) => {
  const files = [...sources].filter(([, source]) => definition.test(source)).map(([file]) => file);
  expect(files.length).toBeGreaterThan(30);
  expect(files.filter((file) => !file.startsWith(folder))).toEqual([]);
});

test('a test in src/ is named after the file beside it; any other belongs in test/', () => {
  const tests = listRepoFiles('./src/').filter((file) => file.endsWith('.test.ts'));
  expect(tests.length).toBeGreaterThan(100);
  expect(tests.filter((file) => !sources.has(file.replace(/\..*/, '.ts')))).toEqual([]);
});

// In a circle, a chunk can run before one that it needs, and the built program crashes at start. Tests on src don't see that.
test("the bundle's chunks don't import each other in a circle", () => {
  const chunks = readdirSync('dist').filter((file) => file.endsWith('.mjs'));
  const importsOf = (chunk: string): readonly string[] =>
    [...readFileSync(`dist/${chunk}`, 'utf8').matchAll(CHUNK_IMPORT)].map(([, target = '']) => target);
  const imports = new Map(chunks.map((chunk) => [chunk, importsOf(chunk)]));
  expect([...imports.values()].flat().length).toBeGreaterThan(chunks.length);
  const seen = new Set<string>();
  function circlesFrom(chunk: string, path: readonly string[]): readonly string[] {
    if (path.includes(chunk)) return [[...path.slice(path.indexOf(chunk)), chunk].join(' -> ')];
    if (seen.has(chunk)) return [];
    seen.add(chunk);
    return imports.get(chunk)?.flatMap((next) => circlesFrom(next, [...path, chunk])) ?? [];
  }
  expect(chunks.flatMap((chunk) => circlesFrom(chunk, []))).toEqual([]);
});

test.each([
  ['src/pve/storage/a.ts', "import { a } from '../../pbs/api/a.ts';", false],
  ['src/pbs/api/a.ts', "import type { A } from '../../cli/a.ts';", false],
  ['src/server/http/a.ts', "const a = await import('../../cli/a.ts');", false],
  ['src/health/storage/a.ts', "export * from '../../tools/storage/a.ts';", false],
  ['src/pve/nodes/a.ts', "import '../../../src/pve/nodes/../storage/a.ts';", false],
  ['src/api/a.ts', "import { a } from '../../test/support/a.ts';", false],
  ['src/models/placement/a.ts', "import { a } from '../../health/storage/a.ts';", false],
  ['src/health/backups/a.ts', "import { a } from '../../models/backups/a.ts';", true],
  ['src/pve/api/a.ts', "import { a } from '../../answer/a.ts';", true],
  ['src/server/http/a.ts', "import {\n  a,\n} from '../a.ts';", true],
])('%s with %j is allowed: %s', (file, source, isAllowed) => {
  expect(importsIn(file, source).map((target) => mayImport(file, target))).toEqual([isAllowed]);
});

test('the folders that serve every product name no path or privilege of one', () => {
  const paths = [pve, pbs].flatMap(({ endpoints }) => Object.keys(endpoints));
  const roots = new Set([...paths.map((path) => path.split('/')[1]), 'vms', 'pool', 'sdn', 'mapping', 'datastore', 'system']);
  const path = new RegExp(`(?<![\\w./])/(?:${[...roots].join('|')})\\b`);
  const privilege = /\b(?:VM|Sys|Datastore|Pool|SDN|Mapping|User|Group|Realm|Permissions|Remote|Tape)\.[A-Z]\w+/;
  const named = [...sources]
    .filter(([file]) => /^src\/(?:api|toolkit|answer)\//.test(file))
    .flatMap(([file, source]) =>
      source.split('\n').flatMap((line) => (path.test(line) || privilege.test(line) ? [`${file}: ${line.trim()}`] : [])),
    );
  expect(named).toEqual([]);
});

/** Matches code that searches or rewrites one of our own sentences. A server's words are in `reason`, and lists have no `replace`. */
const OURS = String.raw`(?:\b(?:error|thrown|problem|failure|answer|finding)|toApiError\(\w+\))\??\.(?:message|hint|headline|evidence)`;
const PARSES = new RegExp(
  String.raw`${OURS}\??\.(?:replace|replaceAll|includes|split|match|startsWith|endsWith)\(|\.(?:test|exec)\(${OURS}`,
);

test('no module matches the message of an error or a problem', () => {
  expect(PARSES.test("if (/no such/.test(toApiError(thrown).message)) return problem.message.split(':');")).toBe(true);
  const parsing = [...sources].filter(([, source]) => PARSES.test(source)).map(([file]) => file);
  // That one reads the errors of Node.js.
  expect(parsing).toEqual(['src/api/transport-error.ts']);
});
