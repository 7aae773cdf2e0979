/** The dashboard on a phone: 360 px, a finger, and a font that is wider than most. */
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { serveView, type ViewServer } from '../../../src/server/serve-view.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { barriers, launch, open, overflows, PATIENCE_MS } from './browser.ts';

const WIDTH = 360;

describe('on a phone', { timeout: PATIENCE_MS }, () => {
  let harness: Harness;
  let view: ViewServer;
  let browser: Browser;

  beforeAll(async () => {
    [harness, browser] = await Promise.all([openHarness({ company: true, backupServer: {} }), launch()]);
    view = await serveView(harness.runtime, 0);
  });
  afterAll(async () => {
    await browser.close();
    await view.close();
    await harness.close();
  });

  async function openOnPhone(route: string): Promise<Page> {
    const options = { hasTouch: true, isMobile: true, viewport: { width: WIDTH, height: 800 } };
    const { page, faults } = await open(browser, `${view.url}#${route}`, options);
    await page.evaluate(`document.documentElement.style.setProperty('--font-sans', '"DejaVu Sans", Verdana, monospace')`);
    onTestFinished(async () => {
      expect(faults).toEqual([]);
      await page.close();
    });
    return page;
  }

  /** Taps as a finger does, without Playwright's search for a point at which the element would get the event. */
  async function tapOn(target: Locator, share = 0.5): Promise<void> {
    await target.scrollIntoViewIfNeeded();
    const { x = 0, y = 0, width = 0, height = 0 } = (await target.boundingBox()) ?? {};
    await target.page().touchscreen.tap(x + width * share, y + height / 2);
  }

  const generated = (target: Locator, pseudo: string) =>
    target.evaluate((element, name) => Reflect.get(globalThis, 'getComputedStyle')(element, name).content, pseudo);
  const cutTexts = (targets: Locator) =>
    targets.evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent));

  test("a tap on a day shows that very day, whatever its mark or its neighbour's", async () => {
    const page = await openOnPhone('backups');
    const days = await page.locator('.day-strip:has(.failed, .damaged) i:nth-last-child(-n + 3)').all();
    expect(days).toHaveLength(6);
    for (const day of days) {
      await tapOn(day);
      expect(await page.getAttribute(':focus', 'aria-label')).toBe(await day.getAttribute('aria-label'));
      expect(await generated(day, '::after')).toContain(await day.getAttribute('aria-label'));
    }
    expect([await cutTexts(page.locator('.calendar th, .group td')), await overflows(page)]).toEqual([[], false]);
    expect(await barriers(page)).toEqual([]);
  });

  test("a chart's readout is whole, wherever the finger is", async () => {
    const page = await openOnPhone('metrics/node/pve1/month');
    const plot = page.locator('.plot[aria-label^="Memory"]');
    for (const share of [0.01, 0.5, 0.99]) {
      await tapOn(plot, share);
      const readout = plot.getByText(String(await plot.getAttribute('aria-valuetext')));
      const { x = -1, width = 0 } = (await readout.boundingBox()) ?? {};
      expect([x >= 0, x + width <= WIDTH], `at ${share}`).toEqual([true, true]);
    }
    expect(await barriers(page)).toEqual([]);
  });

  test('the list of guests has whole names, and labels the lines that have no heading', async () => {
    const page = await openOnPhone('addresses');
    expect([await cutTexts(page.locator('th')), await overflows(page)]).toEqual([[], false]);
    const lines = await page.locator('.guest-list tr:has(th)').first().locator('.own-line').all();
    const labels = await Promise.all(lines.map((line) => generated(line, '::before')));
    expect(labels).toEqual(['"Can I restore it?"', '"Addresses"', '"OS"']);
    expect(await barriers(page)).toEqual([]);
  });

  test('the overview cuts no name, and keeps the words of the columns that it has no room for', async () => {
    const page = await openOnPhone('');
    expect([await cutTexts(page.locator('.node-cells a')), await overflows(page)]).toEqual([[], false]);
    const node = page.locator('tr:has(a[href="#metrics/node/pve1"])');
    expect(await generated(node.locator('th'), '::after')).toContain(await node.locator('.from-medium').textContent());
  });

  test('a guest in no job and one whose backups are unconfirmed have different swatches', async () => {
    const page = await openOnPhone('guest/x');
    const looks = await page.evaluate(`['no-job', 'unseen'].map((kind) => {
      const swatch = document.body.appendChild(Object.assign(document.createElement('i'), { className: 'swatch ' + kind }));
      const { background, border } = getComputedStyle(swatch);
      return background + border;
    })`);
    expect(new Set(Array.of(looks).flat()).size).toBe(2);
  });
});
