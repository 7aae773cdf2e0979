import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { listRepoFiles } from '../../support/tree.ts';

const files = listRepoFiles();
const texts = files.map((file) => ({ file, text: readFileSync(file, 'utf8') }));

/**
 * Matches a repository-relative path in a page, comment, workflow or script, but not a container's device.
 */
const PATH = /(?<![\w./-]|\]\()(?:\.ci|\.github|dev(?!\/(?:net|dri)\b)|docs|packages|packaging|src|test)\/[\w./*{}$-]+/g;

/** Returns the checkable prefix of a path, up to the first placeholder (`NAME.md`, `**`) or node_modules. */
function spelledOut(path: string): string {
  const parts = path.replace(/[./]+$/, '').split('/');
  const end = parts.findIndex((part) => /[*{}$]|^NAME\b|^node_modules$/.test(part));
  return parts.slice(0, end < 0 ? parts.length : end).join('/');
}

it('every referenced path exists', () => {
  const missing = texts
    // These name the files of other packages, of recorded clusters, and made-up ones that break the import rule.
    .filter(({ file }) => !/(?:package-lock\.json|\.jsonl|\.gz|answers\/.*\.txt|layers\.test\.ts)$/.test(file))
    .flatMap(({ file, text }) => {
      const ofPackage = /^packages\/[^/]+\//.exec(file)?.[0] ?? '';
      const named = [...text.matchAll(PATH)].map(([path]) => spelledOut(path));
      return named.filter((path) => !existsSync(path) && !existsSync(ofPackage + path)).map((path) => `${file}: ${path}`);
    });
  expect(missing).toEqual([]);
});

it('every link between pages works', () => {
  const missing = texts
    .filter(({ file }) => file.endsWith('.md'))
    .flatMap(({ file, text }) =>
      [...text.matchAll(/\]\((?!\w+:|#)([^)#]+)/g)]
        .filter(([, link = '']) => !existsSync(posix.join(posix.dirname(file), link)))
        .map(([, link]) => `${file}: ${link}`),
    );
  expect(missing).toEqual([]);
});

it('the index lists every page', () => {
  const index = readFileSync('docs/README.md', 'utf8');
  for (const file of files.filter((name) => /^docs\/[\w-]+\.md$/.test(name) && name !== 'docs/README.md'))
    expect(index).toContain(`](${posix.basename(file)})`);
});

it('every script that a page or workflow runs is in package.json', () => {
  const run = texts.flatMap(({ text }) => [...text.matchAll(/\bnpm run (?:--silent )?([a-z][\w:-]*)/g)].map(([, name]) => name));
  expect(run).toContain('build');
  expect(run.filter((name) => name === undefined || !(name in manifest.scripts))).toEqual([]);
});

it('the image is built from files that exist and are in the Docker build context', () => {
  const dockerfile = readFileSync('Dockerfile', 'utf8');
  const copied = [...dockerfile.matchAll(/^COPY (?!--from)(.+) \S+$/gm)].flatMap(([, sources = '']) => sources.split(' '));
  const given = [...readFileSync('.dockerignore', 'utf8').matchAll(/^!(.+)$/gm)].map(([, path]) => path);
  expect(copied.sort()).toEqual(given.sort());
  expect(copied.filter((path) => !existsSync(path))).toEqual([]);
  // `npm ci` needs the package.json of each workspace.
  expect(dockerfile).toMatch(/^COPY packages packages$[\s\S]*^RUN npm ci/m);
});
