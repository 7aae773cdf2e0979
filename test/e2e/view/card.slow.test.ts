import type { Client } from '@modelcontextprotocol/client';
import { type DemoCluster, startDemoCluster } from 'fake-proxmox/start-demo-cluster.ts';
import type { Browser, Frame } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { demoClusterSettings } from '../../../src/cli/demo-settings.ts';
import { type Harness, openHarness, settingsFor } from '../../support/harness.ts';
import { openHttp, type TestServer } from '../../support/http.ts';
import { barriers, launch, overflows, PATIENCE_MS } from './browser.ts';
import { type Chat, openChat, settled } from './chat.ts';
import { httpClient, localClient, SHOWS_CARDS } from './clients.ts';

const WEB = { name: 'web-01' };

let demo: DemoCluster;
let h: Harness;
let server: TestServer;
let local: Client;
let remote: Client;
let browser: Browser;
let chat: Chat;

beforeAll(async () => {
  browser = await launch();
  demo = await startDemoCluster({ authDelayMs: 20 });
  [h, server, chat] = await Promise.all([openHarness(), openHttp(settingsFor(demoClusterSettings(demo))), openChat(browser)]);
  [local, remote] = await Promise.all([localClient(h, SHOWS_CARDS), httpClient(server.url)]);
}, PATIENCE_MS);
afterEach(() => expect(chat.faults).toEqual([]));
afterAll(async () => {
  await Promise.all([browser.close(), local.close(), remote.close()]);
  await Promise.all([server.close(), h.close()]);
  await demo.close();
});

const titleOf = (card: Frame) => card.textContent('h1');
const textsOf = (card: Frame, selector: string) => card.locator(selector).allTextContents();

describe('in a host without optional features, a card', { timeout: PATIENCE_MS }, () => {
  const show = (name: string, args = {}) => chat.show(local, name, args, { bare: true });

  test.each([
    ['get_cluster_overview', {}, /^pve3 is offline/],
    ['check_health', {}, /^pve3 is offline/],
    [
      'check_backup_coverage',
      {},
      /^15 of 32 guests can be restored, .*; 3 can be restored only partly; can't tell whether 14 .* failed for 4 guests\.$/,
    ],
    ['get_guest', WEB, /^web-01 \(VM 100\) on pve1 is running/],
    ['get_incident_timeline', { since: '7d' }, /\. \d+ incidents in all\.$/],
    ['get_metrics', { ...WEB, node: null }, /^web-01 used/],
  ])('draws %s %j from the result alone, without links', async (name, args, title) => {
    const { card, calls } = await show(name, args);
    expect(await titleOf(card)).toMatch(title);
    expect(calls).toEqual([]);
    expect(await card.locator('a, [data-again]').count()).toBe(0);
  });

  test('counts the findings that the overview counted, folds no critical one, and names what it did not see', async () => {
    const { card, subline } = await show('get_cluster_overview');
    const [critical, warnings, ...others] = await textsOf(card, '.counts b');
    expect(subline).toContain(`${critical} critical problems and ${warnings} warnings`);
    expect(others).toEqual([]);
    expect(await card.textContent('.unread summary')).toContain('node pve3');
    expect(await card.locator('.problems li.critical:visible').count()).toBe(Number(critical));
  });

  test('shows only the findings that were asked for, and names the filter', async () => {
    const { card } = await show('check_health', { area: 'storage' });
    const ids = await Promise.all((await card.locator('.problem-title b').all()).map((each) => each.getAttribute('title')));
    expect(new Set(ids.map((id) => id?.slice(0, 5)))).toEqual(new Set(['PVE-S', 'PVE-D', 'PVE-E', 'PVE-N', 'PVE-G']));
    expect(await textsOf(card, 'header > .muted b')).toEqual(['area=storage']);
  });

  test.each([
    [{ vmid: 100, max_age: '1h' }, 1],
    [{ state: 'no-job' }, 8],
  ])('has the headline and the guests of check_backup_coverage %j', async (args, guests) => {
    const { card, headline } = await show('check_backup_coverage', args);
    expect(await titleOf(card)).toBe(headline);
    expect(await card.locator('.text-row').count()).toBe(guests);
  });

  test('lists several guests, and names the one that is missing', async () => {
    const { card } = await show('get_guest', { vmid: [100, 101, 9999] });
    expect(await textsOf(card, '.text-row b')).toEqual(['100', '101']);
    expect(await card.textContent('.unread summary')).toContain('guest 9999');
  });

  test('draws sections that have no drawing of their own', async () => {
    const { card } = await show('get_guest', { ...WEB, sections: ['migration'] });
    expect(await textsOf(card, '.part > summary > span:first-child')).toEqual(['Migration', 'Obstacles', 'Targets']);
  });

  test('shows an error as that error', async () => {
    const { card, headline } = await show('get_guest', { name: 'nobody' });
    expect(headline).toMatch(/^Error \(not-found\)/);
    expect(await card.textContent('.error')).toContain(headline);
  });

  test('selects the command, as it cannot copy it', async () => {
    const { card } = await show('check_health', { area: 'storage' });
    await card.click('[data-copy]');
    await card.waitForSelector('button:text("Selected")');
    expect(await card.evaluate('String(getSelection())')).toBe(await card.textContent('.with-preview code'));
  });
});

