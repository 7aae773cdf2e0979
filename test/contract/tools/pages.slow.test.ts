/** Cursor paging: every page reports the total for the whole list, and no tool accepts a forged cursor. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { typical } from '../../support/combinations.ts';
import { worldOf } from '../../support/demo-world.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../../support/examples.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { cursorOf } from '../../support/read-answer.ts';

let harness: Harness;
let examples: Examples;
beforeAll(async () => {
  harness = await openHarness({ frozenClock: true });
  examples = examplesFor(worldOf(harness.demo));
});
afterAll(() => harness.close());

const Shown = /^Note: Showing (\d+) of (?:the )?(\d+) [\w ]+(?:, starting at row (\d+))?\.$/m;

/** Parses a page into its first line, the total, the number of rows shown and the position of the first row. */
function pageOf(text: string): { what: string; shown: number; of: number; from: number } {
  const [, shown, of, from = 1] = Shown.exec(text) ?? [];
  // A failed task's reason comes from its log, which only the page that lists the task reads.
  return {
    what: text.split('\n', 1)[0].replace(/(?<= ago)(?:: [^.]*| \(.*?\))(?=\.)/, ''),
    shown: Number(shown),
    of: Number(of),
    from: Number(from),
  };
}

it('every page of a list has the same total and starts after the previous one', async () => {
  const wrong: string[] = [];
  let followed = 0;
  for (const [name, tool] of coveredTools.filter(([, { paged }]) => paged)) {
    for (const args of typical(examplesOf(tool, examples))) {
      const first = await harness.call(name, { ...args, limit: 2 });
      const cursor = cursorOf(first.text);
      if (cursor === undefined) continue;
      followed += 1;
      const second = await harness.call(name, { ...args, limit: 1, cursor });
      const [one, two] = [pageOf(first.text), pageOf(second.text)];
      // The headline must be the same on every page, unless it says that its counts are per page.
      const same = two.what === one.what || /^On this page: | further /.test(two.what);
      if (!same || two.of !== one.of || one.shown !== 2 || two.from !== 3)
        wrong.push([name, JSON.stringify(args), ...[first, second].map(({ text }) => text.split('\n', 2).join(' '))].join('\n'));

      const forged = cursor.slice(0, 20) + (cursor[20] === 'A' ? 'B' : 'A') + cursor.slice(21);
      const refused = await harness.call(name, { ...args, cursor: forged });
      if (refused.errorKind !== 'bad-argument') wrong.push(`${name} took a cursor that was made up: ${refused.text}`);
    }
  }
  expect(wrong).toEqual([]);
  expect(followed).toBeGreaterThan(20);
});
