import axe from 'axe-core';
import type { Browser, BrowserContextOptions, Frame, Page } from 'playwright-core';
import { launch, newPage } from '../../../dev/test/offline-browser.mjs';

export { launch, newPage };

/** A generous timeout, because a browser can be slow on a busy machine. */
export const PATIENCE_MS = 120_000;

export interface Opened {
  readonly page: Page;
  /** Errors, warnings, dialogs and cross-origin requests. Tests expect this to be empty. */
  readonly faults: readonly string[];
}

/** Opens a URL and waits until all answers have been drawn. */
export async function open(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Opened> {
  const page = await newPage(browser, { viewport: { width: 1200, height: 900 }, ...options });
  page.setDefaultTimeout(PATIENCE_MS / 2);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(String(error)));
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') faults.push(message.text());
  });
  page.on('request', (request) => {
    if (new URL(request.url()).origin !== new URL(url).origin) faults.push(`asked for ${request.url()}`);
  });
  page.on('dialog', (dialog) => {
    faults.push(`dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  await page.goto(url);
  await page.waitForSelector('h1');
  await page.waitForSelector('.loading', { state: 'detached' });
  return { page, faults };
}

/** Waits until the view with this title has all its answers. */
export async function loaded(page: Page | Frame, title: string): Promise<void> {
  await page.waitForSelector(`h1:has-text("${title}")`);
  await page.waitForSelector('.loading', { state: 'detached' });
}

/** Runs axe and returns the accessibility violations, each with its rule and HTML element. */
export async function barriers(page: Page | Frame): Promise<readonly string[]> {
  // The page's Content Security Policy blocks injected scripts, but not `page.evaluate`.
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => Reflect.get(globalThis, 'axe').run());
  return violations.flatMap((found: { id: string; nodes: { html: string }[] }) =>
    found.nodes.map(({ html }) => `${found.id}: ${html.slice(0, 200)}`),
  );
}

/** Whether the page overflows horizontally. */
export function overflows(page: Page | Frame): Promise<boolean> {
  return page.evaluate(() => {
    const { scrollWidth, clientWidth } = Reflect.get(globalThis, 'document').documentElement;
    return scrollWidth > clientWidth;
  });
}
