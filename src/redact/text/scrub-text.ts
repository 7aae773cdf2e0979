/**
 * The two main scrubbers: {@link createScrubber} for everything that the program outputs, and {@link scrubFreeText} for
 * text from the cluster.
 */

import { scrubUnmistakable } from '../fields/unmistakable.ts';
import { applyScrubbers, hideAfterPrefix, hideMatches } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { cleanText, repairMojibake } from '../plain-text.ts';
import { scrubCommandLines } from './command-lines.ts';
import { scrubEncoded } from './encoded-secrets.ts';
import { scrubLogins } from './logins.ts';
import { scrubNamedValues } from './named-values.ts';
import { scrubNearLabels } from './near-labels.ts';
import { ownSecretPatterns } from './own-secrets.ts';
import { scrubQuotedArgs } from './qemu-lines.ts';
import { scrubTables } from './tables.ts';
import { scrubWebAddresses } from './url-keys.ts';
import { scrubSchemelessUrls, scrubUrls } from './url-secrets.ts';

/** Removes secrets from finished answers, errors, logs and progress messages. */
export interface Scrubber {
  /** Scrubs a string. Returns it unchanged if nothing was found. */
  text(text: string): Scrubbed;
  /** Scrubs every string and key of a JSON-like value. Returns the same reference if nothing was found. */
  value(value: unknown): { value: unknown; redacted: number };
}

/** Maximum nesting depth, far more than our own JSON needs. Objects nested more deeply are redacted entirely. */
const MAX_DEPTH = 100;

/**
 * Creates the scrubber for all of the program's output. It finds the given secrets in many encodings (see own-secrets.ts). It also
 * finds unmistakable secrets, such as private keys, by their format. It uses no heuristics, so it never redacts our own messages by
 * mistake.
 *
 * @param secrets the process's own secrets (token secrets, bearer tokens); those under 4 characters are ignored
 */
export function createScrubber(secrets: readonly string[]): Scrubber {
  const ownSecrets = ownSecretPatterns(secrets);

  function scrubText(input: string): Scrubbed {
    let redacted = 0;
    let out = input;
    if (ownSecrets !== undefined && input.length >= ownSecrets.shortest) {
      const hide = () => {
        redacted += 1;
        return REDACTED;
      };
      out = out.replace(ownSecrets.caseless, hide);
      if (ownSecrets.exact !== undefined) out = out.replace(ownSecrets.exact, hide);
    }
    const scrubbed = scrubUnmistakable(out);
    return { text: scrubbed.text, redacted: redacted + scrubbed.redacted };
  }

  return { text: scrubText, value: (input) => scrubJson(input, scrubText) };
}

/** Scrubs every string and key of a JSON-like value. Returns the same reference if nothing was found. */
function scrubJson(input: unknown, scrubText: (text: string) => Scrubbed): { value: unknown; redacted: number } {
  let redacted = 0;

  function scrub(text: string): string {
    const result = scrubText(text);
    redacted += result.redacted;
    return result.text;
  }

  function walk(node: unknown, depth: number): unknown {
    if (typeof node === 'string') return scrub(node);
    if (typeof node !== 'object' || node === null) return node;
    if (depth >= MAX_DEPTH) {
      redacted += 1;
      return REDACTED;
    }
    return Array.isArray(node) ? walkArray(node, depth) : walkObject(node, depth);
  }

  function walkArray(node: readonly unknown[], depth: number): unknown {
    let changed = false;
    const items = node.map((item) => {
      const next = walk(item, depth + 1);
      if (next !== item) changed = true;
      return next;
    });
    return changed ? items : node;
  }

  function walkObject(node: object, depth: number): unknown {
    let changed = false;
    const entries = Object.entries(node).map(([key, item]): [string, unknown] => {
      const nextKey = scrub(key);
      const next = walk(item, depth + 1);
      if (next !== item || nextKey !== key) changed = true;
      return [nextKey, next];
    });
    return changed ? Object.fromEntries(entries) : node;
  }

  return { value: walk(input, 0), redacted };
}

/**
 * Credentials in a recognisable vendor format. Only applied to text from the cluster, because our own output may contain harmless
 * text with a prefix such as `sk-`.
 */
