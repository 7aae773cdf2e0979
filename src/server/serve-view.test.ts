import { expect, test } from 'vitest';
import { type HarnessOptions, openHarness } from '../../test/support/harness.ts';
import { ENVIRONMENT_CLUSTER } from '../config/settings.ts';
import { serveView } from './serve-view.ts';

test.each<[string, HarnessOptions]>([
  ['demo', { nodes: 2 }],
  ['pve1', { standalone: true }],
  ['', { nodes: 2, role: 'noacl' }],
])('whichever view a link opens, the page knows that it is about "%s"', async (name, options) => {
  const harness = await openHarness({ guests: 1, cluster: { name: ENVIRONMENT_CLUSTER }, ...options });
  const view = await serveView(harness.runtime, 0);
  const html = await (await fetch(view.url)).text();
  await view.close();
  await harness.close();
  expect(/data-cluster="(.*?)"/.exec(html)?.[1]).toBe(name);
});

test('the address without its last slash leads to the page', async () => {
  const harness = await openHarness({ guests: 1 });
  const view = await serveView(harness.runtime, 0);
  const { status, url } = await fetch(view.url.slice(0, -1));
  await view.close();
  await harness.close();
  expect([status, url]).toEqual([200, view.url]);
});
