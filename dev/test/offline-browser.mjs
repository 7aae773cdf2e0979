// Starts Chromium for the tests and the pictures, without a network of its own.
import { existsSync } from 'node:fs';
import { chromium } from 'playwright-core';

const PROGRAMS = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'];
const LOOPBACK = ['127.0.0.1', 'localhost'];

const FLAGS = [
  '--disable-background-networking',
  // Loopback is no exception: before Chromium resolves even 127.0.0.1, it connects a socket to a public address to test IPv6.
  '--host-resolver-rules=MAP * ^NOTFOUND',
  // A proxy from the environment would resolve names for it.
  '--no-proxy-server',
  // In containers the tests run as root, and Chromium's sandbox won't start as root.
  ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
];

/** The browser reaches no address at all. Only a page from `newPage` below can load one on loopback. */
export function launch() {
  const executablePath = process.env.CHROMIUM ?? PROGRAMS.map((name) => `/usr/bin/${name}`).find(existsSync);
  if (executablePath === undefined)
    throw new Error('There is no Chromium. Install it (apt-get install chromium-headless-shell) or set CHROMIUM to its path.');
  return chromium.launch({ executablePath, args: FLAGS });
}

/** Opens a page whose requests to loopback are sent by Node.js. A test's own route passes a request on with `route.fallback()`. */
export async function newPage(browser, options) {
  const page = await browser.newPage(options);
  await page.route(({ hostname }) => LOOPBACK.includes(hostname), relay);
  return page;
}

async function relay(route, request) {
  // Node.js would ask DNS for the IPv6 address of localhost, so only the header keeps that name.
  const url = new URL(request.url());
  const headers = { ...request.headers(), host: url.host };
  url.hostname = '127.0.0.1';
  // Like a browser, this retries once if the server has just closed an idle connection.
  const reply = route.fetch({ url: url.href, headers, timeout: 0, maxRedirects: 0, maxRetries: 1 }).then(
    (response) => route.fulfill({ response }),
    () => route.abort('connectionfailed'),
  );
  // A reply can't be delivered if its page has been closed meanwhile.
  await reply.catch(() => undefined);
}
