/** Whatever an answer cuts can be reached: every tool gets long lists and values, and only its own offers are followed. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { isLabelledLine } from '../../../src/answer/text-lines.ts';
import { declarationOf } from '../../../src/server/dispatch.ts';
import type { Tool } from '../../../src/toolkit/define-tool.ts';
import type { ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Args, examplesFor } from '../../support/examples.ts';
import { followCursors, LONG_ITEMS, LONG_WORDS, lengthen } from '../../support/long-answers.ts';
import { openTwoDemos } from '../../support/two-demos.ts';

const MAX_CHARS = 10_000;

const demos = await openTwoDemos({ role: 'full', rewrite: lengthen, frozenClock: true });
afterAll(() => demos.close());
const examples = {
  ...examplesFor(worldOf(demos.demo)),
  get_backup_server: [{}],
  list_backup_snapshots: [{}],
  list_backup_server_tasks: [{}],
};

/** The exception, as docs/limits.md names it, and the tools whose findings meet it here. */
const QUOTED_COMMENT = 'the end of a comment that a finding or a name quotes';
const QUOTING_TOOLS = ['check_health', 'get_cluster_overview', 'get_backup_server'];

/** The rows, values and lines of a structured answer. */
function dataUnits(structured): string[] {
  const { summary, shown, notes, next, cursor, problems, hidden, redacted, coverage, coverage_why, ...sections } = structured;
  const partsOf = (data) => (typeof data === 'string' ? data.split('\n') : Array.isArray(data) ? data : Object.entries(data));
  return Object.values(sections).flatMap((data) => partsOf(data).map((part) => JSON.stringify(part)));
}

/** The same for a text. Its first two lines count the rows of their page, and a page leaves out the columns that are blank on it. */
function textUnits(text: string): string[] {
  return text
    .split('\n')
    .filter(
      (line, index) => (index > 1 || line.includes('\t')) && !isLabelledLine(line) && !/^(?:## |<\/?upstream-text)/.test(line),
    )
    .map((line) =>
      line
        .split('\t')
        .filter((cell) => cell !== '' && cell !== '-')
        .join('\t'),
    );
}

function wordsOf(text: string): string[] {
  return text.split(/[\s,;:"…{}[\]]+/).filter(Boolean);
}

/** Returns the rows, values and lines that the whole answer has, and the pages lack. */
function findMissingUnits(whole: ToolOutcome, pages: readonly ToolOutcome[]): string[] {
  const unitsOf = ({ text, structured }: ToolOutcome) => (structured === undefined ? textUnits(text) : dataUnits(structured));
  const units = new Set(pages.flatMap(unitsOf));
  const words = new Set(pages.flatMap(({ text }) => wordsOf(text)));
  // A row that no page can hold comes in pieces.
  const isInPieces = (unit: string) => unit.length > MAX_CHARS / 3 && wordsOf(unit).every((word) => words.has(word));
  // A page can say more about a row, such as why a task failed, because each page reads the logs of its own rows.
  const wordSets = [...units].map((unit) => new Set(wordsOf(unit)));
  const isExtended = (unit: string) => wordSets.some((set) => wordsOf(unit).every((word) => set.has(word)));
  return unitsOf(whole).filter((unit) => !units.has(unit) && !isInPieces(unit) && !isExtended(unit));
}

/** Returns the first missing item of each long value that the pages begin. This finds what a reader or a tool has cut. */
function findMissingItems(pages: readonly ToolOutcome[]): string[] {
  const seen = pages.map(({ text }) => text).join('\n');
  return [LONG_WORDS, LONG_ITEMS]
    .filter(([first]) => seen.includes(first))
    .flatMap((items) => items.find((item) => !seen.includes(item)) ?? []);
}

/** A plain call in both forms, and as text one that names all sections and one about all clusters. */
function callsOf(tool: Tool): (readonly [form: string, args: Args])[] {
  const [example] = examples[tool.name];
  const { cluster, sections } = declarationOf(tool, ['north', 'south'], false).input.shape;
  const plain = cluster === undefined ? example : { ...example, cluster: 'north' };
  const asText = [plain, sections && { ...plain, sections: ['all'] }, cluster?.safeParse('all').success && example];
  return [['structured', plain], ...asText.filter(Boolean).map((args) => ['text', args])];
}

it.each(catalog.map((tool) => [tool.name, tool]))(
  '%s leads to every row and item',
  async (name, tool) => {
    for (const [form, args] of callsOf(tool)) {
      const call = `${form} ${JSON.stringify(args)}`;
      const whole = await demos.ask(name, args, { form, maxChars: 2 ** 28, tables: true });
      const pages = await followCursors((given) => demos.ask(name, given, { form, maxChars: MAX_CHARS }), args);
      expect.soft(Math.max(...pages.map(({ text }) => text.length)), call).toBeLessThanOrEqual(MAX_CHARS);
      expect.soft(findMissingUnits(whole, pages), call).toEqual([]);
      if (!QUOTING_TOOLS.includes(name)) expect.soft(findMissingItems(pages), call).toEqual([]);
    }
  },
  120_000,
);

it('docs/limits.md names the exception', () => {
  const limits = readFileSync(new URL('../../../docs/limits.md', import.meta.url), 'utf8');
  expect(limits).toContain(QUOTED_COMMENT);
});
