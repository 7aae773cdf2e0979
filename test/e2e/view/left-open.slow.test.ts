import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { serveView } from '../../../src/server/serve-view.ts';
import { openHarness } from '../../support/harness.ts';
import { barriers, launch, newPage, overflows, PATIENCE_MS } from './browser.ts';

describe('a page that is left open', { timeout: PATIENCE_MS }, () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launch();
  });
  afterAll(() => browser.close());

  async function settle(page: Page): Promise<void> {
    await page.waitForSelector('.loading', { state: 'detached' });
    await page.waitForSelector('[role=status]:has-text("Refreshing")', { state: 'detached' });
  }

  /** Opens the overview. `pass` moves the clocks of the browser and the cluster on, as when a laptop sleeps. */
  async function openOverview() {
    const harness = await openHarness({ guests: 6 });
    const view = await serveView(harness.runtime, 0);
    const page = await newPage(browser);
    onTestFinished(() => page.close().then(view.close).then(harness.close));
    const asked: string[] = [];
    page.on('request', (request) => request.method() === 'POST' && asked.push(request.postDataJSON().tool));
    await page.clock.install();
    await page.goto(view.url);
    await settle(page);
    async function pass(minutes: number): Promise<void> {
      if (!('clock' in harness.demo)) throw new Error('the cluster has no simulated clock');
      await harness.demo.clock.sleep(minutes * 60_000);
      await page.clock.fastForward(minutes * 60_000);
    }
    async function go(tab: string): Promise<void> {
      await page.click(`nav a:text("${tab}")`);
      await page.waitForSelector(`nav [aria-current]:text("${tab}")`);
      await settle(page);
    }
    return { page, view, faults: harness.demo.faults, asked, pass, go };
  }

  const isOutdated = (page: Page) => page.isVisible('.outdated');

  test('gives up on a server that hangs, and says so', async () => {
    const { page } = await openOverview();
    await page.route('**/call', () => undefined);
    await page.click('[data-again]');
    expect(await page.textContent('[role=status]')).toContain('Refreshing');
    await page.clock.fastForward('02:00');
    await expect.poll(() => page.textContent('[role=status]'), { timeout: 20_000 }).toContain("doesn't respond");
    expect(await isOutdated(page)).toBe(true);
  });

  test('shows an outage and its end, and asks nothing by itself', async () => {
    const { page, faults, asked, pass, go } = await openOverview();
    const usualTitle = await page.textContent('h1');
    await go('Guests');
    asked.length = 0;
    await go('Overview');
    expect(asked).toEqual([]);

    const recover = faults.add('node-refuses');
    await pass(9);
    expect([await page.textContent('.age'), await isOutdated(page)]).toEqual([expect.stringContaining('9 min'), false]);
    await pass(12);
    expect([await page.textContent('.age'), await isOutdated(page)]).toEqual([expect.stringContaining('21 min'), true]);
    expect(await page.title()).toMatch(/^Out of date/);
    expect(await page.textContent('[role=status]')).toBe('');
    expect(asked).toEqual([]);

    await go('Guests');
    await page.goBack();
    await page.waitForSelector('h1:has-text("pve2 is not responding")');
    await settle(page);
    expect(await isOutdated(page)).toBe(false);
    expect(asked.filter((tool) => tool === 'check_health')).toHaveLength(1);

    recover();
    await pass(2);
    await page.focus('[data-again]');
    await page.keyboard.press('Enter');
    await settle(page);
    expect(await page.textContent('h1')).toBe(usualTitle);
    expect(await page.textContent(':focus')).toBe('Refresh');

    // The server keeps costly responses, such as SMART's, for longer.
    await pass(2);
    await page.keyboard.press('Enter');
    await settle(page);
    expect(await page.textContent('header')).toContain('Read earlier:');
  });

  test('says that a refresh failed until one works, and is accessible meanwhile', async () => {
    const { page, faults, pass, go } = await openOverview();
    const usualTitle = await page.textContent('h1');
    const recover = faults.add('token-revoked');
    await pass(2);
    await go('Overview');
    expect(await page.textContent('[role=status]')).toContain("Couldn't refresh");
    expect([await page.textContent('h1'), await page.textContent('.age')]).toEqual([
      usualTitle,
      expect.stringContaining('2 min'),
    ]);
    expect(await isOutdated(page)).toBe(true);
    await page.click('.read-state summary');
    await page.clock.runFor(2_000);
    expect(await page.isVisible('.read-state .error')).toBe(true);
    await page.setViewportSize({ width: 360, height: 900 });
    expect(await overflows(page)).toBe(false);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await barriers(page), colorScheme).toEqual([]);
    }

    recover();
    await pass(2);
    await go('Backups');
    await go('Overview');
    expect([await page.textContent('[role=status]'), await isOutdated(page)]).toEqual(['', false]);
  });

  test("Refresh renews the overview's time", async () => {
    const { page, pass } = await openOverview();
    const shownTime = async () => Date.parse((await page.getAttribute('header time', 'datetime')) ?? '');
    const before = await shownTime();
    await pass(5);
    await page.click('[data-again]');
    await settle(page);
    expect((await shownTime()) - before).toBeGreaterThanOrEqual(5 * 60_000);
  });

  test("a view that couldn't be loaded has no age", async () => {
    const { page, view, pass, go } = await openOverview();
    await view.close();
    // The health check, which Backups shares with the Overview, is then due for a refresh.
    await pass(2);
    for (const tab of ['What happened', 'Backups']) {
      await go(tab);
      expect([await page.textContent('h1'), await page.textContent('.read-state')]).toEqual([
        expect.stringContaining("Couldn't load"),
        'Refresh',
      ]);
    }
  });

  test('marks a view that it can no longer read from its server', async () => {
    const { page, view, pass, go } = await openOverview();
    await go('Guests');
    await view.close();
    await pass(2);
    await go('Overview');
    expect(await page.textContent('[role=status]')).toContain('Run the view command again');
    expect(await isOutdated(page)).toBe(true);
  });
});
