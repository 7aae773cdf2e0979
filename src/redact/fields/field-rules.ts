/**
 * The rules for fields that are known to hold secrets. Each shows what is safe, such as a variable's name, and hides the
 * rest.
 */

import { decodeBase64Text, decodePercent } from '../encodings.ts';
import { applyScrubbers, hideMatches } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { scrubMountLogins } from '../text/percent-logins.ts';
import { scrubFreeText } from '../text/scrub-text.ts';
import { scrubConfigText } from './config-text.ts';
import { scrubLxcCommand } from './lxc-commands.ts';
import { isFlag, redactPropertyString } from './property-string.ts';
import { redactArgs } from './qemu-args.ts';
import { isSecretName } from './secret-names.ts';
import { scrubSmbios } from './smbios.ts';
import { summarizeSshKeys } from './ssh-keys.ts';

/** Records that values were redacted in the current field. */
export type Hide = (count?: number) => void;

/**
 * How to treat the value of one known field. Returns the value to show (the same reference if nothing had to be hidden) or
 * {@link DROPPED}.
 */
export type FieldRule = (value: unknown, countHidden: Hide) => unknown;

/** Omits a field that no answer needs, such as a certificate's PEM. */
export const DROPPED: unique symbol = Symbol('dropped');

/** Empty values and boolean flags (`0`, `1`, `yes`, null) only say whether something is set, so they stay readable. */
function isUnset(value: unknown): boolean {
  return typeof value === 'object' ? value === null : isFlag(String(value ?? ''));
}

/** Anything nested deeper is replaced by a single marker. */
const MAX_DEPTH = 32;

/** Hides a whole value at any depth; keeps its structure, empty values and boolean flags. */
export function hideAll(value: unknown, countHidden: Hide, depth = 0): unknown {
  if (value === REDACTED || isUnset(value)) return value;
  if (depth < MAX_DEPTH) {
    if (Array.isArray(value)) return value.map((item: unknown) => hideAll(item, countHidden, depth + 1));
    if (typeof value === 'object' && value !== null) {
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, hideAll(item, countHidden, depth + 1)]));
    }
  }
  countHidden();
  return REDACTED;
}

/** The whole field is secret. */
export const secret: FieldRule = (value, countHidden) => hideAll(value, countHidden);

/** Like `map`, but returns the original array if no item changed. */
function mapItems(list: readonly unknown[], change: (item: unknown) => unknown): unknown {
  const items = list.map(change);
  return items.every((item, i) => item === list[i]) ? list : items;
}

/** Applies `rule` to a string or to each string of a list; hides anything else that isn't a boolean flag. */
function perString(rule: (text: string, countHidden: Hide) => unknown): FieldRule {
  const apply: FieldRule = (value, countHidden) => {
    if (typeof value === 'string') return value === '' || value === REDACTED ? value : rule(value, countHidden);
    return Array.isArray(value) ? mapItems(value, (item) => apply(item, countHidden)) : hideAll(value, countHidden);
  };
  return apply;
}

function scrubbedBy(scrub: (text: string) => Scrubbed): FieldRule {
  return perString((text, countHidden) => {
    const result = scrub(text);
    if (result.redacted > 0) countHidden(result.redacted);
    return result.text;
  });
}

/** Redacts secrets in `/etc/network/interfaces` lines, diffs, and FRR and Ceph configuration. */
export const configText: FieldRule = scrubbedBy(scrubConfigText);

/** QEMU `args`: shows only what can hold no secret. */
export const qemuArgs: FieldRule = scrubbedBy(redactArgs);

const VARIABLE_NAME = /^[A-Za-z_][\w.-]{0,127}$/;

