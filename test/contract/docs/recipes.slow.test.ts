import { afterAll, expect, it } from 'vitest';
import { type Recipe, recipes } from '../../../dev/docs/recipe-list.ts';
import { flagOf } from '../../../src/cli/shell/tool-words.ts';
import { failedBackup, openDemo } from './demo.ts';
import { keepPart } from './keep.ts';

const company = await openDemo();
const everything = await openDemo({ company: false });
const failed = failedBackup(company);
afterAll(() => Promise.all([company.close(), everything.close()]));

it('docs/recipes.md shows questions, with calls that work', async () => {
  const page: string[] = [];
  for (const [chapter, list] of Object.entries(recipes(failed))) {
    page.push('', `## ${chapter}`, '', '| question | call |', '| --- | --- |');
    for (const recipe of list) page.push(await row(recipe));
  }
  keepPart('docs/recipes.md', 'questions', page.join('\n'));
});

async function row({ ask, note, calls, needsEverything }: Recipe): Promise<string> {
  for (const { tool, args } of calls) {
    const outcome = await (needsEverything ? everything : company).call(tool, args, { tables: true });
    expect(outcome.isError, `${ask}: ${outcome.text}`).toBe(false);
  }
  const shown = calls.map(({ tool, args }) => `[\`${commandOf(tool, args).replace(word(failed), 'UPID')}\`](tools/${tool}.md)`);
  const remarks = [note, needsEverything && 'On the demo, add `--fault everything`.'].filter(Boolean).join(' ');
  return `| ${ask} | ${shown.join(', then ')}${remarks && `. ${remarks}`} |`;
}

function commandOf(tool: string, args: Readonly<Record<string, unknown>>): string {
  const words = Object.entries(args).map(
    ([key, value]) => `${flagOf(key)} ${word(Array.isArray(value) ? value.join(',') : String(value))}`,
  );
  return [tool, ...words].join(' ');
}

function word(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text}'`;
}

it('no question is asked twice', () => {
  const questions = Object.values(recipes(failed)).flatMap((list) => list.map(({ ask }) => ask));
  expect(questions).toEqual([...new Set(questions)]);
});
