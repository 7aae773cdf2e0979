import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { serveView, type ViewServer } from '../../../src/server/serve-view.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { dataOf, reportOf } from '../../support/reports.ts';
import { barriers, launch, open, overflows, PATIENCE_MS } from './browser.ts';

const CAUSE = 'PCIe link lost';

describe('"What happened" in a browser', { timeout: PATIENCE_MS }, () => {
  let harness: Harness;
  let view: ViewServer;
  let browser: Browser;

  beforeAll(async () => {
    [harness, browser] = await Promise.all([openHarness({ role: 'logs', crash: true }), launch()]);
    view = await serveView(harness.runtime, 0);
  });
  afterAll(async () => {
    await browser.close();
    await view.close();
    await harness.close();
  });

  const evidenceOn = (page: Page) => page.locator('.reboot samp', { hasText: CAUSE });

  test("the overview leads to a reboot's cause", async () => {
    const { page, faults } = await open(browser, view.url);
    await page.click('header a:has-text("What happened")');
    expect(await page.textContent('.reboot summary')).toContain(CAUSE);
    expect(await evidenceOn(page).isVisible()).toBe(false);
    await page.click('.reboot summary');
    expect(await evidenceOn(page).isVisible()).toBe(true);
    expect(faults).toEqual([]);
    await page.close();
  });

  test('the keyboard opens an incident', async () => {
    const { page } = await open(browser, `${view.url}#incidents`);
    const isOnReboot = async () => (await page.locator('.reboot summary:focus').count()) > 0;
    for (let presses = 0; presses < 20 && !(await isOnReboot()); presses += 1) await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await evidenceOn(page).isVisible()).toBe(true);
    await page.close();
  });

  test('on a phone, a tap on a mark opens its incident, and all of them fit', async () => {
    const { page } = await open(browser, `${view.url}#incidents`, { hasTouch: true, viewport: { width: 360, height: 800 } });
    await page.tap(`[data-opens="${await page.getAttribute('.reboot', 'id')}"] path`);
    expect(await evidenceOn(page).isVisible()).toBe(true);
    await page.evaluate('for (const part of document.querySelectorAll("details")) part.open = true');
    expect(await overflows(page)).toBe(false);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      expect(await barriers(page), colorScheme).toEqual([]);
    }
    await page.close();
  });

  test("the page and a saved report have the reader's time", async () => {
    const { page, faults } = await open(browser, `${view.url}#incidents`, { timezoneId: 'Pacific/Auckland' });
    const local = /^1 December 2026, 01:\d\d UTC\+13$/;
    expect(await page.textContent('header time')).toMatch(local);
    expect(await page.textContent('main')).not.toMatch(/\d\d:\d\dZ/);
    await page.goto('about:blank');
    await page.setContent(reportOf(await dataOf({ nodes: 1, guests: 1 })).html);
    expect(await page.textContent('header time')).toMatch(local);
    expect(faults).toEqual([]);
    await page.close();
  });
});
