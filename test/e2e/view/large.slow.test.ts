import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { serveView } from '../../../src/server/serve-view.ts';
import { worldOf } from '../../support/demo-world.ts';
import { openHarness } from '../../support/harness.ts';
import { barriers, launch, loaded, open, overflows, PATIENCE_MS } from './browser.ts';

describe('the layouts of large clusters', { timeout: 2 * PATIENCE_MS }, () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launch();
  });
  afterAll(() => browser.close());

  async function visit(guests: number, route: string) {
    const harness = await openHarness({ nodes: 4, guests });
    const view = await serveView(harness.runtime, 0);
    const { page, faults } = await open(browser, `${view.url}#${route}`);
    onTestFinished(() => page.close().then(view.close).then(harness.close));
    async function expectUsable(): Promise<void> {
      for (const width of [1200, 360]) {
        await page.setViewportSize({ width, height: 900 });
        expect(await overflows(page), `${width} px`).toBe(false);
      }
      expect([...(await barriers(page)), ...faults]).toEqual([]);
    }
    return { page, expectUsable, guests: [...worldOf(harness.demo).guests.values()] };
  }

  test('above 60 guests, backups are shown by node, and a node leads to its guests', async () => {
    const { page, expectUsable } = await visit(90, '');
    expect([await page.locator('.node-block').count(), await page.locator('.node-cells').count()]).toEqual([4, 0]);
    await expectUsable();
    await page.click('nav a:text("Backups")');
    await loaded(page, 'be restored');
    expect(await page.locator('.by-guest th').count()).toBeLessThan(60);
    await page.focus('.by-node [tabindex="0"]');
    expect(await page.getAttribute(':focus', 'aria-label')).toMatch(
      /^pve\d, 30 Nov: no fresh backup found for \d+ of \d+ guests$/,
    );
    const figures = async (selector: string) => (await page.locator(selector).allTextContents()).sort();
    expect(await figures('.by-node tr:has(th) .number')).toEqual(await figures('.node-block b'));
    await expectUsable();
    await page.click('.node-block[href="#backups/pve2"]');
    await loaded(page, 'be restored');
    const total = /(\d+) guests/.exec((await page.textContent('h1')) ?? '')?.[1];
    expect(await page.locator('.by-guest th').count()).toBe(Number(total));
  });

  test('above 300 guests, the list is cut, and the server finds a guest that was left out', async () => {
    const { page, expectUsable, guests } = await visit(340, 'guests');
    const listed = async () => (await page.locator('.guest-list th > a > small:first-child').allTextContents()).map(Number);
    const first = await listed();
    expect([first.length, await page.inputValue('[name=sort]')]).toEqual([300, 'findings']);
    expect(await page.textContent('.guest-list [role=status]')).toContain(`300 of ${guests.length}`);
    await expectUsable();

    const leftOut = guests.findLast(({ vmid }) => !first.includes(vmid))?.vmid;
    const request = page.waitForRequest('**/call');
    await page.fill('[name=name]', String(leftOut));
    expect((await request).postDataJSON()).toMatchObject({ tool: 'list_guests', args: { query: String(leftOut) } });
    await expect.poll(listed, { timeout: 30_000 }).toEqual([leftOut]);

    await page.click('nav a:text("Metrics")');
    await loaded(page, 'Metrics for');
    expect([await page.locator('.choices a').count(), await page.isVisible('main a[href="#guests"]')]).toEqual([300, true]);
    await expectUsable();
  });
});
