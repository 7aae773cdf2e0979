import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { makeReport } from '../../../src/report/make-report.ts';
import { serveView, type ViewServer } from '../../../src/server/serve-view.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { dataOf } from '../../support/reports.ts';
import { barriers, launch, loaded, open, overflows, PATIENCE_MS } from './browser.ts';

const PHONE = { viewport: { width: 360, height: 700 }, hasTouch: true };

describe('finding the way to one guest', { timeout: PATIENCE_MS }, () => {
  let harness: Harness;
  let view: ViewServer;
  let browser: Browser;

  beforeAll(async () => {
    [harness, browser] = await Promise.all([openHarness({ backupServer: {} }), launch()]);
    view = await serveView(harness.runtime, 0);
  });
  afterAll(async () => {
    await browser.close();
    await view.close();
    await harness.close();
  });

  async function visit(route: string, options?: BrowserContextOptions): Promise<Page> {
    const { page, faults } = await open(browser, `${view.url}#${route}`, options);
    onTestFinished(async () => {
      await page.close();
      expect(faults).toEqual([]);
    });
    return page;
  }

  const expectListed = (page: Page, vmids: readonly number[]) =>
    expect
      .poll(async () => (await page.locator('.guest-list th > a > small:first-child').allTextContents()).map(Number), {
        timeout: 30_000,
      })
      .toEqual(vmids);
  const scrolled = (page: Page) => page.evaluate<number>('scrollY');

  test('the guests are filtered and sorted by keyboard on a phone, and the address keeps the choice', async () => {
    const page = await visit('guests', PHONE);
    const asked: string[] = [];
    page.on('request', (request) => request.method() === 'POST' && asked.push(request.postDataJSON().tool));
    await page.focus('[name=name]');
    await page.keyboard.type('web');
    await page.keyboard.press('Enter');
    await expectListed(page, [100, 120]);
    await page.keyboard.type('-');
    await expectListed(page, [100]);
    for (const _ of 'web-') await page.keyboard.press('Backspace');
    for (const keys of ['pve2', 'running', 'Critical', 'Name']) {
      await page.keyboard.press('Tab');
      await page.keyboard.type(keys);
    }
    await expectListed(page, [122, 220]);
    expect(new URL(page.url()).hash).toBe('#guests?node=pve2&state=running&findings=critical&sort=name');
    expect(asked).not.toContain('check_health');
    expect([await overflows(page), await barriers(page)]).toEqual([false, []]);

    await page.reload();
    await expectListed(page, [122, 220]);
    expect(await page.inputValue('[name=findings]')).toBe('critical');
    expect(await page.textContent('nav [aria-current=page]')).toBe('Guests');
  });

  test('a filter from the address stays text, and one that names no node says so', async () => {
    const odd = '"><b id=odd>a/b?c&d';
    const page = await visit(`guests?${new URLSearchParams({ name: odd, node: odd })}`);
    expect([await page.inputValue('[name=name]'), await page.inputValue('[name=node]')]).toEqual([odd, odd]);
    expect(await page.locator('#odd').count()).toBe(0);
    expect(await page.textContent('.guest-list .error')).toMatch(/^node: .* is not a node name[^\n]*$/);
  });

  test('Back and Forward return to the place, with the focus, the filter and the opened sections', async () => {
    const page = await visit('guests', PHONE);
    await page.selectOption('[name=sort]', 'name');
    await page.click('.unread summary');
    await page.focus('a[href="#guest/205"]');
    const top = await scrolled(page);
    await page.keyboard.press('Enter');
    await loaded(page, 'samba');
    expect([top > 500, await scrolled(page), await page.locator('.unread[open]').count()]).toEqual([true, 0, 0]);
    await page.locator('.problems summary').last().press('Enter');
    const [topOfGuest, opened] = [await scrolled(page), await page.textContent(':focus')];

    await page.goBack();
    await loaded(page, 'guests are running');
    expect([await scrolled(page), await page.getAttribute(':focus', 'href')]).toEqual([top, '#guest/205']);
    expect([await page.inputValue('[name=sort]'), await page.locator('.unread[open]').count()]).toEqual(['name', 1]);

    await page.goForward();
    await loaded(page, 'samba');
    expect([await scrolled(page), await page.textContent('.problems [open] > :focus')]).toEqual([topOfGuest, opened]);
  });

  test('Back returns to the place of each visit, if a view was opened twice', async () => {
    const page = await visit('guests', PHONE);
    const link = page.locator('.guest-list a[href="#guest/221"]').first();
    await link.click({ trial: true });
    const top = await scrolled(page);
    await link.click();
    await page.click('nav a[href="#guests"]');
    await page.goBack();
    await page.goBack();
    await expect.poll(() => page.evaluate('document.activeElement.hash'), { timeout: 30_000 }).toBe('#guest/221');
    expect([top > 0, await scrolled(page)]).toEqual([true, top]);
  });

  test('choosing another period keeps the place, the focus and the opened sections', async () => {
    const page = await visit('guest/101', PHONE);
    await page.locator('.problems summary').first().press('Enter');
    await page.focus('a:text-is("Day")');
    const top = await scrolled(page);
    await page.keyboard.press('Enter');
    await page.waitForSelector('[aria-current]:text-is("Day")');
    await loaded(page, 'db-primary');
    expect([top > 500, await scrolled(page), await page.textContent(':focus')]).toEqual([true, top, 'Day']);
    expect(await page.locator('.problems [open]').count()).toBe(1);
  });

  test.each([
    ['vm-112-disk-0', 112],
    ['192.0.2.20', 200],
  ])('the search finds %s', async (query, vmid) => {
    const page = await visit('find/web');
    expect(await page.isVisible('a[href="#find/web/deep"]')).toBe(true);
    await page.fill('nav input', query);
    await page.keyboard.press('Enter');
    await loaded(page, `found for ${query}`);
    expect(await page.getAttribute('main th a', 'href')).toBe(`#guest/${vmid}`);
  });

  /** The words that are drawn beside the day that matches the selector. */
  const wordsAt = (page: Page, selector: string) =>
    page.evaluate<string>(`getComputedStyle(document.querySelector('.day-strip ${selector}'), '::after').content`);

  test('a day tells its date and what happened, on pointing and by keyboard, in the saved report too', async () => {
    const report = await browser.newPage();
    onTestFinished(() => report.close());
    await report.setContent(makeReport(await dataOf({}), { name: '', version: '1' }).html);
    for (const page of [await visit('backups'), report]) {
      const daysOf = (line: number) => page.locator('.by-guest tr:has(th)').nth(line).locator('[role=img]');
      await daysOf(0).first().hover();
      expect(await wordsAt(page, ':hover')).toMatch(/^"202 legacy, 17 Nov: \w/);
      await page.focus('.by-guest [tabindex="0"]');
      expect(await wordsAt(page, ':focus')).toMatch(/^"202 legacy, 30 Nov: \w.*; \w/);
      await page.keyboard.press('ArrowLeft');
      await page.keyboard.press('ArrowDown');
      const secondGuest = await page.locator('.by-guest th').nth(1).textContent();
      expect(await wordsAt(page, ':focus')).toContain(`"${secondGuest}, 29 Nov: `);
      expect([await daysOf(1).nth(12).getAttribute('tabindex'), await page.locator('.by-guest [tabindex="0"]').count()]).toEqual([
        '0',
        1,
      ]);
    }
  });

  test("a guest's page fits a phone, and its days have a legend and answer a finger", async () => {
    const page = await visit('guest/101', PHONE);
    await page.locator('.guest-days [role=img]').first().tap();
    expect(await wordsAt(page, ':focus')).toMatch(/^"101 db-primary\S*, 17 Nov: backed up/);
    expect(await page.textContent('.guest-days + .legend')).toContain('failed verification');
    const disks = await page.locator('table:has-text("virtio0"):has-text("Size")').boundingBox();
    expect([await overflows(page), disks?.width]).toEqual([false, 328]);
  });

  test('only the button that was pressed last says "Copied"', async () => {
    const page = await visit('', { permissions: ['clipboard-write'] });
    await page.locator('.problems summary').first().press('Enter');
    const buttons = page.locator('[data-copy]:visible');
    for (const index of [0, 1]) {
      await buttons.nth(index).click();
      await buttons.nth(index).getByText('Copied').waitFor();
    }
    expect((await buttons.allTextContents()).slice(0, 2)).toEqual(['Copy', 'Copied']);
  });
});