/** Turns `NAME=value` into `NAME=[redacted]`. Hides the name too if it doesn't look like a variable's. */
function hideAssignment(assignment: string, countHidden: Hide): string {
  const equals = assignment.indexOf('=');
  const name = (equals < 0 ? '' : assignment.slice(0, equals)).trim().replace(/^["']/, '');
  countHidden();
  return VARIABLE_NAME.test(name) ? `${name}=${REDACTED}` : REDACTED;
}

/** Renders a container's environment (`K=V` pairs separated by NUL or a literal `%00`) as space-separated `K=[redacted]` pairs. */
export const environment: FieldRule = perString((text, countHidden) =>
  text
    .split(/\0|%00|\\u0000|\\0/i)
    .filter((entry) => entry !== '')
    .map((entry) => hideAssignment(entry, countHidden))
    .join(' '),
);

/**
 * Raw `lxc.*` lines as `[[key, value], ...]`: shows only the variable names for `lxc.environment*`, and scrubs all other values.
 */
export const lxcPairs: FieldRule = (value, countHidden) =>
  Array.isArray(value) ? mapItems(value, (pair) => redactLxcPair(pair, countHidden)) : configText(value, countHidden);

function redactLxcPair(pair: unknown, countHidden: Hide): unknown {
  if (typeof pair === 'string') {
    // `lxc.environment = A=b` as one string
    const line = /^(lxc\.environment[\w.]*\s*=\s*)(.*)$/s.exec(pair);
    return line === null ? configText(pair, countHidden) : `${line[1]}${hideAssignment(line[2] ?? '', countHidden)}`;
  }
  if (!Array.isArray(pair)) return pair;
  const [key, text, ...rest]: unknown[] = pair;
  if (typeof key !== 'string' || typeof text !== 'string') return pair;
  const next = redactLxcValue(key, text, countHidden);
  return next === text ? pair : [key, next, ...rest];
}

function redactLxcValue(key: string, text: string, countHidden: Hide): unknown {
  if (/^lxc\.environment/i.test(key)) return hideAssignment(text, countHidden);
  if (isSecretName(key)) return hideAll(text, countHidden);
  return containerSetting(key)(text, countHidden);
}

/** A container's setting that can be a command, such as `entrypoint`. */
export function containerSetting(key: string): FieldRule {
  const command = scrubbedBy((value) => scrubLxcCommand(key, value));
  return (value, countHidden) => configText(command(value, countHidden), countHidden);
}

/** `sshkeys`: replaces the percent-encoded public keys with a list of `{type, fingerprint, comment}`. */
export const sshKeys: FieldRule = (value, countHidden) => {
  if (Array.isArray(value)) {
    return value.flatMap((item: unknown) =>
      typeof item === 'string' ? sshKeys(item, countHidden) : [hideAll(item, countHidden)],
    );
  }
  if (typeof value !== 'string') return hideAll(value, countHidden);
  const summary = summarizeSshKeys(value, scrubFreeText);
  const hidden = summary.privateKeys + summary.scrubbed;
  if (hidden > 0) countHidden(hidden);
  return summary.keys;
};

/** `smbios1`: hides secrets such as URL tokens and systemd credentials in every property, whether plain or base64-encoded. */
export const smbios: FieldRule = scrubbedBy(scrubSmbios);

/** A realm's `tfa`: keeps type, digits and step; hides everything else, such as a Yubico API key. */
export const realmTfa: FieldRule = perString((text, countHidden) => {
  const result = redactPropertyString(text, (name) => !['type', 'digits', 'step'].includes(name));
  if (result.redacted > 0) countHidden(result.redacted);
  return result.text;
});

/**
 * Redacts a user's `keys` field, which may hold a legacy TOTP seed or Yubico key id. Keeps `x` and `x!oath`, which only indicate
 * that a second factor exists.
 */
export const userKeys: FieldRule = perString((text, countHidden) => {
  if (/^x(?:![\w-]*)?$/.test(text)) return text;
  countHidden();
  return REDACTED;
});

const FINGERPRINT = /^(?:[0-9a-f]{2}:)+[0-9a-f]{2}$/i;
/** The length of a SHA-256 fingerprint with its colons. */
const MAX_FINGERPRINT_CHARS = 95;

/** A PBS storage's `encryption-key`: keeps a fingerprint, `1` or `autogen`, but hides an actual key. */
export const encryptionKey: FieldRule = (value, countHidden) => {
  const isFingerprint = typeof value === 'string' && value.length <= MAX_FINGERPRINT_CHARS && FINGERPRINT.test(value);
  return isFingerprint || value === 'autogen' ? value : hideAll(value, countHidden);
};

/** Ceph's `keyring`: keeps a path but hides a key. */
export const keyring: FieldRule = (value, countHidden) =>
  typeof value === 'string' && /^\/[^\s=]*$/.test(value) ? value : hideAll(value, countHidden);

/** OpenTelemetry headers (a base64-encoded JSON object): shows only the header names. */
export const otelHeaders: FieldRule = perString((text, countHidden) => {
  const decoded = decodeBase64Text(text) ?? text;
  let names: string[] = [];
  try {
    const parsed: unknown = JSON.parse(decoded);
    if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)) names = Object.keys(parsed);
  } catch {
    // Not JSON, so there are no header names to show. Redact the whole value.
  }
  const shown = names.filter((name) => VARIABLE_NAME.test(name)).map((name) => `${name}=${REDACTED}`);
  countHidden(Math.max(1, names.length));
  return shown.length === 0 ? REDACTED : shown.join(' ');
});

function nameOfHeader(text: string): string | undefined {
  return /(?:^|,)name=([\w.-]{1,128})(?=,|$)/.exec(text)?.[1];
}

/** Webhook headers, `name=Authorization,value=<base64>` or `{name, value}`: shows only the names. */
export const webhookHeader: FieldRule = (value, countHidden) => {
  if (Array.isArray(value)) return mapItems(value, (item) => webhookHeader(item, countHidden));
  if (typeof value === 'string') {
    const name = nameOfHeader(value);
    if (value === `name=${name}`) return value; // A name without a value, as returned in the `secret` field.
    countHidden();
    return name === undefined ? REDACTED : `name=${name},value=${REDACTED}`;
  }
  if (typeof value === 'object' && value !== null) {
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [key, key === 'name' ? item : hideAll(item, countHidden)]),
    );
  }
  return hideAll(value, countHidden);
};

