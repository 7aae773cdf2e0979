/**
 * ntfy is the push service that brings the daily report to a phone. Messages are posted to a topic:
 * `https://ntfy.sh/my-topic`.
 */

import { withScheme } from './ask-connection.ts';

type ParsedAddress = { readonly url: URL; readonly fault?: never } | { readonly url?: never; readonly fault: string };

/** Matches a plain host name or IP address. A URL's host can hold quotation marks and braces, which curl would act on. */
const PLAIN_HOST = /^(?:[\w.-]+|\[[\da-f:]+\])$/;
/** An ntfy server can't run under a path of its own, so the whole path is the topic. */
const TOPIC = /^[\w-]{1,64}$/;
const NOT_AN_ADDRESS = { fault: 'enter an address such as https://ntfy.example.com or https://ntfy.example.com/my-topic' };

/**
 * Parses a topic's address. The result is safe to write to curl's configuration file: it has no character that is special
 * there.
 *
 * @param suggestedTopic is used if only a server is given
 */
export function parseNtfyAddress(typed: string, suggestedTopic: string): ParsedAddress {
  // One word, such as `my-topic`, is more likely a topic than a server.
  if (TOPIC.test(typed)) return NOT_AN_ADDRESS;
  const address = withScheme(typed);
  if (!/^https?:\/\/[^\s,]+$/i.test(address) || !URL.canParse(address)) return NOT_AN_ADDRESS;
  const { origin, hostname, username, password, pathname, search, hash } = new URL(address);
  if (!PLAIN_HOST.test(hostname)) return NOT_AN_ADDRESS;
  if (username !== '' || password !== '') return { fault: 'leave out the login; docs/report.md shows how to add it afterwards' };
  if (search !== '' || hash !== '') return { fault: 'leave out the part that begins with ? or #' };
  const topic = pathname.replace(/^\/|\/$/g, '') || suggestedTopic;
  if (!TOPIC.test(topic)) return { fault: "a topic's name has up to 64 characters: A-Z, a-z, 0-9, - and _" };
  return { url: new URL(topic, origin) };
}
