import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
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

async function openView() {
  const harness = await openHarness({ guests: 1 });
  const view = await serveView(harness.runtime, 0);
  onTestFinished(() => view.close().then(harness.close));
  return view;
}

test.each([
  [{ host: 'localhost:9000' }, 200],
  [{ host: '[::1]:9000', origin: 'http://[::1]:9000' }, 200],
  [{ host: 'localhost:9000', origin: 'http://localhost:3000' }, 403],
  [{ host: 'localhost.example.com:9000' }, 403],
  [{ host: 'rebound.example:9000', origin: 'http://rebound.example:9000' }, 403],
  [{ host: 'notlocalhost' }, 403],
])('through a tunnel, a request with %o gets %i', async (headers, status) => {
  const [response] = await once(get((await openView()).url, { headers }), 'response');
  await text(response);
  expect(response.statusCode).toBe(status);
});

test('an old key says where to find the new one, and gives it to nobody', async () => {
  const { origin, pathname } = new URL((await openView()).url);
  const response = await fetch(`${origin}/${'x'.repeat(32)}/`);
  const body = await response.text();
  expect([response.status, body.includes('printed last'), body.includes(pathname.slice(1, -1))]).toEqual([404, true, false]);
});
