/** A chat for the card's tests: one browser page, in which the official `AppBridge` hosts each card in turn. */
import { fileURLToPath } from 'node:url';
import type { CallToolRequest, CallToolResult, Client } from '@modelcontextprotocol/client';
import type { Browser, Frame, Page } from 'playwright-core';
import { build } from 'rolldown';
import { PATIENCE_MS } from './browser.ts';

/** Nothing listens here: the page's requests are answered in this process. Two origins keep the card apart from the chat. */
const CHAT = 'http://127.0.0.1:4001/';
const SANDBOX = 'http://127.0.0.1:4002/';
/** What the specification has a host apply to a resource that declares no policy. */
const POLICY =
  "default-src 'none'; script-src 'self' 'unsafe-inline'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; media-src 'self' data:; connect-src 'none'";

type Call = CallToolRequest['params'];

/** How a host differs from one that has every optional feature. */
interface Quirks {
  /** Sends no tool info, theme or styles, grants no permissions and takes no calls. */
  readonly bare?: boolean;
  readonly drops?: readonly ('first result meta' | 'later result meta' | 'request meta')[];
  /** Refuses this many of the card's calls. */
  readonly refusals?: number;
  /** Sends no result. */
  readonly pending?: boolean;
}

interface Shown {
  readonly card: Frame;
  /** The first line of the text that the model got. */
  readonly headline: string;
  readonly subline?: string;
  /** The calls that the card has made. */
  readonly calls: readonly Call[];
}

export interface Chat {
  readonly page: Page;
  /** Uncaught errors in the chat or a card. */
  readonly faults: readonly string[];
  show(client: Client, name: string, args?: Record<string, unknown>, quirks?: Quirks): Promise<Shown>;
}

/** Waits until the card has drawn all that it asked for. */
export async function settled(card: Frame): Promise<void> {
  await card.waitForSelector('footer', { state: 'attached' });
  await card.waitForSelector('.loading', { state: 'detached' });
}

export async function openChat(browser: Browser): Promise<Chat> {
  const input = fileURLToPath(new URL('chat-page.js', import.meta.url));
  const { output } = await build({ input, platform: 'browser', write: false, output: { format: 'iife' } });
  const page = await browser.newPage({
    viewport: { width: 760, height: 900 },
    permissions: ['clipboard-read', 'clipboard-write'],
  });
  page.setDefaultTimeout(PATIENCE_MS / 4);
  const faults: string[] = [];
  let html = '';
  let answer: (call: Call) => Promise<CallToolResult>;
  page.on('pageerror', (error) => faults.push(String(error)));
  await page.route(CHAT, (route) => route.fulfill({ contentType: 'text/html', body: '<!doctype html><body style="margin: 0">' }));
  await page.route(SANDBOX, (route) =>
    route.fulfill({ contentType: 'text/html', headers: { 'content-security-policy': POLICY }, body: html }),
  );
  await page.exposeFunction('callTool', (call: Call) => answer(call));
  await page.goto(CHAT);
  await page.addScriptTag({ content: output[0].code });

  async function show(client: Client, name: string, args = {}, quirks: Quirks = {}): Promise<Shown> {
    const { bare = false, drops = [], refusals = 0, pending = false } = quirks;
    const tool = (await client.listTools()).tools.find((each) => each.name === name);
    const [resource] = (await client.readResource({ uri: Object(tool?._meta?.['ui']).resourceUri })).contents;
    html = Object(resource).text;
    const calls: Call[] = [];
    answer = async (call) => {
      if (calls.push(call) <= refusals) throw new Error('The user declined.');
      const result = await client.callTool(drops.includes('request meta') ? withoutMeta(call) : call);
      return drops.includes('later result meta') ? withoutMeta(result) : result;
    };
    const styles = { variables: { '--font-sans': 'Inter, system-ui, sans-serif' } };
    const features = {
      permissions: Object(resource?._meta?.['ui']).permissions,
      capabilities: { serverTools: {} },
      hostContext: { toolInfo: { tool }, theme: 'light', styles },
    };
    await page.evaluate(`showCard(${JSON.stringify({ url: SANDBOX, args, ...(bare ? { capabilities: {} } : features) })})`);
    const card = page.frame({ url: SANDBOX });
    if (card === null) throw new Error('the card has no frame');
    if (pending) return { card, calls, headline: '' };
    const result = await client.callTool({ name, arguments: args });
    await page.evaluate(
      `bridge.sendToolResult(${JSON.stringify(drops.includes('first result meta') ? withoutMeta(result) : result)})`,
    );
    await settled(card);
    const [headline, subline] = Object(result.content[0]).text.split('\n');
    return { card, calls, headline, subline };
  }

  return { page, faults, show };
}

function withoutMeta<T extends { _meta?: unknown }>(message: T): T {
  return { ...message, _meta: undefined };
}
