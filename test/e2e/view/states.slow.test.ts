import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { serveView } from '../../../src/server/serve-view.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, type HarnessOptions, openHarness } from '../../support/harness.ts';
import { barriers, launch, newPage, type Opened, open, PATIENCE_MS } from './browser.ts';

describe('view states', { timeout: PATIENCE_MS }, () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launch();
  });
  afterAll(() => browser.close());

  interface State {
    readonly options?: HarnessOptions;
    readonly prepare?: (harness: Harness) => void;
    readonly route?: string;
  }

  /** Opens a view in the given state and checks that the page has no errors or accessibility problems. */
  async function inState({ options, prepare, route = '' }: State, look: (opened: Opened) => Promise<void>): Promise<void> {
    const harness = await openHarness(options);
    prepare?.(harness);
    const view = await serveView(harness.runtime, 0);
    const opened = await open(browser, `${view.url}#${route}`);
    await look(opened);
    expect(await barriers(opened.page)).toEqual([]);
    expect(opened.faults).toEqual([]);
    await opened.page.close();
    await view.close();
    await harness.close();
  }

  test('healthy: reports no problems in the data that could be read, and has no red or amber', () => {
    // Ignores the findings of all checks.
    const ignore = healthChecks.map(({ id }) => ({ id, reason: 'test' }));
    const options = { nodes: 1, guests: 3, settings: { health: { ignore, thresholds: {} } } };
    return inState({ options }, async ({ page }) => {
      expect(await page.textContent('h1')).toBe('No problems found in what could be checked.');
      expect(await page.textContent('.unread summary')).toContain('storage nas-media');
      expect(await page.locator('.node-cells .swatch:not(.fresh)').count()).toBeGreaterThan(0);
      const paints = await page.evaluate<string>(`[...document.querySelectorAll('.columns *')].map(getComputedStyle)
        .flatMap(({ color, background, fill, boxShadow }) => [color, background, fill, boxShadow]).join()`);
      const isWarm = ([, red, , blue]: RegExpExecArray): boolean => Number(red) > Number(blue);
      expect([...paints.matchAll(/rgb\((\d+), (\d+), (\d+)\)/g)].filter(isWarm).map(([colour]) => colour)).toEqual([]);
    });
  });

  test('empty: shows "there are none" only if everything was visible', async () => {
    await inState({ options: { nodes: 1, guests: 0 }, route: 'guests' }, async ({ page }) => {
      expect(await page.textContent('h1')).toBe('Guests: there are none.');
    });
    await inState({ options: { role: 'noacl' }, route: 'guests' }, async ({ page }) => {
      expect(await page.textContent('h1')).toBe('Guests: none are visible.');
    });
  });

  test('hidden: shows the missing privileges and the commands that grant them', () =>
    inState({ options: { role: 'noacl' } }, async ({ page }) => {
      await page.click('.unread summary');
      expect(await page.textContent('.unread table')).toContain('needs VM.Audit on /vms');
      expect(await page.textContent('.unread table')).toContain('pveum acl modify');
      expect(await page.textContent('main')).not.toMatch(/none failed|there are none/);
    }));

  test('unreachable: an unresponsive node is hatched, not empty', () =>
    inState({ prepare: ({ demo }) => demo.faults.add('node-refuses') }, async ({ page }) => {
      expect(await page.textContent('h1')).toContain('pve2 is not responding');
      expect(await page.textContent('.unread summary')).toContain('pve2');
      expect(await page.locator('a.swatch.unseen').count()).toBeGreaterThan(2);
    }));

  test('error: shown once, with what to do next', () =>
    inState({ prepare: ({ demo }) => demo.faults.add('token-revoked') }, async ({ page }) => {
      expect(await page.textContent('h1')).toBe("The cluster can't be read.");
      expect((await page.textContent('main'))?.match(/Proxmox VE refused the token/g)).toHaveLength(2);
    }));

  test('loading: answers are shown as they arrive, and pending sections are hatched', async () => {
    const harness = await openHarness();
    const view = await serveView(harness.runtime, 0);
    const page = await newPage(browser);
    let release = (): void => undefined;
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route('**/call', async (route) => {
      if (route.request().postData()?.includes('check_capacity') === true) await held;
      await route.fallback();
    });
    await page.goto(view.url);
    await page.waitForSelector('h1:has-text("pve3 is offline")');
    await page.waitForSelector('[data-map] a');
    expect(await page.locator('.loading').count()).toBe(2);
    // A section that the user expanded stays open as more answers arrive.
    await page.click('summary:has-text("warnings")');
    release();
    await page.waitForSelector('.loading', { state: 'detached' });
    expect(await page.textContent('main')).toContain('2 of 3 online');
    expect(await page.isVisible('details.fold[open] li')).toBe(true);
    await page.close();
    await view.close();
    await harness.close();
  });

  test('unreachable later: the previous data stays visible, with its timestamp and the error', async () => {
    const harness = await openHarness();
    const view = await serveView(harness.runtime, 0);
    const { page } = await open(browser, view.url);
    await view.close();
    await page.click('nav a:has-text("Overview")');
    await page.waitForSelector('main:has-text("Showing the previous data.")');
    expect(await page.textContent('h1')).toContain('pve3 is offline');
    expect(await page.textContent('header')).toMatch(/\d\d:\d\d UTC/);
    await page.close();
    await harness.close();
  });

  test('untrusted names and notes are rendered as text, so nothing runs or loads', () => {
    const evil = '"><img src=https://evil.example/x onerror=alert(1)><script>alert(2)</script>&#x27;{{7*7}}';
    const prepare = ({ demo }: Harness): void => {
      for (const guest of worldOf(demo).guests.values()) {
        Object.assign(guest, { name: evil, tags: evil });
        Object.assign(guest.detail.config, { name: evil, description: evil });
      }
    };
    return inState({ prepare, route: 'guest/100' }, async ({ page }) => {
      expect(await page.textContent('h1')).toContain('<script>alert(2)</script>');
      for (const route of ['', 'guests', 'backups', 'find/alert']) {
        await page.evaluate(`location.hash = ${JSON.stringify(route)}`);
        await page.waitForTimeout(50);
        await page.waitForSelector('.loading', { state: 'detached' });
        expect(await page.locator('main img, main script').count()).toBe(0);
      }
    });
  });

  test('5,000 guests on 32 nodes: logs how long it takes', { timeout: 3 * PATIENCE_MS }, async () => {
    const harness = await openHarness({ nodes: 32, guests: 5_000, role: 'full' });
    const view = await serveView(harness.runtime, 0);
    for (const route of ['', 'backups', 'guests']) {
      const page = await newPage(browser);
      page.setDefaultTimeout(PATIENCE_MS);
      await page.addInitScript(`
        globalThis.longTasks = [];
        new PerformanceObserver((list) => longTasks.push(...list.getEntries().map(({ duration }) => Math.round(duration)))).observe({ type: 'longtask', buffered: true });
      `);
      const started = performance.now();
      await page.goto(`${view.url}#${route}`);
      await page.waitForSelector('h1');
      await page.waitForSelector('.loading', { state: 'detached' });
      const whole = Math.round(performance.now() - started);
      const paint = await page.evaluate('performance.getEntriesByName("first-contentful-paint")[0]?.startTime');
      const [tasks, elements] = [await page.evaluate('longTasks'), await page.evaluate('document.all.length')];
      process.stderr.write(
        `view #${route}: first paint ${Math.round(Number(paint))} ms, everything ${whole} ms, ${elements} elements, long tasks (ms): ${JSON.stringify(tasks)}\n`,
      );
      expect(await page.textContent('main')).toMatch(/of \d,\d{3} guests/);
      await page.close();
    }
    await view.close();
    await harness.close();
  });
});
