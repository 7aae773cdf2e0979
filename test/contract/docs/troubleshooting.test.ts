import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { ErrorKind } from '../../../src/api/errors.ts';
import { listRepoFiles } from '../../support/tree.ts';

/** Compilation fails if an error kind is missing here or no longer exists. */
const KINDS: Readonly<Record<ErrorKind, true>> = {
  unauthenticated: true,
  forbidden: true,
  'not-found': true,
  'wrong-node': true,
  'node-unreachable': true,
  unreachable: true,
  timeout: true,
  'bad-parameter': true,
  'bad-argument': true,
  'unsupported-by-this-release': true,
  'not-configured': true,
  'malformed-answer': true,
  'too-large': true,
  tls: true,
  cancelled: true,
  upstream: true,
  internal: true,
};

it('the sections of docs/troubleshooting.md match the error kinds exactly', () => {
  const page = readFileSync('docs/troubleshooting.md', 'utf8');
  const part = page.slice(page.indexOf('\n## Errors by kind'), page.indexOf('\n## Invalid settings'));
  const headings = [...part.matchAll(/^### (.+)$/gm)].map((match) => match[1]);
  const advice = "give each kind of error an entry in KINDS, and a section under 'Errors by kind' in docs/troubleshooting.md";
  expect(headings.sort(), advice).toEqual(Object.keys(KINDS).sort());
  for (const section of part.split(/^### /m).slice(1)) expect(section.length, section.slice(0, 30)).toBeGreaterThan(80);
});

it('links within the docs work', () => {
  for (const file of listRepoFiles().filter((name) => name.endsWith('.md'))) {
    const text = readFileSync(file, 'utf8');
    for (const [, target = ''] of text.matchAll(/\]\((?!https?:|#|vscode:)([^)\s]+)\)/g)) {
      const [path = '', anchor] = target.split('#');
      const linked = readFileSync(new URL(path, new URL(`../../../${file}`, import.meta.url)), 'utf8');
      if (anchor !== undefined) expect(anchors(linked), `${file} -> ${target}`).toContain(anchor);
    }
    for (const [, anchor = ''] of text.matchAll(/\]\(#([^)\s]+)\)/g))
      expect(anchors(text), `${file} -> #${anchor}`).toContain(anchor);
  }
});

function anchors(markdown: string): string[] {
  return [...markdown.matchAll(/^#+ (.+)$/gm)].map((match) =>
    (match[1] ?? '')
      .toLowerCase()
      .replace(/[^\w\- ]/g, '')
      .replaceAll(' ', '-'),
  );
}
