/** What the user has opened survives Refresh, a reload and a copied link. */
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { serveView, type ViewServer } from '../../../src/server/serve-view.ts';
import { columns } from '../../support/drawn.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { launch, loaded, open, PATIENCE_MS } from './browser.ts';

describe('open sections', { timeout: PATIENCE_MS }, () => {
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

  const openIncidents = (page: Page) => page.locator('.incident[open] > summary b').allTextContents();
  const settle = (page: Page) => page.waitForSelector('.loading', { state: 'detached' });
  const hour = (count: number) => new Date(Date.UTC(2026, 10, 29, count)).toISOString();

  /** Makes the timeline's answer a week with these incidents, oldest first. */
  async function answerWith(page: Page, titles: readonly string[]): Promise<void> {
    const incidents = titles.map((title, index) => ({
      id: index + 1,
      title,
      node: 'pve1',
      severity: 'error',
      time: hour(index),
      occurrences: [hour(index)],
    }));
    const answer = {
      period: { title: `${titles.length} incidents`, from: hour(-100), to: hour(68) },
      incidents: columns(...incidents),
    };
    await page.route('**/call', (route) => route.fulfill({ json: { answer } }));
    // Unlike a click, this leaves the focus where it is, as a late answer does.
    await page.dispatchEvent('[data-again]', 'click');
    await loaded(page, answer.period.title);
  }

  test('an incident stays open, and keeps the focus, when a newer one comes', async () => {
    const { page, faults } = await open(browser, `${view.url}#incidents`);
    await answerWith(page, ['Disk failed', 'Backup failed']);
    await page.click('.incident summary:has-text("Backup failed")');
    await answerWith(page, ['Disk failed', 'Backup failed', 'Start failed']);
    expect(await openIncidents(page)).toEqual(['Backup failed']);
    expect(await page.textContent(':focus b')).toBe('Backup failed');
    expect(faults).toEqual([]);
    await page.close();
  });

  test("an incident stays open in another period, and a period that doesn't list it says so", async () => {
    const { page } = await open(browser, `${view.url}#guest/x`);
    const incident = (title: string, ...hours: readonly number[]) => {
      const occurrences = hours.map(hour);
      return { title, node: 'pve1', time: occurrences[0], until: occurrences.at(-1), times: hours.length, occurrences };
    };
    // A week joins the repeats of one fault, and dates the other more coarsely.
    const incidentsSince = {
      '7d': [incident('Backup failed', -48, 20), incident('A gap', 18), incident('Start failed', -30)],
      '24h': [incident('Backup failed', 20), incident('A gap', 19), incident('Start failed', 22)],
    };
    await page.route('**/call', (route) => {
      const { since } = route.request().postDataJSON().args;
      const period = { title: since, from: hour(-140), to: hour(28) };
      return route.fulfill({ json: { answer: { period, incidents: columns(...incidentsSince[since]) } } });
    });
    await page.click('nav a:text("What happened")');
    await loaded(page, '7d');
    for (const summary of await page.locator('.incident summary').all()) await summary.click();
    await page.click('a:text-is("Day")');
    await loaded(page, '24h');
    expect(await openIncidents(page)).toEqual(['Backup failed', 'A gap']);
    expect(await page.textContent('.not-in-period')).toMatch(/^[^:]*: Start failed\.$/);
    await page.close();
  });

  test('a reload and a copied link show the open incident, and closing it cleans the address', async () => {
    const { page } = await open(browser, `${view.url}#incidents`, { viewport: { width: 360, height: 400 } });
    await page.locator('.incident:visible > summary').last().click();
    const titles = await openIncidents(page);
    await page.waitForURL(/open=/);
    const copy = await open(browser, page.url(), { viewport: { width: 360, height: 400 } });
    await page.reload();
    await page.waitForSelector('.incident');
    const pasted = await open(browser, `${view.url}#find/none`, { viewport: { width: 360, height: 400 } });
    await pasted.page.goto(page.url());
    await pasted.page.waitForSelector('.incident');
    for (const each of [page, copy.page, pasted.page]) {
      expect(await openIncidents(each)).toEqual(titles);
      expect((await each.locator('.incident[open] > summary').boundingBox())?.y).toBeLessThan(400);
    }
    await page.click('.incident[open] > summary');
    await page.waitForURL(/#incidents$/);
    await Promise.all([page.close(), copy.page.close(), pasted.page.close()]);
  });

  test("a click on an item's evidence opens it, and the Overview comes back as it was left", async () => {
    const { page, faults } = await open(browser, view.url);
    const item = page.locator('.problems > li').nth(1);
    const evidence = await item.locator('.objects small').first().boundingBox();
    await page.mouse.click((evidence?.x ?? 0) + 5, (evidence?.y ?? 0) + 5);
    await page.click('.part > summary:has(> span:text-is("Nodes"))');
    const state = () =>
      Promise.all([
        item.locator('.problem-details').isVisible(),
        page.locator('.problems [open]').count(),
        page.locator('.part:not([open]) > summary > span').allTextContents(),
      ]);
    expect(await state()).toEqual([true, 1, ['Nodes']]);

    await page.click('nav a:text("Guests")');
    await loaded(page, 'guests are running');
    expect(new URL(page.url()).hash).toBe('#guests');
    await page.goBack();
    await page.waitForSelector('.problems');
    await settle(page);
    expect(await state()).toEqual([true, 1, ['Nodes']]);

    await page.reload();
    await page.waitForSelector('.problems');
    await settle(page);
    expect(await state()).toEqual([true, 1, ['Nodes']]);
    expect(faults).toEqual([]);
    await page.close();
  });

  test.each([
    [1200, false],
    [360, true],
  ])('at %i px, each mark of a crowded week opens its own incident', async (width, hasTouch) => {
    const { page } = await open(browser, `${view.url}#incidents`, { hasTouch, viewport: { width, height: 900 } });
    await answerWith(
      page,
      ['A', 'B', 'C', 'D', 'E', 'F', 'G', 'H', 'I', 'J', 'K', 'L', 'M', 'N'].map((name) => `Disk ${name}`),
    );
    for (const mark of await page.locator('[data-opens]').all()) {
      await mark.locator('path').click({ timeout: 10_000 });
      expect(await page.locator(`#${await mark.getAttribute('data-opens')}[open]`).count()).toBe(1);
    }
    expect(await openIncidents(page)).toHaveLength(14);
    await page.close();
  });
});
