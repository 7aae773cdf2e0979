/** Holds the pages about backups to the answer of check_backup_coverage. */
import { expect } from 'vitest';
import type { Runtime } from '../../src/server/runtime.ts';
import { callForViewData } from '../../src/server/serve-view.ts';
import { groupBy } from '../../src/util/collections/group-by.ts';
import { answerOf, type Question, type Row, rows, texts } from '../../src/view/answers.ts';
import { drawCard } from '../../src/view/card.ts';
import { type Child, toText } from '../../src/view/tree.ts';
import { askAndDraw, LIVE_PAGE, lineOf, partNamed, visible } from './drawn.ts';

const WORDS = { yes: 'Yes', partly: 'Partly', no: 'No', unknown: "Can't tell" };
const VERDICT = /(?:Yes|Partly|No|Can't tell): /;

/** Draws a page with only the answers that its verdicts need. */
export function drawVerdicts(runtime: Runtime, route: string): Promise<Child> {
  const isNeeded = ({ tool }: Question) => ['check_backup_coverage', 'list_guests', 'get_guest'].includes(tool);
  return askAndDraw(route, async (question) =>
    isNeeded(question) ? (await callForViewData(runtime, question, {})).reply : undefined,
  );
}

/** Adds up labels such as `Yes: fresh 17` by their verdict. */
function countsOf(labels: readonly string[]) {
  const byVerdict = groupBy(labels, (label) => label.split(':')[0]);
  return new Map([...byVerdict].map(([words, group]) => [words, group.reduce((sum, label) => sum + countOf(label), 0)]));
}

const countOf = (label: string) => Number(/\d+$/.exec(label));
const labelsIn = (drawn: Child, tag: string) =>
  visible(drawn, tag)
    .map(toText)
    .filter((words) => words.search(VERDICT) === 0 && /\d$/.test(words));

/** Checks the counts of each page, and each guest's verdict and catches. Returns the tool's rows. */
export async function expectSameVerdicts(runtime: Runtime): Promise<readonly Row[]> {
  const ask = async (args: Row) =>
    answerOf((await callForViewData(runtime, { tool: 'check_backup_coverage', args }, {})).reply) ?? {};
  const answer = await ask({});
  const guests = rows(await ask({ fields: ['vmid', 'can_restore', 'issues', 'failure'] }), 'guests');
  const [overview, backups, list] = await Promise.all(['', 'backups', 'guests'].map((route) => drawVerdicts(runtime, route)));
  const card = drawCard(LIVE_PAGE, { card: 'backups', answer }, false);

  const wordsOf = (guest: Row) => WORDS[String(guest['can_restore'])];
  const counts = new Map([...groupBy(guests, wordsOf)].map(([words, { length }]) => [words, length]));
  const legend = labelsIn(overview, 'span');
  expect(guests.length).toBeGreaterThan(1);
  expect([legend, labelsIn(backups, 'tr'), labelsIn(card, 'span')].map(countsOf)).toEqual([counts, counts, counts]);
  expect(labelsIn(backups, 'tr').sort()).toEqual(legend.toSorted());
  expect(toText(visible(partNamed(overview, 'Backups'), 'h2'))).toBe(toText(visible(backups, 'h1')));

  const wordsInList = (guest: Row) =>
    visible(lineOf(list, Number(guest['vmid'])), 'span')
      .map(toText)
      .find((words) => VERDICT.test(words));
  expect([...groupBy(guests, wordsInList)].map(([words, { length }]) => `${words} ${length}`).sort()).toEqual(legend.toSorted());
  for (const guest of guests) {
    const vmid = Number(guest['vmid']);
    // A page reads more logs than the plain answer, and so may count more failed runs.
    const issues = texts(guest, 'issues').filter((issue) => !/runs? failed/.test(issue));
    expect(wordsInList(guest)).toContain(`${wordsOf(guest)}: `);
    for (const page of [backups, list]) expect(issues.filter((issue) => !toText(lineOf(page, vmid)).includes(issue))).toEqual([]);
  }
  return guests;
}
