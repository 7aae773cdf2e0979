import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { listRepoFiles } from '../../support/tree.ts';

/**
 * This project's package and image names are still unclaimed, so a squatter could use them to publish code that steals a user's
 * token. While package.json is marked `private`, no file may fetch a package or image under these names, or link to a URL
 * containing one.
 */
const OURS = '(?:mcp|fake)-proxmox';
const FETCHED = new RegExp(
  `\\b(?:npx|bunx|dlx|npm (?:exec|x|i|install|add)|(?:pnpm|yarn|bun) (?:global )?add)(?: (?:-\\S+|args|:))* ${OURS}(?!\\S*(?:/|\\.tgz))`,
);
const ADDRESS = new RegExp(`\\b(?:github|ghcr|npmjs|docker|quay)\\.(?:com|io|\\w+)\\S*${OURS}`);

/** Converts install links and argument arrays to plain command lines, so that FETCHED can match them. */
function asCommandLine(text: string): string {
  return text
    .replace(/\beyJ[\w+/]{20,}/g, (base64) => Buffer.from(base64, 'base64').toString('utf8'))
    .replace(/(?:%[0-9a-f]{2}|[\s"'`,[\]{}])+/gi, ' ');
}

const found = (text: string): string | undefined => (FETCHED.exec(asCommandLine(text)) ?? ADDRESS.exec(text))?.[0];

it('finds the package name, however it is written', () => {
  const name = 'mcp-proxmox';
  const entry = { command: 'npx', args: ['-y', name, '--demo'] };
  for (const text of [
    `npx -y ${name}@latest demo`,
    `npm install --global ${name}`,
    JSON.stringify(entry, undefined, 2),
    `https://a.example/?config=${encodeURIComponent(JSON.stringify(entry))}`,
    `https://a.example/?config=${Buffer.from(JSON.stringify(entry)).toString('base64')}`,
    `docker run ghcr.io/some-owner/${name}:latest`,
    `https://github.com/${name}/${name}`,
  ]) {
    expect(found(text), text).toBeDefined();
  }
  for (const text of [`npm install --global . # ${name}`, `npx -y @some/inspector ${name} --demo`, `docker run -i ${name}`]) {
    expect(found(text), text).toBeUndefined();
  }
});

it.runIf(manifest.private)("no file refers to a name that isn't ours yet", () => {
  const files = listRepoFiles();
  expect(files).toContain('README.md');
  const wrong = files.map((file) => [file, found(readFileSync(file, 'utf8'))]).filter(([, text]) => text !== undefined);
  expect(wrong).toEqual([]);
});