const VENDOR_IDS = new RegExp(
  [
    '\\b(?:AKIA|ASIA|AROA|AIDA|AGPA|ANPA|ANVA|ABIA|ACCA)[A-Z0-9]{16}\\b', // AWS
    '\\bgh[pousr]_[A-Za-z0-9]{20,}', // GitHub
    '\\bgithub_pat_[A-Za-z0-9_]{20,}',
    '\\bgl(?:pat|dt|rt|ptt|cbt)-[\\w-]{16,}', // GitLab
    '\\bxox[abeoprs]-[A-Za-z0-9-]{10,}', // Slack
    '\\bxapp-\\d-[A-Za-z0-9-]{10,}',
    '\\b(?:[A-Z0-9]{5}-){4}[A-Z0-9]{5}\\b', // Microsoft product keys
    '\\b(?:\\d{6}-){7}\\d{6}\\b', // BitLocker recovery keys
    '\\b[rs]k_(?:live|test)_[A-Za-z0-9]{16,}', // Stripe
    '\\bsk-[A-Za-z0-9_-]{20,}', // AI vendors
    '\\bAIza[\\w-]{35}', // Google
    '\\bya29\\.[\\w-]{20,}',
    '\\bnpm_[A-Za-z0-9]{30,}',
    '\\bhf_[A-Za-z0-9]{20,}',
    '\\bdop_v1_[a-f0-9]{32,}',
    '\\bdckr_pat_[\\w-]{20,}',
    '\\bhvs\\.[\\w-]{20,}',
    '\\btskey-[a-z]+-[\\w-]{10,}',
    '\\bSG\\.[\\w-]{16,}\\.[\\w-]{16,}',
    '\\bAGE-SECRET-KEY-1[A-Z0-9]{40,}',
    '\\bey[JK][\\w-]{8,}\\.ey[JK][\\w-]{8,}\\.[\\w-]{8,}', // JSON web token
    '\\bAQ[A-Za-z0-9+/]{36}==', // Ceph key
    '\\b[0-9A-F]{8}:[\\w+/-]{27,43}=?(?![\\w:.@=-])', // Proxmox's CSRF token
    '\\bDHHC-1:\\d\\d:[A-Za-z0-9+/=]{40,}:', // NVMe authentication
    '\\b\\d{8,10}:AA[\\w-]{32,35}', // Telegram bot
  ].join('|'),
  'g',
);

/** Proxmox subscription keys. The prefix is kept because it only identifies the subscription type. */
const SUBSCRIPTION_KEY = /\b(p(?:ve|bs|mg)\d?[a-z]-(?:arm-)?)[0-9a-f]{10}\b/gi;

/**
 * Matches authorisation headers such as `Authorization: Bearer x` or `Proxy-Authorization=Basic x`. If there is no recognised
 * scheme, values made up only of letters are ignored.
 */
