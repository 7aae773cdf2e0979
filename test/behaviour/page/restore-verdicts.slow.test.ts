/** Every page gives a guest the verdict of check_backup_coverage, at any hour. */
import { expect, onTestFinished, test } from 'vitest';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { answerOf } from '../../../src/view/answers.ts';
import { drawCard } from '../../../src/view/card.ts';
import { toText } from '../../../src/view/tree.ts';
import { daysIn, LIVE_PAGE, lineOf, partNamed, visible } from '../../support/drawn.ts';
import { drawVerdicts, expectSameVerdicts } from '../../support/drawn-verdicts.ts';
import { type HarnessOptions, openHarness } from '../../support/harness.ts';

async function runtimeOf(options: HarnessOptions) {
  const harness = await openHarness({ backupServer: {}, frozenClock: true, ...options });
  onTestFinished(() => harness.close());
  return harness.runtime;
}

/** What Overview, Guests, the guest's own page and its card say about one guest's backups. */
async function wordsAbout(runtime, vmid: number): Promise<readonly string[]> {
  const { reply } = await callForViewData(runtime, { tool: 'check_backup_coverage', args: { vmid } }, {});
  const overview = partNamed(await drawVerdicts(runtime, ''), 'Backups');
  const foldedOrNot = [overview, ...visible(overview, 'details').map(({ children }) => children)];
  return [
    lineOf(foldedOrNot, vmid),
    lineOf(await drawVerdicts(runtime, 'guests'), vmid),
    partNamed(await drawVerdicts(runtime, `guest/${vmid}`), 'Backups'),
    drawCard(LIVE_PAGE, { card: 'backups', answer: answerOf(reply) ?? {} }, false),
  ].map(toText);
}

test.each([7, 21])('at %i:00, a guest whose remaining backups may be damaged is in doubt on every page', async (hour) => {
  const runtime = await runtimeOf({ company: true, now: Date.UTC(2026, 10, 30, hour) });
  await expectSameVerdicts(runtime);
  for (const words of await wordsAbout(runtime, 102)) expect(words).toMatch(/Can't tell: [a-z, ]+ in doubt.*share damaged data/);
  const days = daysIn(lineOf(await drawVerdicts(runtime, 'backups'), 102));
  expect(days.at(-2)?.classes).toContain('doubted');
});

test('with every fault, the pages count alike, and a guest with two problems shows both', async () => {
  const runtime = await runtimeOf({ role: 'logs' });
  await expectSameVerdicts(runtime);
  for (const words of await wordsAbout(runtime, 101))
    expect([/Partly: /.test(words), /lack virtio0/.test(words), /failed verification/.test(words)]).toEqual([true, true, true]);
});
