/**
 * The messages that a report has yet to deliver. They are kept whole, in its page: a comparison made later would miss an event that
 * has aged out, or a problem that has come and gone.
 */

import { number, record } from '../view/answers.ts';
import { escapeHtml, unescapeHtml } from '../view/tree.ts';
import type { Send, SendFailure } from './send-command.ts';

export interface Outbox {
  /** Oldest first. */
  readonly unsent: readonly string[];
  /** When a run last had a message, in seconds since the epoch. */
  readonly silentSince?: number | undefined;
}

export const EMPTY_OUTBOX: Outbox = { unsent: [] };

const TAG = /<meta name="mcp-proxmox-outbox" content="([^"]*)">/;

export function outboxIn(html: string): Outbox {
  try {
    const saved = record(JSON.parse(unescapeHtml(TAG.exec(html)?.[1] ?? '{}')));
    const unsent: unknown = saved['unsent'];
    return {
      unsent: Array.isArray(unsent) ? unsent.filter((message) => typeof message === 'string') : [],
      silentSince: number(saved, 'silentSince'),
    };
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
    return { unsent: [DAMAGED] };
  }
}

const DAMAGED = 'Proxmox VE: The earlier report is damaged, so a message may have been lost.\n';

export function withOutbox(html: string, outbox: Outbox): string {
  const tag = `<meta name="mcp-proxmox-outbox" content="${escapeHtml(JSON.stringify(outbox))}">`;
  return html.replace(TAG, '').replace('</head>', (end) => `${tag}${end}`);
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

/** A service may refuse one message for good, such as a long one, so the others are tried all the same. A hang ends the round. */
export async function deliver(messages: readonly string[], send: Send): Promise<Delivery> {
  const failed = new Map<number, string>();
  let last: SendFailure | undefined;
  for (const [position, message] of messages.entries()) {
    const failure: SendFailure | undefined = last?.hasHung === true ? last : await send(message);
    if (failure === undefined) continue;
    failed.set(position, message);
    last = failure;
  }
  return { failed, failure: last };
}
