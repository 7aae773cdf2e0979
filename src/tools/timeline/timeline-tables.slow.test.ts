import { expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';

test('the pages of structured output hold every event and every incident once', async () => {
  const harness = await openHarness({ guests: 12, coarseHistory: true, frozenClock: true });
  async function pagesOf(args: object, maxChars: number) {
    const { text } = await harness.call('get_incident_timeline', { since: '2d', ...args }, { form: 'structured', maxChars });
    const page: { events: object[]; incidents?: object[]; cursor?: string } = JSON.parse(text);
    const rest: (typeof page)[] = page.cursor === undefined ? [] : await pagesOf({ ...args, cursor: page.cursor }, maxChars);
    return [page, ...rest];
  }
  // With only the errors, the events end before the incidents do.
  for (const args of [{}, { severity: 'error' }]) {
    const [[whole], pages] = [await pagesOf(args, 200_000), await pagesOf(args, 3_500)];
    expect(pages[0]?.incidents?.length).toBeLessThan(whole?.incidents?.length ?? 0);
    expect(pages.flatMap(({ incidents = [] }) => incidents)).toEqual(whole?.incidents);
    expect(pages.flatMap(({ events }) => events)).toEqual(whole?.events);
  }
  await harness.close();
});
