/**
 * The messages that a report has yet to deliver. They are kept whole, in its page: a comparison made later would miss an event that
 * has aged out, or a problem that has come and gone.
 */

import { escapeHtml, unescapeHtml } from '../view/tree.ts';
import type { Send, SendFailure } from './send-command.ts';

export interface Outbox {
  /** Oldest first. */
  readonly unsent: readonly string[];
  /** When a run last had a message, in seconds since the epoch. */
  readonly silentSince?: number | undefined;
}

export const EMPTY_OUTBOX: Outbox = { unsent: [] };

const TAGS = /<meta name="mcp-proxmox-(unsent|silent-since)" content="([^"]*)">/g;

export function outboxIn(html: string): Outbox {
  const tags = [...html.matchAll(TAGS)];
  const valuesOf = (wanted: string): readonly string[] =>
    tags.filter(([, name]) => name === wanted).map(([, , value = '']) => unescapeHtml(value));
  return { unsent: valuesOf('unsent'), silentSince: valuesOf('silent-since').map(Number).find(Number.isFinite) };
}

export function withOutbox(html: string, { unsent, silentSince }: Outbox): string {
  const tag = (name: string, value: string): string => `<meta name="mcp-proxmox-${name}" content="${escapeHtml(value)}">`;
  const messages = unsent.map((message) => tag('unsent', message)).join('');
  const time = silentSince === undefined ? '' : tag('silent-since', String(silentSince));
  return html.replace(TAGS, '').replace('</head>', (end) => `${messages}${time}${end}`);
}

/** More would flood a phone when the command works again. */
const MAX_UNSENT = 20;

/** @param dropped the message that stands for the oldest ones, if there are too many */
export function withinLimit(unsent: readonly string[], dropped: string): readonly string[] {
  return unsent.length <= MAX_UNSENT ? unsent : [dropped, ...unsent.slice(1 - MAX_UNSENT)];
}

export interface Delivery {
  /** The messages that weren't delivered, by their positions. */
  readonly failed: ReadonlyMap<number, string>;
  readonly failure: SendFailure | undefined;
}

/**
 * A message that is refused holds up no other, but a hang ends the round.
 *
 * @param waiting the messages of earlier runs, which go before this run's `fresh` one
 */
export async function deliver(waiting: readonly string[], fresh: string | undefined, send: Send): Promise<Delivery> {
  const failed = new Map<number, string>();
  let last: SendFailure | undefined;
  for (const [position, message] of (fresh === undefined ? waiting : [...waiting, fresh]).entries()) {
    const attempt = position < waiting.length ? resend(send) : send;
    const failure: SendFailure | undefined = last?.hasHung === true ? last : await attempt(message);
    if (failure === undefined) continue;
    failed.set(position, message);
    last = failure;
  }
  return { failed, failure: last };
}

/** Pushover takes 1,024 characters, Discord 2,000, and Telegram 4,096. */
const SHORT_CHARS = 900;

/** A service refuses a message that is too long for it on every run. The start, which has the worst news, can still arrive. */
function resend(send: Send): Send {
  return async (message) => {
    const failure = await send(message);
    const isJson = message.startsWith('{');
    if (failure === undefined || failure.hasHung || message.length <= SHORT_CHARS || isJson) return failure;
    // Half of a command can do something else than all of it, so the cut is at the end of a line.
    const start = message.slice(0, SHORT_CHARS).replace(/\n.*$/, '');
    return send(`${start}\n\nThe whole message was refused, so this is only its start. See the report for all that is open.\n`);
  };
}