/** Captures a URL's scheme, its authority (`user@host:port`) and what follows. */
const URL_PARTS = /^([A-Za-z][\w+.-]*:\/\/)([^\s/?#]*)(.*)$/s;
const HOST_AND_PORT = /^(?:\[[0-9a-f:.%]+\]|[\w.-]+)(?::\d{1,5})?$/i;

/** A webhook's URL: shows only the scheme and host, because the path or query string may contain a credential. */
export const webhookUrl: FieldRule = perString((text, countHidden) => {
  const match = URL_PARTS.exec(text);
  if (match === null) {
    countHidden();
    return REDACTED;
  }
  const [, scheme = '', authority = '', pathAndQuery = ''] = match;
  const host = authority.slice(authority.lastIndexOf('@') + 1);
  // In `http://user:pass/word@host`, what looks like the host actually includes part of the password.
  const isHostDoubtful = pathAndQuery.includes('@') || !HOST_AND_PORT.test(host);
  if (host === authority && !isHostDoubtful && (pathAndQuery === '' || pathAndQuery === '/')) return text;
  countHidden();
  return isHostDoubtful ? `${scheme}${REDACTED}` : `${scheme}${host}/${REDACTED}`;
});

/** ACME DNS plugin data, `KEY=VALUE` lines, plain or base64: shows only the names. */
export const acmeData: FieldRule = perString((text, countHidden) => {
  return (decodeBase64Text(text) ?? text)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '')
    .map((line) => hideAssignment(line, countHidden))
    .join(' ');
});

/**
 * A proxy's URL: hides the login. The URL has no path, so everything before its last `@` is the login, whatever characters
 * the password has.
 */
export const proxyUrl: FieldRule = perString((text, countHidden) => {
  const loginEnd = text.lastIndexOf('@');
  const scrubAsFreeText = scrubbedBy(scrubFreeText);
  if (loginEnd === -1) return scrubAsFreeText(text, countHidden);
  countHidden();
  const scheme = /^\w+:\/\//.exec(text)?.[0] ?? '';
  return scrubAsFreeText(`${scheme}${REDACTED}${text.slice(loginEnd)}`, countHidden);
});

/** A subscription key: shows only the product prefix (`pve2c-`). */
export const subscriptionKey: FieldRule = perString((text, countHidden) => {
  countHidden();
  return `${/^p(?:ve|bs|mg)\d?[a-z]?-/i.exec(text)?.[0] ?? ''}${REDACTED}`;
});

/** Scrubs base64-encoded free text (the consent banner). A changed text stays decoded, so that its marker shows. */
export const base64FreeText: FieldRule = perString((text, countHidden) => {
  const result = scrubFreeText(decodeBase64Text(text) ?? text);
  if (result.redacted === 0) return text;
  countHidden(result.redacted);
  return result.text;
});

function redactSecretOptions(options: string): Scrubbed {
  return redactPropertyString(options, (name) => isSecretName(name) || name === 'cred');
}

/** Mount options. Unlike most property strings, they may be percent-encoded. */
export const mountOptions: FieldRule = perString((text, countHidden) => {
  for (const options of [text, decodePercent(text)]) {
    const result = applyScrubbers(options, [redactSecretOptions, scrubMountLogins]);
    if (result.redacted === 0) continue;
    countHidden(result.redacted);
    return result.text;
  }
  return text;
});

/** A storage's `username`: hides what follows a percent sign, which mount.cifs takes for the password. */
export const storageUser: FieldRule = scrubbedBy((text) => applyScrubbers(text, [hideAfterPercent, scrubFreeText]));

function hideAfterPercent(login: string): Scrubbed {
  return hideMatches(login, /^([^%]*%).+/s);
}

/** A guest's card or a link of its firewall, such as `tap100i0` or `fwpr100p0`. */
const GUEST_PORT = /^(?:tap|veth|fw[a-z]+)\d+[a-z]\d/;

/** Keeps only the names of the node's own ports on a bridge. The API also lists those of guests that the token can't see. */
export const nodePorts: FieldRule = (value) => {
  // An empty list would say that the bridge has lost its ports.
  if (!Array.isArray(value)) return DROPPED;
  const ports: readonly unknown[] = value;
  return ports.flatMap((port) => {
    if (typeof port !== 'object' || port === null || !('name' in port)) return [];
    const isOfGuest = 'vmid' in port || GUEST_PORT.test(String(port.name));
    return isOfGuest ? [] : [{ name: port.name }];
  });
};

export const dropped: FieldRule = () => DROPPED;