describe('in a host with all features, a card', { timeout: PATIENCE_MS }, () => {
  test('copies the command, follows the theme and can be torn down', async () => {
    const { card } = await chat.show(local, 'check_health', { area: 'storage' });
    await card.click('[data-copy]');
    await card.waitForSelector('button:text("Copied")');
    expect(await chat.page.evaluate('navigator.clipboard.readText()')).toBe(await card.textContent('.with-preview code'));
    await chat.page.evaluate('bridge.sendHostContextChange({ theme: "dark" })');
    expect(await chat.page.evaluate('bridge.teardownResource({})')).toEqual({});
    expect(await card.evaluate('getComputedStyle(document.body).backgroundColor')).toBe('rgb(16, 18, 20)');
  });

  test('calls tools only once a link is followed, grows, and leads back', async () => {
    const { card, calls } = await chat.show(local, 'check_backup_coverage', { node: 'pve1' });
    const title = await titleOf(card);
    expect(calls).toEqual([]);
    await card.click('[data-map] a:text("100")');
    await card.waitForSelector('h1:has-text("web-01")');
    await settled(card);
    await expect.poll(() => card.evaluate('innerHeight - document.body.offsetHeight')).toBe(0);
    await card.click('a:has-text("Back to the answer")');
    expect([await titleOf(card), await card.getAttribute(':focus', 'href')]).toEqual([title, '#guest/100']);
  });

  test('filters the list of guests', async () => {
    const { card } = await chat.show(local, 'get_cluster_overview', {});
    await card.click('a[href="#guests"]');
    await card.fill('[name=name]', 'pihole');
    await expect.poll(() => textsOf(card, '.guest-list th'), { timeout: 30_000 }).toEqual(['203 pihole']);
  });

  test("leads from the overview to the only node's charts", async () => {
    const oneNode = await openHarness({ nodes: 1, guests: 2 });
    const client = await localClient(oneNode, SHOWS_CARDS);
    onTestFinished(() => client.close().then(oneNode.close));
    const { card } = await chat.show(client, 'get_cluster_overview', {});
    await card.click('a:has-text("Storage and metrics")');
    await settled(card);
    expect(await card.locator('.plot').count()).toBeGreaterThan(0);
  });

  test('waits visibly, and calls nothing once the call is cancelled', async () => {
    const { card, calls } = await chat.show(local, 'check_health', {}, { pending: true });
    expect(await card.isVisible('.loading')).toBe(true);
    await chat.page.evaluate('bridge.sendToolCancelled({})');
    await settled(card);
    expect(await titleOf(card)).toBe('The call was cancelled.');
    expect(calls).toEqual([]);
  });

  test('says so if the host refuses to open a link, and can try again', async () => {
    const { card } = await chat.show(local, 'check_backup_coverage', { vmid: 100 }, { refusals: 2 });
    await card.click('a:has-text("day by day")');
    await settled(card);
    expect(await titleOf(card)).toBe("Couldn't load the backups.");
    await card.click('button:text("Try again")');
    await card.waitForSelector('.calendar');
  });

  test('fits 360 px and is accessible, light and dark', async () => {
    await chat.page.setViewportSize({ width: 360, height: 900 });
    for (const [name, args, theme] of [
      ['get_cluster_overview', {}, 'light'],
      ['get_guest', WEB, 'dark'],
      ['get_metrics', WEB, 'light'],
      ['get_incident_timeline', { since: '7d' }, 'dark'],
      ['check_backup_coverage', {}, 'dark'],
    ] as const) {
      const { card } = await chat.show(local, name, args);
      await chat.page.evaluate(`bridge.sendHostContextChange({ theme: "${theme}" })`);
      await card.evaluate('for (const part of document.querySelectorAll("details")) part.open = true');
      expect(await overflows(card), name).toBe(false);
      expect(await barriers(card), name).toEqual([]);
    }
  });

  test('leaves room for the names beside the days at 360 px', async () => {
    await chat.page.setViewportSize({ width: 360, height: 900 });
    const { card } = await chat.show(local, 'check_backup_coverage', { vmid: 100 });
    await card.click('a:has-text("day by day")');
    expect((await card.locator('.calendar th').first().boundingBox())?.width).toBeGreaterThan(130);
  });
});

describe('a card whose result has no data', { timeout: PATIENCE_MS }, () => {
  test.each([
    ['the host dropped it', () => local, ['first result meta'], 1],
    ['an HTTP client has default settings', () => remote, [], 1],
    ["that client's host also drops the metadata of requests", () => remote, ['request meta'], 2],
  ] as const)('asks again if %s', async (_why, client, drops, count) => {
    const { card, calls } = await chat.show(client(), 'get_metrics', WEB, { drops });
    expect(await titleOf(card)).toMatch(/^web-01 used/);
    expect(calls).toMatchObject(Array(count).fill({ name: 'get_metrics', arguments: WEB }));
  });

  test.each([
    ['the host drops all data', { drops: ['later result meta'] }],
    ['the host takes no calls', { bare: true }],
  ] as const)('shows the text if %s', async (_why, quirks) => {
    const { card, headline } = await chat.show(remote, 'get_metrics', WEB, quirks);
    expect(await titleOf(card)).toBe(headline);
    expect(await card.textContent('pre')).toContain('netin');
  });

  test('shows the text if the host refuses, and can try again', async () => {
    const { card, headline } = await chat.show(remote, 'get_metrics', WEB, { refusals: 1 });
    expect(await titleOf(card)).toBe(headline);
    expect(await card.textContent('footer')).toContain('The user declined.');
    await card.click('button:text("Try again")');
    await card.waitForSelector('.panel');
  });
});