const AUTHORIZATION =
  /(authorization["']? ?[:=] ?["']?)(Digest [^\n"]+|(?:Bearer|Basic|Token|Negotiate|NTLM|ApiKey|Key|AWS4-HMAC-SHA256|GenieKey|Splunk|PVEAPIToken) [^\s"',;]+|[a-z-]{2,30} (?=[^\s"',;]{0,40}\d)[^\s"',;]{16,}|(?=[a-z]*[^a-z\s"',;])[^\s"',;]{6,})/gi;
/** Matches a header with several cookies. The rule for named values would hide only the first. */
const COOKIES = /((?<![\w-])cookie: ?)[\w.-]+=[^\s;"']*(?:; ?[\w.-]+=[^\s;"']*)+/gi;
const BEARER = /\b(Bearer )(?!(?:tokens?|auth\w*|scheme|realm|error|header)\b)([^\s"'`,;<>()]{6,})/g;
const BASIC = /\b(Basic )([A-Za-z0-9+/_-]{8,}={0,2})(?![A-Za-z0-9])/g;

/** Redacts credentials in vendor-specific formats (AWS, GitHub, Slack, JSON web tokens, ...). Use only on text from the cluster. */
export function scrubVendorIds(text: string): Scrubbed {
  return applyScrubbers(text, [(all) => hideMatches(all, VENDOR_IDS), (all) => hideMatches(all, SUBSCRIPTION_KEY)]);
}

function scrubAuthorization(text: string): Scrubbed {
  return applyScrubbers(text, [
    (all) => hideAfterPrefix(all, AUTHORIZATION, () => true),
    (all) => hideMatches(all, COOKIES),
    (all) => hideAfterPrefix(all, BEARER, () => true),
    (all) => hideAfterPrefix(all, BASIC, ({ value }) => Buffer.from(value, 'base64').includes(':')),
  ]);
}

/** Matches control characters as escaped in system logs: `#010` is a line break, `#027` starts a colour code. */
const LOGGED_CONTROL = /#(0[012]\d|03[01]|127)/g;

const FULL_WIDTH_LETTER = /[\uff21-\uff3a\uff41-\uff5a]/g;

/**
 * Strips invisible characters before scrubbing, because a soft hyphen in `password` would defeat every pattern. Returns the
 * original string if nothing was found.
 */
export function scrubVisible(text: string, scrub: (visible: string) => Scrubbed): Scrubbed {
  const decoded = repairMojibake(text).replace(LOGGED_CONTROL, (_, code: string) => String.fromCharCode(Number(code)));
  const visible = cleanText(decoded, { multiline: true })
    .normalize()
    .replace(FULL_WIDTH_LETTER, (wide) => wide.normalize('NFKC'));
  const result = scrub(visible);
  return result.text === visible ? { text, redacted: result.redacted } : result;
}

const MIN_SCANNED_CHARS = 4;

/**
 * Scrubs upstream free text (notes, logs, task statuses, errors) on a best-effort basis. Redacts private keys, password hashes,
 * tickets, API tokens, URL passwords and parameters, `Authorization` and `Bearer`, `password: x`, `secret=x`, `--token x`,
 * cloud-config passwords and vendor credentials. Keeps ordinary sentences about passwords or tokens, UPIDs, permission messages and
 * placeholders. Returns the same string if nothing was found.
 */
export function scrubFreeText(text: string): Scrubbed {
  if (text.length < MIN_SCANNED_CHARS || textsWithoutSecrets.has(text)) return { text, redacted: 0 };
  const result = scrubVisible(text, (visible) => applyScrubbers(visible, FREE_TEXT_SCRUBBERS));
  if (result.text === text && result.redacted === 0 && text.length <= MAX_CLEAN_CHARS) {
    if (textsWithoutSecrets.size >= MAX_CLEAN_TEXTS) textsWithoutSecrets.clear();
    textsWithoutSecrets.add(text);
  }
  return result;
}

/** Short texts in which the patterns found nothing. A cluster repeats the same values for guest after guest. */
const textsWithoutSecrets = new Set<string>();
const MAX_CLEAN_CHARS = 100;
const MAX_CLEAN_TEXTS = 5_000;

const FREE_TEXT_SCRUBBERS = [
  scrubUnmistakable,
  scrubEncoded,
  scrubQuotedArgs,
  scrubUrls,
  scrubWebAddresses,
  scrubSchemelessUrls,
  scrubAuthorization,
  scrubTables,
  scrubCommandLines,
  scrubLogins,
  scrubNamedValues,
  scrubVendorIds,
  // Runs last, because the other rules know better where a value ends.
  scrubNearLabels,
];

const SEARCHED_NOTES_SCRUBBERS = FREE_TEXT_SCRUBBERS.filter((scrub) => scrub !== scrubWebAddresses);

/**
 * Scrubs a guest's notes for a search, and keeps their links whole. With the id in a link to a runbook hidden, no search could say
 * that a word isn't in them. Notes that are shown need {@link scrubFreeText} too.
 */
export function scrubSearchedNotes(notes: string): Scrubbed {
  return scrubVisible(notes, (visible) => applyScrubbers(visible, SEARCHED_NOTES_SCRUBBERS));
}

/** Applies several scrubbers in turn. With none, it still removes obvious secrets. */
export function combineScrubbers(scrubbers: readonly Scrubber[]): Scrubber {
  const [first = createScrubber([]), ...others] = new Set(scrubbers);
  return {
    text: (input) => applyScrubbers(input, [first.text, ...others.map(({ text }) => text)]),
    value: (input) =>
      others.reduce((done, scrubber) => {
        const { value, redacted } = scrubber.value(done.value);
        return { value, redacted: done.redacted + redacted };
      }, first.value(input)),
  };
}
